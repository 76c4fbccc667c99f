#include "netmesh/kernel/probe_sockets.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "events/base/unique_fd.h"

namespace skein::mesh {
namespace {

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

std::string ProbeSockets::open(TunnelNumber own, const std::map<TunnelWay, int>& links) {
  std::string error;
  loop_.post_and_wait([&] { error = open_on_loop(own, links); });
  return error;
}

// A node that gets another address gets other devices, too.
std::string ProbeSockets::open_on_loop(TunnelNumber own, const std::map<TunnelWay, int>& links) {
  std::erase_if(sockets_, [&](const auto& each) {
    const auto link = links.find(each.first);
    const bool is_stale = link == links.end() || link->second != each.second.link;
    if (is_stale) loop_.forget(each.second.fd);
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
    loop_.watch(socket.fd, EPOLLIN, [this, way, socket](std::uint32_t) { receive(way, socket.fd); });
  }
  return error;
}

void ProbeSockets::receive(TunnelWay way, int fd) {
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
  if (!all.empty()) on_datagrams_(std::move(all));
}

void ProbeSockets::send(std::vector<TunnelDatagram> datagrams) {
  loop_.post([this, all = std::move(datagrams)] {
    for (const auto& [way, peer, bytes] : all) {
      const auto socket = sockets_.find(way);
      const sockaddr_in to = probe_address(way, peer);
      if (socket != sockets_.end() &&
          ::sendto(socket->second.fd, bytes.data(), bytes.size(), 0, reinterpret_cast<const sockaddr*>(&to),
                   sizeof to) < 0 &&
          (errno == ENODEV || errno == ENETUNREACH || errno == EINVAL))
        on_device_gone_();
    }
  });
}

}  // namespace skein::mesh
