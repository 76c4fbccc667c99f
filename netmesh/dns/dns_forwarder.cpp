#include "netmesh/dns/dns_forwarder.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <cstring>
#include <fstream>
#include <sstream>

#include "netmesh/base/dns_listener.h"

namespace skein::mesh {
namespace {

constexpr std::uint16_t kPort = 53;
constexpr std::size_t kMostBytes = 65535;

struct Address {
  sockaddr_storage storage{};
  socklen_t size = 0;
};

// Of the zone in "fe80::1%eth0" or "fe80::1%2".
std::uint32_t interface_number(const std::string& zone) {
  std::uint32_t number = ::if_nametoindex(zone.c_str());
  if (number == 0) std::from_chars(zone.data(), zone.data() + zone.size(), number);
  return number;
}

Address address_of_server(const std::string& text) {
  const std::size_t zone = text.find('%');
  Address address;
  auto* four = reinterpret_cast<sockaddr_in*>(&address.storage);
  auto* six = reinterpret_cast<sockaddr_in6*>(&address.storage);
  if (::inet_pton(AF_INET, text.c_str(), &four->sin_addr) == 1) {
    four->sin_family = AF_INET;
    four->sin_port = htons(kPort);
    address.size = sizeof *four;
  } else if (::inet_pton(AF_INET6, text.substr(0, zone).c_str(), &six->sin6_addr) == 1) {
    if (zone != std::string::npos) six->sin6_scope_id = interface_number(text.substr(zone + 1));
    six->sin6_family = AF_INET6;
    six->sin6_port = htons(kPort);
    address.size = sizeof *six;
  }
  return address;
}

// SERVFAIL or REFUSED. A resolver would try its next server, but a container knows only this one.
bool is_server_failure(const std::string& answer) {
  const unsigned code = answer.size() > 3 ? static_cast<unsigned char>(answer[3]) & 0x0FU : 0;
  return code == 2 || code == 5;
}

}  // namespace

struct DnsForwarder::Forward {
  std::string query;
  std::vector<std::string> servers;
  bool by_tcp = false;
  Done done;
  std::size_t next = 0;
  int socket = -1;
  bool sent = false;
  std::string received;
  unsigned attempt = 0;
};

void DnsForwarder::ask(std::string query, std::vector<std::string> servers, bool by_tcp, Done done) {
  if (under_way_ >= kMostForwards || servers.empty()) return done({});
  ++under_way_;
  auto forward = std::make_shared<Forward>();
  forward->query = std::move(query);
  forward->servers = std::move(servers);
  forward->by_tcp = by_tcp;
  forward->done = std::move(done);
  ask_next(forward);
}

void DnsForwarder::finish(const ForwardPtr& forward, const std::string& answer) {
  if (forward->socket >= 0) loop_.forget(forward->socket);
  forward->socket = -1;
  ++forward->attempt;
  --under_way_;
  forward->done(answer);
}

void DnsForwarder::ask_next(const ForwardPtr& forward) {
  if (forward->socket >= 0) loop_.forget(forward->socket);
  forward->socket = -1;
  forward->sent = false;
  forward->received.clear();
  const unsigned attempt = ++forward->attempt;
  while (forward->next < forward->servers.size() && forward->socket < 0) {
    const Address server = address_of_server(forward->servers[forward->next++]);
    if (server.size == 0) continue;
    const int kind = (forward->by_tcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC | SOCK_NONBLOCK;
    const int socket = ::socket(server.storage.ss_family, kind, 0);
    if (socket < 0) continue;
    if (::connect(socket, reinterpret_cast<const sockaddr*>(&server.storage), server.size) != 0 &&
        errno != EINPROGRESS) {
      ::close(socket);
      continue;
    }
    forward->socket = socket;
  }
  if (forward->socket < 0) return finish(forward, {});
  loop_.watch(forward->socket, EPOLLOUT, [this, forward](std::uint32_t) { on_socket(forward); });
  loop_.after(kServerPatience, [this, forward, attempt] {
    if (forward->attempt == attempt) ask_next(forward);
  });
}

void DnsForwarder::on_socket(const ForwardPtr& forward) {
  if (!forward->sent) {
    const std::string message = forward->by_tcp ? with_dns_length(forward->query) : forward->query;
    const ssize_t sent = ::send(forward->socket, message.data(), message.size(), MSG_NOSIGNAL);
    if (sent != static_cast<ssize_t>(message.size())) return ask_next(forward);
    forward->sent = true;
    return loop_.watch(forward->socket, EPOLLIN, [this, forward](std::uint32_t) { on_socket(forward); });
  }
  std::array<char, kMostBytes + 2> buffer;
  const ssize_t size = ::recv(forward->socket, buffer.data(), buffer.size(), 0);
  if (size < 0 && errno == EAGAIN) return;
  if (size <= 0) return ask_next(forward);
  forward->received.append(buffer.data(), static_cast<std::size_t>(size));
  if (forward->by_tcp) {
    std::optional<std::string> message = take_dns_message(forward->received);
    if (!message) return;
    forward->received = *std::move(message);
  }
  // An answer to another question is nobody's.
  if (forward->received.compare(0, 2, forward->query, 0, 2) != 0) return forward->received.clear();
  const std::string answer = forward->received;
  if (is_server_failure(answer) && forward->next < forward->servers.size()) return ask_next(forward);
  finish(forward, answer);
}

std::vector<std::string> node_resolvers(const std::string& path) {
  std::vector<std::string> servers;
  std::ifstream file{path};
  for (std::string line; std::getline(file, line);) {
    std::istringstream in{line};
    std::string word;
    std::string server;
    if (in >> word >> server && word == "nameserver") servers.push_back(server);
  }
  return servers;
}

}  // namespace skein::mesh
