// KernelTunnel: the TunnelPort of a real node. From the first tunnel on it has two threads, in the network namespace of
// its caller: one configures the devices, and one carries the probes. What it has made stays when it ends.
#pragma once
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/ports/tunnel_port.h"
#include "netmesh/base/event_loop.h"
#include "netmesh/kernel/probe_sockets.h"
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
  void apply(bool sweeps);
  void sweep_in(std::chrono::milliseconds pause);  // unless one is due earlier

  const std::string key_path_;
  const mesh::RunProgram run_;
  Listener listener_;
  std::optional<mesh::ProbeSockets> probes_;
  // Of the loop's thread.
  std::shared_ptr<const WantedTunnel> wanted_, applied_;  // the former is null at the end
  std::optional<mesh::TunnelDevices> devices_;
  std::optional<mesh::EventLoop::Timer> sweep_;
  std::unique_ptr<mesh::EventLoop> thread_;
  mesh::EventLoop* loop_ = nullptr;  // the same, also while it ends
};

}  // namespace skein
