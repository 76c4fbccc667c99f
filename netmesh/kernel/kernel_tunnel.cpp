#include "netmesh/kernel/kernel_tunnel.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "events/base/unique_fd.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kTunnelSweep{10}, kTunnelRetry{2};
constexpr std::chrono::milliseconds kTunnelLook{300};  // after a change, for the endpoints that WireGuard has learned

sockaddr_in probe_address(TunnelWay way, TunnelNumber number) {
  return {AF_INET, htons(kProbePort), {htonl(tunnel_address(way, number))}, {}};
}

// Large probes are never fragmented, whatever the kernel believes of the path.
UniqueFd open_probe_socket(TunnelWay way, TunnelNumber own, int link) {
  UniqueFd fd{::socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  const sockaddr_in address = probe_address(way, own);
  const int discovery = IP_PMTUDISC_PROBE;
  const bool is_open = fd && ::setsockopt(fd.get(), SOL_SOCKET, SO_BINDTOIFINDEX, &link, sizeof link) == 0 &&
                       ::setsockopt(fd.get(), IPPROTO_IP, IP_MTU_DISCOVER, &discovery, sizeof discovery) == 0 &&
                       ::bind(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  return is_open ? std::move(fd) : UniqueFd{};
}

}  // namespace

KernelTunnel::KernelTunnel(std::string key_path, mesh::RunProgram run)
    : key_path_{std::move(key_path)}, run_{std::move(run)} {}

KernelTunnel::~KernelTunnel() {
  if (loop_ == nullptr) return;
  loop_->post_and_wait([] {});  // wishes post further work
  loop_->post_and_wait([this] {
    open_sockets(0, {});
    if (sweep_) loop_->cancel(*sweep_);
  });
  thread_.reset();
}

void KernelTunnel::want(std::shared_ptr<const WantedTunnel> wanted) {
  if (loop_ == nullptr) {
    if (wanted->own == 0 && !mesh::has_tunnel_links()) return;
    thread_ = std::make_unique<mesh::EventLoop>();
    loop_ = thread_.get();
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
  if (before == wanted && !sweeps) return;
  if (wanted->own == 0) {
    open_sockets(0, {});
    devices_.reset();
    if (!mesh::remove_tunnel()) sweep_in(kTunnelSweep);
    return;
  }
  if (!devices_) devices_.emplace(key_path_, run_);
  devices_->apply(wanted, sweeps);
  auto seen = std::make_shared<TunnelSeen>(devices_->seen());
  if (std::string error = open_sockets(wanted->own, devices_->indexes()); seen->error.empty())
    seen->error = std::move(error);
  sweep_in(seen->error.empty() ? kTunnelSweep : kTunnelRetry);
  if (before && before->routes != wanted->routes) sweep_in(kTunnelLook);
  listener_.on_seen(std::move(seen));
}

// A node that gets another address gets other devices, too.
std::string KernelTunnel::open_sockets(TunnelNumber own, const std::map<TunnelWay, int>& links) {
  std::erase_if(sockets_, [&](const auto& each) {
    const auto link = links.find(each.first);
    const bool is_stale = link == links.end() || link->second != each.second.link;
    if (is_stale) loop_->forget(each.second.fd);
    return is_stale;
  });
  std::string error;
  for (const auto& [way, link] : links) {
    if (sockets_.contains(way)) continue;
    UniqueFd fd = open_probe_socket(way, own, link);
    if (!fd) {
      error = fmt::format("cannot open UDP port {}: {}", kProbePort, std::strerror(errno));
      continue;
    }
    const Socket& socket = sockets_[way] = {fd.release(), link};
    loop_->watch(socket.fd, EPOLLIN, [this, way, socket](std::uint32_t) { receive(way, socket.fd); });
  }
  return error;
}

void KernelTunnel::receive(TunnelWay way, int fd) {
  constexpr int kDatagramsAtOnce = 256;
  std::vector<TunnelDatagram> all;
  std::array<char, 10'000> bytes{};
  for (int i = 0; i < kDatagramsAtOnce; ++i) {
    sockaddr_in from{};
    socklen_t size = sizeof from;
    const ssize_t got = ::recvfrom(fd, bytes.data(), bytes.size(), 0, reinterpret_cast<sockaddr*>(&from), &size);
    if (got < 0) break;
    const std::uint32_t source = ntohl(from.sin_addr.s_addr);
    const auto number = static_cast<TunnelNumber>(source);
    if (source == tunnel_address(way, number) && ntohs(from.sin_port) == kProbePort)
      all.push_back({way, number, {bytes.data(), static_cast<std::size_t>(got)}});
  }
  if (!all.empty()) listener_.on_datagrams(std::move(all));
}

// These errors mean that a device has gone, as when its wireguard-go was killed.
void KernelTunnel::send(std::vector<TunnelDatagram> datagrams) {
  if (loop_ == nullptr) return;
  loop_->post([this, all = std::move(datagrams)] {
    for (const auto& [way, peer, bytes] : all) {
      const auto socket = sockets_.find(way);
      const sockaddr_in to = probe_address(way, peer);
      if (socket != sockets_.end() &&
          ::sendto(socket->second.fd, bytes.data(), bytes.size(), 0, reinterpret_cast<const sockaddr*>(&to),
                   sizeof to) < 0 &&
          (errno == ENODEV || errno == ENETUNREACH || errno == EINVAL))
        sweep_in(kTunnelLook);
    }
  });
}

}  // namespace skein
