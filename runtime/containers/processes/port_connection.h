// A TCP connection to a port inside a container, from its own loopback. It blocks for at most ten seconds. Any thread.
#pragma once
#include <sys/types.h>

#include <cstdint>

#include "events/base/result.h"
#include "events/base/unique_fd.h"

namespace skein {

// The socket does not block. Refused (conflict): nothing listens there, or the process has ended.
Result<UniqueFd> connect_in_container(pid_t process, std::uint16_t port);

}  // namespace skein
