#include "netmesh/relay/port_relay.h"

#include "netmesh/relay/relay_socket.h"

namespace skein::mesh {

PortRelay::PortRelay() : streams_{loop_, most_clients()}, datagrams_{loop_, most_clients()} {}

void PortRelay::open(const PortKey& key, int socket, const std::vector<Backend>& backends) {
  sockets_[key] = socket;
  loop_.post([this, socket, backends, is_stream = key.protocol == PortConfig::TCP] {
    const auto targets = targets_[socket] = std::make_shared<RelayTargets>(RelayTargets{backends});
    is_stream ? streams_.open(socket, targets) : datagrams_.open(socket, targets);
  });
}

void PortRelay::change(const PortKey& key, const std::vector<Backend>& backends) {
  loop_.post_and_wait([this, socket = sockets_.at(key), backends, is_stream = key.protocol == PortConfig::TCP] {
    targets_.at(socket)->all = backends;
    if (!is_stream) datagrams_.drop_stale_clients(socket);
  });
}

void PortRelay::close(const PortKey& key) {
  const auto port = sockets_.extract(key);
  if (port.empty()) return;
  loop_.post_and_wait([this, socket = port.mapped()] {
    streams_.close(socket);
    datagrams_.close(socket);
    targets_.erase(socket);
  });
}

std::size_t PortRelay::connections() {
  std::size_t count = 0;
  loop_.post_and_wait([&] { count = streams_.connections(); });
  return count;
}

}  // namespace skein::mesh
