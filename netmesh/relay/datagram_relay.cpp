#include "netmesh/relay/datagram_relay.h"

#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <iterator>
#include <utility>

#include "netmesh/relay/relay_socket.h"

namespace skein::mesh {
namespace {

using Clock = std::chrono::steady_clock;
constexpr std::chrono::seconds kSilence{90};
constexpr int kPacketsInTurn = 64;

template <class Value>
std::string bytes_of(const Value& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

}  // namespace

struct DatagramRelay::Packet {
  sockaddr_in6 from{};
  in6_pktinfo to{};  // the address of the node to which it was sent, and the interface if that is link-local
  std::size_t size = 0;
};

struct DatagramRelay::Client {
  std::string key;
  int port = -1;    // the socket that it sends to
  int socket = -1;  // connected to its task
  Backend task;
  sockaddr_in6 address{};
  in6_pktinfo node{};
  Clock::time_point last{};
};

namespace {

// False: no packet is waiting. The only ancillary data is the address that was requested with a socket option.
bool receive(int port, std::array<char, 65536>& buffer, sockaddr_in6& from, in6_pktinfo& to, std::size_t& size) {
  iovec part{buffer.data(), buffer.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control{};
  msghdr message{};
  message.msg_name = &from;
  message.msg_namelen = sizeof from;
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  const ssize_t received = ::recvmsg(port, &message, 0);
  if (received < 0) return false;
  if (const cmsghdr* info = CMSG_FIRSTHDR(&message)) std::memcpy(&to, CMSG_DATA(info), sizeof to);
  if (!IN6_IS_ADDR_LINKLOCAL(&from.sin6_addr)) to.ipi6_ifindex = 0;  // answers are routed by the node's routing table
  size = static_cast<std::size_t>(received);
  return true;
}

void answer(int port, const sockaddr_in6& to, const in6_pktinfo& from, char* data, std::size_t size) {
  iovec part{data, size};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control{};
  msghdr message{};
  message.msg_name = const_cast<sockaddr_in6*>(&to);
  message.msg_namelen = sizeof to;
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  cmsghdr* const info = CMSG_FIRSTHDR(&message);
  info->cmsg_level = IPPROTO_IPV6;
  info->cmsg_type = IPV6_PKTINFO;
  info->cmsg_len = CMSG_LEN(sizeof from);
  std::memcpy(CMSG_DATA(info), &from, sizeof from);
  ::sendmsg(port, &message, MSG_NOSIGNAL);
}

}  // namespace

DatagramRelay::DatagramRelay(EventLoop& loop, std::size_t most) : loop_{loop}, most_{most} {}
DatagramRelay::~DatagramRelay() = default;

void DatagramRelay::open(int port, RelayTargetsPtr targets) {
  ports_[port] = std::move(targets);
  loop_.watch(port, EPOLLIN, [this, port](std::uint32_t) { on_packets(port); });
}

void DatagramRelay::close(int port) {
  if (ports_.erase(port) == 0) return;
  for (auto at = clients_.begin(); at != clients_.end();) at = at->port == port ? forget(at) : std::next(at);
  loop_.forget(port);
}

void DatagramRelay::drop_stale_clients(int port) {
  const std::vector<Backend>& tasks = ports_.at(port)->all;
  const auto is_stale = [&](const Client& one) {
    return one.port == port && std::find(tasks.begin(), tasks.end(), one.task) == tasks.end();
  };
  for (auto at = clients_.begin(); at != clients_.end();) at = is_stale(*at) ? forget(at) : std::next(at);
}

void DatagramRelay::on_packets(int port) {
  for (int turn = 0; turn < kPacketsInTurn; ++turn) {
    Packet packet;
    if (!receive(port, buffer_, packet.from, packet.to, packet.size)) return;
    const Client* const client = client_of(port, packet);
    if (client == nullptr) continue;
    // send() may report that an earlier packet was refused. Then this one was not sent, so it is sent again.
    if (::send(client->socket, buffer_.data(), packet.size, MSG_NOSIGNAL) < 0 && errno == ECONNREFUSED)
      ::send(client->socket, buffer_.data(), packet.size, MSG_NOSIGNAL);
  }
}

// Null: no file descriptor is free.
DatagramRelay::Client* DatagramRelay::client_of(int port, const Packet& packet) {
  std::string key = bytes_of(port) + bytes_of(packet.from) + bytes_of(packet.to);
  if (const auto found = known_.find(key); found != known_.end()) {
    heard_of(found->second);
    return &*found->second;
  }
  if (clients_.size() >= most_ && !clients_.empty()) forget(clients_.begin());
  const Backend task = ports_.at(port)->next();
  const int socket = open_towards(task, PortConfig::UDP);
  if (socket < 0) return nullptr;
  const auto client = clients_.insert(clients_.end(), Client{key, port, socket, task, packet.from, packet.to});
  known_.emplace(std::move(key), client);
  loop_.watch(client->socket, EPOLLIN, [this, client](std::uint32_t) { on_answers(client); });
  heard_of(client);
  return &*client;
}

void DatagramRelay::on_answers(Clients::iterator client) {
  for (int turn = 0; turn < kPacketsInTurn; ++turn) {
    const ssize_t size = ::recv(client->socket, buffer_.data(), buffer_.size(), 0);
    if (size < 0) return;  // no more packets, or no process listens there
    answer(client->port, client->address, client->node, buffer_.data(), static_cast<std::size_t>(size));
    heard_of(client);
  }
}

void DatagramRelay::heard_of(Clients::iterator client) {
  client->last = Clock::now();
  clients_.splice(clients_.end(), clients_, client);
  if (std::exchange(timer_is_set_, true)) return;
  loop_.after(kSilence, [this] { forget_silent(); });
}

DatagramRelay::Clients::iterator DatagramRelay::forget(Clients::iterator client) {
  loop_.forget(client->socket);
  known_.erase(client->key);
  return clients_.erase(client);
}

void DatagramRelay::forget_silent() {
  const auto now = Clock::now();
  while (!clients_.empty() && clients_.front().last + kSilence <= now) forget(clients_.begin());
  timer_is_set_ = !clients_.empty();
  if (!timer_is_set_) return;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(clients_.front().last + kSilence - now);
  loop_.after(left, [this] { forget_silent(); });
}

}  // namespace skein::mesh
