// The connection between the daemon and the network proxy: messages with sockets (events/proto/network_proxy.proto).
//
// The proxy listens on `socket` in its folder, which only root can enter. All calls block, for at most 10 s once a
// message has begun. One thread at a time for each connection. Errors: Errc::unavailable.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "events/proto/network_proxy.pb.h"
#include "netmesh/dns/dns_server.h"
#include "netmesh/plan/memory.h"

namespace skein::mesh {

inline constexpr char kProxySocket[] = "socket";

struct ProxyFrame {
  ProxyMessage message;
  std::vector<UniqueFd> sockets;
};

// Replaces the socket of an earlier proxy.
Result<UniqueFd> listen_as_proxy(const std::string& folder);
UniqueFd accept_daemon(int listener);  // empty: it has gone
Result<UniqueFd> connect_to_proxy(const std::string& folder);

Result<void> send_frame(int connection, const ProxyMessage& message, const std::vector<int>& sockets = {});
Result<ProxyFrame> receive_frame(int connection);

ProxyResolver resolver_message(const std::string& sandbox, const DnsAsker& asker);
DnsAsker asker_in(const ProxyResolver& resolver);
ProxyPort port_message(const PortKey& port, const std::vector<Backend>& targets);
PortKey key_in(const ProxyPort& port);
std::vector<Backend> targets_in(const ProxyPort& port);

}  // namespace skein::mesh
