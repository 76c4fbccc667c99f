// The TCP sockets on which a node listens for other nodes.
//
// `addr` is host:port with an IP address as host; 0.0.0.0 and [::] stand for all addresses of both families.
// Threads: any. Errors: fault, in Docker's words.
#pragma once
#include <string>

#include "events/base/result.h"
#include "events/base/unique_fd.h"

namespace skein {

// Non-blocking. If this machine lacks the address, as before its VPN is up, a warning is logged, and the socket gets
// connections as soon as the address is there.
Result<UniqueFd> open_listen_socket(const std::string& addr);

// Refuses an address that this machine lacks. It is for an address that has not worked before, and may be mistyped.
Result<void> check_listen_address(const std::string& addr);

}  // namespace skein
