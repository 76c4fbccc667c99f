// KernelTunnel: the TunnelPort of a real node. It has a thread from the first tunnel on, in the network namespace of
// its caller, and a socket for probes on each device. What it has made stays when it ends.
#pragma once
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/ports/tunnel_port.h"
#include "netmesh/base/event_loop.h"
#include "netmesh/kernel/tunnel_devices.h"

namespace skein {

class KernelTunnel final : public TunnelPort {
 public:
  KernelTunnel(std::string key_path, mesh::RunProgram run);
  ~KernelTunnel() override;

  void listen(Listener listener) override { listener_ = std::move(listener); }
  void want(std::shared_ptr<const WantedTunnel> wanted) override;
  void send(std::vector<TunnelDatagram> datagrams) override;

 private:
  struct Socket {
    int fd = -1;
    int link = 0;
  };
  void apply(bool sweeps);
  void sweep_in(std::chrono::milliseconds pause);                                     // unless one is due earlier
  std::string open_sockets(TunnelNumber own, const std::map<TunnelWay, int>& links);  // an error; empty: none
  void receive(TunnelWay way, int fd);

  const std::string key_path_;
  const mesh::RunProgram run_;
  Listener listener_;
  // Of the loop's thread.
  std::shared_ptr<const WantedTunnel> wanted_, applied_;
  std::optional<mesh::TunnelDevices> devices_;
  std::map<TunnelWay, Socket> sockets_;
  std::optional<mesh::EventLoop::Timer> sweep_;
  std::unique_ptr<mesh::EventLoop> thread_;
  mesh::EventLoop* loop_ = nullptr;  // the same, also while it ends
};

}  // namespace skein
