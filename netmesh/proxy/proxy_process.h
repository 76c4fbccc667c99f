// The process of the network proxy (docs/dev/design/mesh.md#the-network-proxy). It outlives the daemon.
//
// It retires when the daemon says so, or, without a daemon, when it serves nothing or another proxy has its socket. It
// then ends with its last TCP connection. It ends at once if its folder is removed. Every proxy holds a shared lock on
// that folder.
#pragma once
#include <string>

namespace skein::mesh {

struct ProxySettings {
  std::string folder;
  std::string resolv_conf;
};

// Forks, and returns an exit status in both processes: in this one when the proxy listens or has failed, which it
// explains on stderr. REQUIRES that this process has one thread.
int run_proxy_process(const ProxySettings& settings);

// Two processes have the same one if they run the same file in the same network namespace, with the same resolvers.
std::string proxy_program_id(const std::string& resolv_conf);

// Removes the folder, and waits a few seconds at most until all proxies have ended.
void end_proxy_processes(const std::string& folder);

}  // namespace skein::mesh
