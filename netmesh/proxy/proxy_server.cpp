#include "netmesh/proxy/proxy_server.h"

#include <fcntl.h>

#include <utility>

namespace skein::mesh {

namespace {

// For an event loop, which closes it. -1: out of descriptors.
int copy_of(const UniqueFd& socket) { return ::fcntl(socket.get(), F_DUPFD_CLOEXEC, 0); }

}  // namespace

void ProxyServer::take(const ProxyFrame& frame) {
  const ProxyMessage& message = frame.message;
  if (message.has_resolver()) {
    take_resolver(message.resolver(), frame.sockets);
  } else if (message.has_port()) {
    take_port(message.port(), frame.sockets);
  } else if (message.has_names()) {
    names_ = std::make_shared<const DnsNames>(message.names(), *names_);
    dns_.know(names_);
  } else if (message.has_resolver_gone()) {
    resolvers_.erase(message.resolver_gone());
    dns_.leave(message.resolver_gone());
  } else if (message.has_port_gone()) {
    ports_.erase(key_in(message.port_gone()));
    relay_.close(key_in(message.port_gone()));
  }
}

void ProxyServer::take_resolver(const ProxyResolver& resolver, const std::vector<UniqueFd>& sockets) {
  const std::string& sandbox = resolver.sandbox();
  if (sockets.size() == 2) {
    const int datagrams = copy_of(sockets[0]), listener = copy_of(sockets[1]);
    CHECK(datagrams >= 0 && listener >= 0, "out of file descriptors");
    resolvers_[sandbox] = {resolver, {datagrams, listener}};
    dns_.leave(sandbox);
    dns_.attend(sandbox, asker_in(resolver), datagrams, listener);
  } else if (const auto known = resolvers_.find(sandbox); known != resolvers_.end()) {
    known->second.message = resolver;
    dns_.change(sandbox, asker_in(resolver));
  }
}

void ProxyServer::take_port(const ProxyPort& port, const std::vector<UniqueFd>& sockets) {
  const PortKey key = key_in(port);
  if (port.targets().empty()) return;
  if (sockets.size() == 1) {
    const int socket = copy_of(sockets[0]);
    CHECK(socket >= 0, "out of file descriptors");
    ports_[key] = {port, {socket}};
    relay_.close(key);
    relay_.open(key, socket, targets_in(port));
  } else if (const auto known = ports_.find(key); known != ports_.end()) {
    known->second.message = port;
    relay_.change(key, targets_in(port));
  }
}

// The names come first, so that a proxy that takes these messages never answers without them.
Result<void> ProxyServer::send_all(int connection) const {
  ProxyMessage message;
  *message.mutable_names() = names_->message();
  if (auto sent = send_frame(connection, message); !sent) return sent;
  for (const auto& [sandbox, resolver] : resolvers_) {
    *message.mutable_resolver() = resolver.message;
    if (auto sent = send_frame(connection, message, resolver.sockets); !sent) return sent;
  }
  for (const auto& [key, port] : ports_) {
    *message.mutable_port() = port.message;
    if (auto sent = send_frame(connection, message, port.sockets); !sent) return sent;
  }
  return {};
}

void ProxyServer::stop_listening() {
  dns_.stop_listening();
  for (const auto& [key, port] : std::exchange(ports_, {})) relay_.close(key);
}

void ProxyServer::close_resolvers() {
  for (const auto& [sandbox, resolver] : std::exchange(resolvers_, {})) dns_.leave(sandbox);
}

}  // namespace skein::mesh
