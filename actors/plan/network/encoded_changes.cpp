#include "actors/plan/network/encoded_changes.h"

#include <google/protobuf/unknown_field_set.h>

#include <utility>

#include "events/base/check.h"
#include "events/views/unknown_field.h"

namespace skein::plan {

std::vector<std::shared_ptr<const wire::ToAgent>> network_messages(std::vector<std::string> parts, bool complete,
                                                                   std::uint64_t index) {
  std::vector<std::shared_ptr<const wire::ToAgent>> messages;
  for (std::string& part : parts) {
    auto message = std::make_shared<wire::ToAgent>();
    NetworkChanges& head = *message->mutable_networks();
    head.set_index(index);
    head.set_complete(complete && messages.empty());
    head.set_more(&part != &parts.back());
    // An unknown field is written as it is. This one is a second occurrence of `networks`, which a parser merges.
    google::protobuf::UnknownFieldSet& unknown = *wire::ToAgent::GetReflection()->MutableUnknownFields(message.get());
    *unknown.AddLengthDelimited(wire::ToAgent::kNetworksFieldNumber) = std::move(part);
    messages.push_back(std::move(message));
  }
  return messages;
}

std::shared_ptr<const NetworkChanges> network_changes_in(const std::shared_ptr<const wire::ToAgent>& message) {
  const std::string* encoded = only_unknown_field(*message, wire::ToAgent::kNetworksFieldNumber);
  if (encoded == nullptr) return {message, &message->networks()};  // a parser never leaves such a field
  auto changes = std::make_shared<NetworkChanges>(message->networks());
  CHECK(changes->MergeFromString(*encoded), "cannot parse encoded network changes");
  return changes;
}

}  // namespace skein::plan
