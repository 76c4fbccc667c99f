// ProxyClient: the daemon's side of the network proxy. Starts it when a sandbox needs names or a port is relayed,
// tells it what has changed, and lets it end when nothing is left.
//
// A proxy that runs already keeps serving until it is told otherwise. If it runs another program, its sockets are
// passed to a new one. A proxy that fails or does not answer is replaced, with new sockets.
// One thread at a time, in the node's namespace; has_failed(): any thread. Calls block, normally for microseconds.
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "netmesh/dns/zone_digests.h"
#include "netmesh/proxy/proxy_server.h"

namespace skein::mesh {

struct WantedProxy {
  ZoneDigests zones;
  std::function<ProxyNames(const std::set<std::string>& left_out)> names;  // empty: there are none
  std::map<std::string, DnsAsker> resolvers;                               // by sandbox
  BackendsByPort ports;
  std::function<Result<DnsSockets>(const std::string& sandbox)> open_resolver;
};

// What could not be served, and why. The next call tries again.
struct ProxyProblems {
  std::map<std::string, std::string> resolvers;
  std::map<PortKey, std::string> ports;
};

class ProxyClient {
 public:
  // Runs run_proxy_process() in a new process. Empty: this process serves, until the client is destroyed.
  using Start = std::function<Result<void>(const std::string& folder, const std::string& resolv_conf)>;
  ProxyClient(std::string folder, std::string resolv_conf, Start start);

  ProxyProblems serve(const WantedProxy& wanted);
  void leave(const std::string& sandbox);           // before its namespace is removed, which a socket would keep alive
  void close_others(const BackendsByPort& wanted);  // they are free on return
  void clear();                                     // ends all proxies, with their connections

  std::set<std::string> sandboxes() const;
  std::set<std::uint32_t> inodes() const;  // of the ports' sockets
  bool has_failed() const;                 // its process has ended: serve() would start another one

 private:
  struct Port {
    std::vector<Backend> targets;
    std::uint32_t inode = 0;
  };
  struct Found;

  Result<Found> find_proxy() const;
  void adopt();
  Result<void> start();
  void use(UniqueFd connection);
  void note(const ProxyFrame& frame);
  Result<void> send(const ProxyFrame& frame);
  Result<void> sync();
  void give_up(const Refusal& why);
  void retire();
  Result<void> send_names(const WantedProxy& wanted);
  Result<void> serve_once(const WantedProxy& wanted, const BackendsByPort& ports, ProxyProblems& problems);

  const std::string folder_, resolv_conf_;
  const Start start_;
  std::unique_ptr<ProxyServer> local_;  // without start_
  mutable std::mutex mutex_;            // for has_failed(): held while connection_ is replaced
  UniqueFd connection_;
  bool is_synced_ = true;
  bool is_other_program_ = false;  // it may not know ProxyNames.kept
  std::string names_;              // the last ProxyNames, serialized
  ZoneDigests zones_;              // this and the following: what the proxy has
  std::map<std::string, DnsAsker> resolvers_;
  std::map<PortKey, Port> ports_;
};

}  // namespace skein::mesh
