#include "runtime/wire/agent_buffer.h"

#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/support/slice.h>

#include <array>
#include <string>

#include "events/base/check.h"
#include "events/views/encoded_field.h"
#include "events/views/unknown_field.h"

namespace skein {

grpc::ByteBuffer buffer_for_agent(const std::shared_ptr<const wire::ToAgent>& message) {
  const std::string* changes = only_unknown_field(*message, wire::ToAgent::kNetworksFieldNumber);
  if (changes == nullptr) {
    grpc::ByteBuffer whole;
    bool is_own_buffer = false;
    CHECK(grpc::SerializationTraits<wire::ToAgent>::Serialize(*message, &whole, &is_own_buffer).ok());
    return whole;
  }
  std::string head;
  append_field(wire::ToAgent::kNetworksFieldNumber, message->networks(), head);
  append_field_head(wire::ToAgent::kNetworksFieldNumber, changes->size(), head);
  using Owner = std::shared_ptr<const wire::ToAgent>;
  const auto release = [](void* owner) { delete static_cast<Owner*>(owner); };
  const std::array slices{
      grpc::Slice{head}, grpc::Slice{const_cast<char*>(changes->data()), changes->size(), release, new Owner{message}}};
  return {slices.data(), slices.size()};
}

}  // namespace skein
