// Encoded changes: NetworkChanges in protobuf's wire format, and the message that carries them to a node.
//
// Protobuf reads joined encodings as one message whose lists are joined. So the leader encodes each task once, and
// makes the message for a node by copying bytes. On the wire the result is an ordinary ToAgent.networks. Before it is
// serialized, networks() has only `index`, `complete` and `more`, so receivers use network_changes_in(). Pure.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "events/proto/mesh.pb.h"
#include "events/proto/wire.pb.h"

namespace skein::plan {

// `parts`: encoded NetworkChanges. One message for each; the first has `complete`, and all but the last have `more`.
std::vector<std::shared_ptr<const wire::ToAgent>> network_messages(std::vector<std::string> parts, bool complete,
                                                                   std::uint64_t index);

// Of a message from the wire, or from network_messages().
std::shared_ptr<const NetworkChanges> network_changes_in(const std::shared_ptr<const wire::ToAgent>& message);

}  // namespace skein::plan
