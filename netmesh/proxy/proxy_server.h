// ProxyServer: what the network proxy serves: the DNS servers of sandboxes, and published ports for IPv6 clients.
//
// It gets open sockets, and needs no privileges. It keeps what it was last told, and can pass all of it on to the next
// daemon. One thread at a time; the DNS server and the relay have a thread each.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "netmesh/dns/dns_server.h"
#include "netmesh/proxy/proxy_channel.h"
#include "netmesh/relay/port_relay.h"

namespace skein::mesh {

class ProxyServer {
 public:
  explicit ProxyServer(std::string resolv_conf) : dns_{std::move(resolv_conf)} {}

  void take(const ProxyFrame& frame);  // names, a resolver or a port, or that one is gone
  Result<void> send_all(int connection) const;
  bool is_unused() const { return resolvers_.empty() && ports_.empty(); }

  // Leaves new questions and clients to another proxy that has the same sockets. Answers to questions that were
  // forwarded are still sent until close_resolvers(), and TCP connections go on.
  void stop_listening();
  void close_resolvers();
  std::size_t connections() { return relay_.connections(); }

 private:
  template <class Message>
  struct Served {
    Message message;
    std::vector<int> sockets;  // dns_ or relay_ owns them
  };
  void take_resolver(const ProxyResolver& resolver, const std::vector<UniqueFd>& sockets);
  void take_port(const ProxyPort& port, const std::vector<UniqueFd>& sockets);

  std::shared_ptr<const DnsNames> names_ = std::make_shared<const DnsNames>();
  std::map<std::string, Served<ProxyResolver>> resolvers_;
  std::map<PortKey, Served<ProxyPort>> ports_;
  DnsServer dns_;
  PortRelay relay_;
};

}  // namespace skein::mesh
