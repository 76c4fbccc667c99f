// Encoded changes: NetworkChanges in protobuf's wire format, and the message that carries them to a node.
//
// Protobuf reads joined encodings as one message whose lists are joined. So the leader encodes each task once, and
// the message for a node refers to those bytes. On the wire the result is an ordinary ToAgent.networks. Pure.
#pragma once
#include <cstdint>
#include <vector>

#include "events/base/shared_bytes.h"
#include "events/proto/mesh.pb.h"
#include "events/proto/wire.pb.h"
#include "events/views/outgoing.h"

namespace skein::plan {

// `parts`: encoded NetworkChanges. One message for each; the first has `complete`, and all but the last have `more`.
// Outgoing::message has only these two and `index`.
std::vector<Outgoing<wire::ToAgent>> network_messages(std::vector<ByteChain> parts, bool complete, std::uint64_t index);

}  // namespace skein::plan
