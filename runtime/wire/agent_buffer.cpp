#include "runtime/wire/agent_buffer.h"

#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/support/slice.h>

#include <memory>
#include <vector>

namespace skein {

grpc::ByteBuffer buffer_for_agent(const Outgoing<wire::ToAgent>& outgoing) {
  if (!outgoing.further_fields) {
    grpc::ByteBuffer whole;
    bool is_own_buffer = false;
    CHECK(grpc::SerializationTraits<wire::ToAgent>::Serialize(*outgoing.message, &whole, &is_own_buffer).ok());
    return whole;
  }
  std::vector<grpc::Slice> slices;
  slices.reserve(1 + outgoing.further_fields->size());
  slices.emplace_back(outgoing.message->SerializeAsString());
  // Each slice has an owner, because gRPC releases those of a cancelled stream in any order.
  using Owner = std::shared_ptr<const ByteChain>;
  const auto release = [](void* owner) { delete static_cast<Owner*>(owner); };
  for (const SharedBytes& each : *outgoing.further_fields)
    slices.emplace_back(const_cast<char*>(each.bytes.data()), each.bytes.size(), release,
                        new Owner{outgoing.further_fields});
  return {slices.data(), slices.size()};
}

}  // namespace skein
