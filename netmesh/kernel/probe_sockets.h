// ProbeSockets: a socket for the probes of the tunnel on each of its devices.
//
// They have a thread of their own, because waiting for `wg` would delay probes until a working path looks dead.
// Threads: any but its own, on which the callbacks run.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "actors/ports/tunnel_port.h"
#include "netmesh/base/event_loop.h"

namespace skein::mesh {

class ProbeSockets {
 public:
  // `on_device_gone`: as when its wireguard-go was killed.
  ProbeSockets(std::function<void(std::vector<TunnelDatagram>)> on_datagrams, std::function<void()> on_device_gone)
      : on_datagrams_{std::move(on_datagrams)}, on_device_gone_{std::move(on_device_gone)} {}

  // Closes those of other links; blocks. Returns an error; empty: none. Call it without links before the end.
  std::string open(TunnelNumber own, const std::map<TunnelWay, int>& links);
  void send(std::vector<TunnelDatagram> datagrams);

 private:
  struct Socket {
    int fd = -1;
    int link = 0;
  };
  std::string open_on_loop(TunnelNumber own, const std::map<TunnelWay, int>& links);
  void receive(TunnelWay way, int fd);

  const std::function<void(std::vector<TunnelDatagram>)> on_datagrams_;
  const std::function<void()> on_device_gone_;
  std::map<TunnelWay, Socket> sockets_;
  EventLoop loop_;
};

}  // namespace skein::mesh
