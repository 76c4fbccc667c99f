// Node addresses: where this node listens and where others reach it (the address fields of NodeFile), from what the
// user typed and what the machine has.
//
// Is not: what the machine's interfaces have (host_address.h). Threads: any. Errors: Errc::invalid, Docker's texts.
#pragma once
#include <string>

#include "events/base/result.h"
#include "runtime/swarm/node_file.h"

namespace skein {

inline constexpr const char* kManagerPort = "2377";

// host[:port], interfaces by name; empty: not typed.
struct TypedAddresses {
  std::string listen, advertise, data_path;
};

// `file` at these addresses. `seen`: how a manager sees this machine, for a joiner that names none.
Result<NodeFile> place_node(NodeFile file, const TypedAddresses& typed, const std::string& seen);

// The same for a node that has its place: what is not typed stays. The docker client always says where to listen, so
// its default counts as not typed. A data path address that this machine has not is let go.
Result<NodeFile> move_node(NodeFile file, const TypedAddresses& typed);

// If the machine has lost the address under which others know this node, or its data path address, the one that the
// same interface has takes its place. Keeps an address that never was this machine's (NAT), and one whose interface has
// none yet or several. True: changed.
bool follow_interface(NodeFile& file);

}  // namespace skein
