// Whether a container's program accepts connections yet: a TCP socket listens in its network namespace.
//
// Without sock_diag it reads the kernel's list of connections, which takes milliseconds. For containers that start.
// Threads: any. A process that has ended listens on no port.
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "events/proto/session.pb.h"

namespace skein {

// The TCP ports on which others may connect to the task: those that its service publishes, and, if it is on a network,
// those that its image exposes ("80/tcp").
std::set<std::uint32_t> ports_of(const AssignedTask& task, const std::vector<std::string>& exposed);

std::set<std::uint32_t> route_ports_of(const AssignedTask& task);

bool listens_on_any(pid_t process, const std::set<std::uint32_t>& ports);

}  // namespace skein
