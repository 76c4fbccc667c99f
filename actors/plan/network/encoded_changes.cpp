#include "actors/plan/network/encoded_changes.h"

#include <memory>
#include <string>
#include <utility>

#include "events/views/encoded_field.h"

namespace skein::plan {

std::vector<Outgoing<wire::ToAgent>> network_messages(std::vector<ByteChain> parts, bool complete,
                                                      std::uint64_t index) {
  std::vector<Outgoing<wire::ToAgent>> messages;
  for (ByteChain& part : parts) {
    auto message = std::make_shared<wire::ToAgent>();
    NetworkChanges& head = *message->mutable_networks();
    head.set_index(index);
    head.set_complete(complete && messages.empty());
    head.set_more(&part != &parts.back());
    std::string field_head;  // of a second occurrence of `networks`, which a parser merges
    append_field_head(wire::ToAgent::kNetworksFieldNumber, chain_size(part), field_head);
    part.insert(part.begin(), SharedBytes::of(std::move(field_head)));
    messages.push_back({std::move(message), std::make_shared<const ByteChain>(std::move(part))});
  }
  return messages;
}

}  // namespace skein::plan
