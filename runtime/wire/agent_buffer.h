// Serialises a message to an agent for gRPC. Any thread.
#pragma once
#include <grpcpp/support/byte_buffer.h>

#include <memory>

#include "events/proto/wire.pb.h"

namespace skein {

// Encoded changes (actors/plan/network/encoded_changes.h) are not copied: the buffer refers to them, and keeps the
// message alive. A round of them has hundreds of megabytes in a large cluster, and many nodes may share one message.
grpc::ByteBuffer buffer_for_agent(const std::shared_ptr<const wire::ToAgent>& message);

}  // namespace skein
