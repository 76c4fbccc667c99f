#include "netmesh/kernel/kernel_tunnel.h"

#include <utility>

namespace skein {
namespace {

constexpr std::chrono::seconds kTunnelSweep{10}, kTunnelRetry{2};
constexpr std::chrono::milliseconds kTunnelLook{300};  // after a change, for the endpoints that WireGuard has learned

}  // namespace

KernelTunnel::KernelTunnel(std::string key_path, mesh::RunProgram run)
    : key_path_{std::move(key_path)}, run_{std::move(run)} {}

KernelTunnel::~KernelTunnel() {
  if (loop_ == nullptr) return;
  loop_->post_and_wait([] {});  // wishes post further work
  loop_->post_and_wait([this] {
    probes_->open(0, {});
    wanted_ = nullptr;
  });
  thread_.reset();
}

void KernelTunnel::want(std::shared_ptr<const WantedTunnel> wanted) {
  if (loop_ == nullptr) {
    if (wanted->own == 0 && !mesh::has_tunnel_links()) return;
    thread_ = std::make_unique<mesh::EventLoop>();
    loop_ = thread_.get();
    probes_.emplace(listener_.on_datagrams, [this] { loop_->post([this] { sweep_in(kTunnelLook); }); });
  }
  loop_->post([this, now = std::move(wanted)] {
    wanted_ = now;
    loop_->post([this] { apply(false); });  // behind later wishes, so that only the last one is carried out
  });
}

void KernelTunnel::sweep_in(std::chrono::milliseconds pause) {
  if (sweep_ && sweep_->first <= std::chrono::steady_clock::now() + pause) return;
  if (sweep_) loop_->cancel(*sweep_);
  sweep_ = loop_->after(pause, [this] {
    sweep_.reset();
    apply(true);
  });
}

void KernelTunnel::apply(bool sweeps) {
  const std::shared_ptr<const WantedTunnel> wanted = wanted_;
  const std::shared_ptr<const WantedTunnel> before = std::exchange(applied_, wanted);
  if (!wanted || (before == wanted && !sweeps)) return;
  if (wanted->own == 0) {
    probes_->open(0, {});
    devices_.reset();
    if (!mesh::remove_tunnel()) sweep_in(kTunnelSweep);
    return;
  }
  if (!devices_) devices_.emplace(key_path_, run_);
  devices_->apply(wanted, sweeps);
  auto seen = std::make_shared<TunnelSeen>(devices_->seen());
  if (std::string error = probes_->open(wanted->own, devices_->indexes()); seen->error.empty())
    seen->error = std::move(error);
  sweep_in(seen->error.empty() ? kTunnelSweep : kTunnelRetry);
  if (before && before->routes != wanted->routes) sweep_in(kTunnelLook);
  listener_.on_seen(std::move(seen));
}

void KernelTunnel::send(std::vector<TunnelDatagram> datagrams) {
  if (probes_) probes_->send(std::move(datagrams));
}

}  // namespace skein
