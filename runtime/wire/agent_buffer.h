// Serialises a message to an agent for gRPC. Any thread.
#pragma once
#include <grpcpp/support/byte_buffer.h>

#include "events/proto/wire.pb.h"
#include "events/views/outgoing.h"

namespace skein {

// The further fields are not copied: the buffer refers to them, and keeps them alive. In a large cluster, a round of
// network changes has hundreds of megabytes, but few different bytes.
grpc::ByteBuffer buffer_for_agent(const Outgoing<wire::ToAgent>& outgoing);

}  // namespace skein
