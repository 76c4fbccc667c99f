// PortRelay: serves published ports to IPv6 clients. Most containers have IPv4 addresses only, and the kernel does not
// translate between the families. So this process listens on the node's IPv6 addresses and relays connections and
// packets to IPv4 addresses (relayed_ports.h). Tasks see the gateway of their bridge as the client. The reasons are in
// docs/dev/decisions/0009-published-ports-by-ipv6-are-relayed.md.
//
// TCP connections last until one side or this process ends them, also when their port is closed. Called by one thread
// at a time, in the network namespace of the ports; a thread of its own does the relaying.
#pragma once
#include <cstddef>
#include <map>
#include <vector>

#include "netmesh/base/event_loop.h"
#include "netmesh/plan/rules/node_rules.h"
#include "netmesh/relay/datagram_relay.h"
#include "netmesh/relay/stream_relay.h"

namespace skein::mesh {

class PortRelay {
 public:
  PortRelay();

  // Takes ownership of a socket from open_port(). REQUIRES that the port is not open, and at least one backend.
  void open(const PortKey& key, int socket, const std::vector<Backend>& backends);
  void change(const PortKey& key, const std::vector<Backend>& backends);  // REQUIRES that it is open
  void close(const PortKey& key);                                         // it is free on return
  std::size_t connections();                                              // of TCP

 private:
  std::map<PortKey, int> sockets_;
  std::map<int, RelayTargetsPtr> targets_;  // this and the following are used on the loop's thread
  StreamRelay streams_;
  DatagramRelay datagrams_;
  EventLoop loop_;  // last: its thread uses all of the above
};

}  // namespace skein::mesh
