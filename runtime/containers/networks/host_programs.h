// The programs that the node's networking starts: iptables, WireGuard's, and the network proxy.
// Threads: any; the calls block.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein {

// Runs a program of PATH or of /usr/sbin, and returns its output. Errc::not_found: it is not installed.
Result<std::string> run_host_program(const std::vector<std::string>& words, const std::string& input);

bool has_wireguard();  // `wg`, and the kernel's WireGuard or wireguard-go

inline constexpr char kNetworkProxyWord[] = "network-proxy";

// Starts `skeind network-proxy` from this process's file, and returns when it listens.
Result<void> start_network_proxy(const std::string& folder, const std::string& resolv_conf);
// The main function of that process. `arguments`: those two. Returns the exit status.
int run_network_proxy(const std::vector<std::string>& arguments);

}  // namespace skein
