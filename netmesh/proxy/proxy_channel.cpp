#include "netmesh/proxy/proxy_channel.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace skein::mesh {
namespace {

constexpr timeval kChannelTimeout{10, 0};
constexpr std::uint32_t kMostFrameBytes = 256U << 20U;
constexpr std::size_t kMostFrameSockets = 2;
using FrameControl = std::array<char, CMSG_SPACE(kMostFrameSockets * sizeof(int))>;

Refusal channel_fault(const char* what) {
  return {Errc::unavailable, fmt::format("network proxy: {}: {}", what, std::strerror(errno))};
}

// By way of the folder's descriptor, because the path of a socket has at most 107 bytes.
sockaddr_un socket_in(const UniqueFd& folder, const char* name) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  fmt::format("/proc/self/fd/{}/{}", folder.get(), name).copy(address.sun_path, sizeof address.sun_path - 1);
  return address;
}

UniqueFd with_timeouts(UniqueFd socket) {
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    ::setsockopt(socket.get(), SOL_SOCKET, option, &kChannelTimeout, sizeof kChannelTimeout);
  return socket;
}

void take_sockets(msghdr& header, std::vector<UniqueFd>& sockets) {
  for (cmsghdr* part = CMSG_FIRSTHDR(&header); part != nullptr; part = CMSG_NXTHDR(&header, part)) {
    if (part->cmsg_level != SOL_SOCKET || part->cmsg_type != SCM_RIGHTS) continue;
    for (std::size_t at = 0; CMSG_LEN(at + sizeof(int)) <= part->cmsg_len; at += sizeof(int)) {
      int socket = -1;
      std::memcpy(&socket, CMSG_DATA(part) + at, sizeof socket);
      sockets.emplace_back(socket);
    }
  }
}

Result<void> receive_bytes(int connection, void* bytes, std::size_t size, std::vector<UniqueFd>& sockets) {
  for (std::size_t done = 0; done < size;) {
    iovec rest{static_cast<char*>(bytes) + done, size - done};
    alignas(cmsghdr) FrameControl control{};
    msghdr header{nullptr, 0, &rest, 1, control.data(), control.size(), 0};
    const ssize_t received = ::recvmsg(connection, &header, MSG_CMSG_CLOEXEC);
    if (received < 0 && errno == EINTR) continue;
    if (received == 0) errno = ECONNRESET;
    if (received <= 0) return channel_fault("receive");
    take_sockets(header, sockets);
    if ((header.msg_flags & MSG_CTRUNC) != 0) return Refusal{Errc::unavailable, "network proxy: too many open files"};
    done += static_cast<std::size_t>(received);
  }
  return {};
}

}  // namespace

// The socket gets its name when it listens, and the name is never missing.
Result<UniqueFd> listen_as_proxy(const std::string& folder) {
  constexpr char kNewSocket[] = "socket.new";
  const UniqueFd place{::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
  if (!place) return channel_fault("open folder");
  ::unlinkat(place.get(), kNewSocket, 0);
  UniqueFd socket{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  const sockaddr_un address = socket_in(place, kNewSocket);
  if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(socket.get(), 4) != 0 || ::renameat(place.get(), kNewSocket, place.get(), kProxySocket) != 0)
    return channel_fault("listen");
  return socket;
}

UniqueFd accept_daemon(int listener) {
  return with_timeouts(UniqueFd{::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC)});
}

Result<UniqueFd> connect_to_proxy(const std::string& folder) {
  const UniqueFd place{::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
  if (!place) return channel_fault("open folder");
  UniqueFd socket = with_timeouts(UniqueFd{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)});
  const sockaddr_un address = socket_in(place, kProxySocket);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return channel_fault("connect");
  return socket;
}

Result<void> send_frame(int connection, const ProxyMessage& message, const std::vector<int>& sockets) {
  CHECK(sockets.size() <= kMostFrameSockets, "too many sockets in one message");
  const auto size = static_cast<std::uint32_t>(message.ByteSizeLong());
  std::string bytes{reinterpret_cast<const char*>(&size), sizeof size};
  message.AppendToString(&bytes);
  for (std::size_t done = 0; done < bytes.size();) {
    iovec rest{bytes.data() + done, bytes.size() - done};
    alignas(cmsghdr) FrameControl control{};
    msghdr header{nullptr, 0, &rest, 1, nullptr, 0, 0};
    if (const std::size_t length = sockets.size() * sizeof(int); done == 0 && length > 0) {
      header.msg_control = control.data();
      header.msg_controllen = CMSG_SPACE(length);
      cmsghdr* part = CMSG_FIRSTHDR(&header);
      part->cmsg_len = CMSG_LEN(length);
      part->cmsg_level = SOL_SOCKET;
      part->cmsg_type = SCM_RIGHTS;
      std::memcpy(CMSG_DATA(part), sockets.data(), length);
    }
    const ssize_t sent = ::sendmsg(connection, &header, MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return channel_fault("send");
    done += static_cast<std::size_t>(sent);
  }
  return {};
}

Result<ProxyFrame> receive_frame(int connection) {
  ProxyFrame frame;
  std::uint32_t size = 0;
  if (auto read = receive_bytes(connection, &size, sizeof size, frame.sockets); !read) return read.refusal();
  if (size > kMostFrameBytes) return Refusal{Errc::unavailable, "network proxy: the message is too large"};
  std::string bytes(size, '\0');
  if (auto read = receive_bytes(connection, bytes.data(), size, frame.sockets); !read) return read.refusal();
  if (!frame.message.ParseFromString(bytes)) return Refusal{Errc::unavailable, "network proxy: invalid message"};
  return frame;
}

ProxyResolver resolver_message(const std::string& sandbox, const DnsAsker& asker) {
  ProxyResolver resolver;
  resolver.set_sandbox(sandbox);
  resolver.mutable_networks()->Assign(asker.networks.begin(), asker.networks.end());
  resolver.mutable_nameservers()->Assign(asker.nameservers.begin(), asker.nameservers.end());
  resolver.set_outside(asker.outside);
  for (const auto& [alias, name] : asker.links) {
    ProxyLink& link = *resolver.add_links();
    link.set_alias(alias);
    link.set_name(name);
  }
  return resolver;
}

DnsAsker asker_in(const ProxyResolver& resolver) {
  DnsAsker asker;
  asker.networks.assign(resolver.networks().begin(), resolver.networks().end());
  asker.nameservers.assign(resolver.nameservers().begin(), resolver.nameservers().end());
  asker.outside = resolver.outside();
  for (const ProxyLink& link : resolver.links()) asker.links[link.alias()] = link.name();
  return asker;
}

ProxyPort port_message(const PortKey& port, const std::vector<Backend>& targets) {
  ProxyPort message;
  message.set_protocol(static_cast<std::uint32_t>(port.protocol));
  message.set_number(port.number);
  message.set_address(port.address);
  for (const Backend& backend : targets) {
    ProxyTarget& target = *message.add_targets();
    target.set_address(backend.address.value);
    target.set_port(backend.port);
  }
  return message;
}

PortKey key_in(const ProxyPort& port) {
  return {static_cast<PortConfig::Protocol>(port.protocol()), static_cast<std::uint16_t>(port.number()),
          port.address()};
}

std::vector<Backend> targets_in(const ProxyPort& port) {
  std::vector<Backend> targets;
  for (const ProxyTarget& target : port.targets())
    targets.push_back({Ipv4{target.address()}, static_cast<std::uint16_t>(target.port())});
  return targets;
}

}  // namespace skein::mesh
