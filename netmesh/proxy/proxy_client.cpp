#include "netmesh/proxy/proxy_client.h"

#include <linux/sockios.h>
#include <poll.h>
#include <spdlog/spdlog.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <csignal>
#include <utility>

#include "netmesh/proxy/proxy_process.h"
#include "netmesh/relay/relay_socket.h"

namespace skein::mesh {
namespace {

// Of a socket, the same number that sock_diag(7) reports.
ino_t inode_of(int descriptor) {
  struct stat about {};
  return ::fstat(descriptor, &about) == 0 ? about.st_ino : 0;
}

bool is_in_this_namespace(const UniqueFd& socket) {
  const UniqueFd space{::ioctl(socket.get(), SIOCGSKNS)};
  struct stat own {};
  return !space || ::stat("/proc/thread-self/ns/net", &own) != 0 || own.st_ino == inode_of(space.get());
}

bool is_closed(const UniqueFd& connection) {
  pollfd entry{connection.get(), POLLRDHUP, 0};
  return ::poll(&entry, 1, 0) > 0;
}

// Waits until it has closed its sockets, or for the connection's timeout.
void kill_peer(const UniqueFd& connection) {
  ucred peer{};
  socklen_t size = sizeof peer;
  if (is_closed(connection) || ::getsockopt(connection.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return;
  if (peer.pid <= 0 || ::kill(peer.pid, SIGKILL) != 0) return;
  while (receive_frame(connection.get())) continue;
}

// Returns when the proxy has stopped listening.
void ask_to_retire(const UniqueFd& connection) {
  ProxyMessage message;
  message.set_retire(true);
  if (send_frame(connection.get(), message)) static_cast<void>(receive_frame(connection.get()));
}

}  // namespace

struct ProxyClient::Found {
  UniqueFd connection;
  std::string program;
  std::vector<ProxyFrame> served;
};

ProxyClient::ProxyClient(std::string folder, std::string resolv_conf, Start start)
    : folder_{std::move(folder)}, resolv_conf_{std::move(resolv_conf)}, start_{std::move(start)} {
  if (start_) adopt();
}

Result<ProxyClient::Found> ProxyClient::find_proxy() const {
  auto connection = connect_to_proxy(folder_);
  if (!connection) return connection.refusal();
  Found found{*std::move(connection), {}, {}};
  for (;;) {
    auto frame = receive_frame(found.connection.get());
    if (!frame) {
      kill_peer(found.connection);
      return frame.refusal();
    }
    if (frame->message.has_sync()) return found;
    if (frame->message.has_hello()) {
      found.program = frame->message.hello().program();
    } else {
      found.served.push_back(*std::move(frame));
    }
  }
}

// Both proxies answer from the same sockets for a moment, so no packet is lost.
void ProxyClient::adopt() {
  auto found = find_proxy();
  if (!found) return;
  if (const bool is_same = found->program == proxy_program_id(resolv_conf_); is_same || !start()) {
    is_other_program_ = !is_same;
    for (const ProxyFrame& frame : found->served) note(frame);
    return use(std::move(found->connection));
  }
  Result<void> passed;
  for (const ProxyFrame& frame : found->served) {
    const bool is_usable =
        !frame.message.has_port() || (frame.sockets.size() == 1 && is_in_this_namespace(frame.sockets[0]));
    if (passed && is_usable) passed = send(frame);
  }
  if (passed && sync()) spdlog::info("mesh: network proxy replaced; the former one ends with its last connection");
  ask_to_retire(found->connection);
}

Result<void> ProxyClient::start() {
  if (connection_ || local_) return {};
  if (!start_) {
    local_ = std::make_unique<ProxyServer>(resolv_conf_);
    return {};
  }
  if (auto started = start_(folder_, resolv_conf_); !started) return started;
  auto found = find_proxy();
  if (!found) return found.refusal();
  use(std::move(found->connection));
  return {};
}

void ProxyClient::use(UniqueFd connection) {
  const std::lock_guard lock{mutex_};
  connection_ = std::move(connection);
  if (connection_) return;
  is_synced_ = true;
  is_other_program_ = false;
  names_.clear();
  zones_.clear();
  resolvers_.clear();
  ports_.clear();
}

void ProxyClient::note(const ProxyFrame& frame) {
  const ProxyMessage& message = frame.message;
  if (message.has_names()) names_ = message.names().SerializeAsString();
  if (message.has_resolver()) resolvers_[message.resolver().sandbox()] = asker_in(message.resolver());
  if (message.has_resolver_gone()) resolvers_.erase(message.resolver_gone());
  if (message.has_port_gone()) ports_.erase(key_in(message.port_gone()));
  if (!message.has_port()) return;
  Port& port = ports_[key_in(message.port())];
  port.targets = targets_in(message.port());
  if (!frame.sockets.empty()) port.inode = static_cast<std::uint32_t>(inode_of(frame.sockets[0].get()));
}

Result<void> ProxyClient::send(const ProxyFrame& frame) {
  note(frame);
  if (local_) {
    local_->take(frame);
    return {};
  }
  std::vector<int> sockets;
  sockets.reserve(frame.sockets.size());
  for (const UniqueFd& socket : frame.sockets) sockets.push_back(socket.get());
  is_synced_ = false;
  auto sent = send_frame(connection_.get(), frame.message, sockets);
  if (!sent) give_up(sent.refusal());
  return sent;
}

Result<void> ProxyClient::sync() {
  if (std::exchange(is_synced_, true)) return {};
  ProxyMessage message;
  message.set_sync(true);
  auto synced = send_frame(connection_.get(), message);
  if (synced)
    if (const auto answer = receive_frame(connection_.get()); !answer) synced = answer.refusal();
  if (!synced) give_up(synced.refusal());
  return synced;
}

void ProxyClient::give_up(const Refusal& why) {
  if (connection_) {
    spdlog::warn("mesh: network proxy has failed, starting another one error={:?}", why.text);
    kill_peer(connection_);
  }
  use({});
}

void ProxyClient::retire() {
  if (!connection_) return;
  ask_to_retire(connection_);
  use({});
}

Result<void> ProxyClient::send_names(const WantedProxy& wanted) {
  std::set<std::string> kept;
  for (const auto& [id, digest] : wanted.zones)
    if (const auto known = zones_.find(id); known != zones_.end() && known->second == digest) kept.insert(id);
  ProxyFrame frame;
  ProxyNames& names = *frame.message.mutable_names();
  if (wanted.names) names = wanted.names(kept);
  names.mutable_kept()->Assign(kept.begin(), kept.end());
  if (!is_other_program_) zones_ = wanted.zones;
  return names.SerializeAsString() == names_ ? Result<void>{} : send(frame);
}

Result<void> ProxyClient::serve_once(const WantedProxy& wanted, const BackendsByPort& ports, ProxyProblems& problems) {
  if (auto started = start(); !started) return started;
  if (auto sent = send_names(wanted); !sent) return sent;
  for (const auto& [sandbox, asker] : wanted.resolvers) {
    const auto known = resolvers_.find(sandbox);
    if (known != resolvers_.end() && known->second == asker) continue;
    ProxyFrame frame;
    *frame.message.mutable_resolver() = resolver_message(sandbox, asker);
    if (known == resolvers_.end()) {
      auto opened = wanted.open_resolver(sandbox);
      if (!opened) {
        problems.resolvers[sandbox] = opened.refusal().text;
        continue;
      }
      frame.sockets.push_back(std::move(opened->datagrams));
      frame.sockets.push_back(std::move(opened->listener));
    }
    if (auto sent = send(frame); !sent) return sent;
  }
  for (const auto& [key, targets] : ports) {
    const auto known = ports_.find(key);
    if (known != ports_.end() && known->second.targets == targets) continue;
    ProxyFrame frame;
    *frame.message.mutable_port() = port_message(key, targets);
    if (known == ports_.end()) {
      const Result<int> opened = open_port(key);
      if (!opened) {
        problems.ports[key] = opened.refusal().text;
        continue;
      }
      frame.sockets.emplace_back(*opened);
    }
    if (auto sent = send(frame); !sent) return sent;
  }
  return sync();
}

ProxyProblems ProxyClient::serve(const WantedProxy& wanted) {
  if (has_failed()) give_up({Errc::unavailable, "its process has ended"});
  const BackendsByPort ports = wanted.ports.empty() || has_ipv6_loopback() ? wanted.ports : BackendsByPort{};
  close_others(ports);
  for (const std::string& sandbox : sandboxes())
    if (!wanted.resolvers.contains(sandbox)) leave(sandbox);
  ProxyProblems problems;
  if (wanted.resolvers.empty() && ports.empty()) {
    retire();
    return problems;
  }
  Result<void> served = serve_once(wanted, ports, problems);
  if (!served) {
    problems = {};
    served = serve_once(wanted, ports, problems);
  }
  if (served) return problems;
  for (const auto& [sandbox, asker] : wanted.resolvers) problems.resolvers[sandbox] = served.refusal().text;
  for (const auto& [key, targets] : ports) problems.ports[key] = served.refusal().text;
  return problems;
}

// A proxy that fails meanwhile has no sockets any more.
void ProxyClient::leave(const std::string& sandbox) {
  if (!resolvers_.contains(sandbox)) return;
  ProxyFrame frame;
  frame.message.set_resolver_gone(sandbox);
  static_cast<void>(send(frame));
}

void ProxyClient::close_others(const BackendsByPort& wanted) {
  std::vector<PortKey> others;
  for (const auto& [key, port] : ports_)
    if (!wanted.contains(key)) others.push_back(key);
  for (const PortKey& key : others) {
    ProxyFrame frame;
    *frame.message.mutable_port_gone() = port_message(key, {});
    if (!send(frame)) return;
  }
  static_cast<void>(sync());
}

void ProxyClient::clear() {
  use({});
  local_.reset();
  end_proxy_processes(folder_);
}

std::set<std::string> ProxyClient::sandboxes() const {
  std::set<std::string> names;
  for (const auto& [sandbox, asker] : resolvers_) names.insert(sandbox);
  return names;
}

std::set<std::uint32_t> ProxyClient::inodes() const {
  std::set<std::uint32_t> inodes;
  for (const auto& [key, port] : ports_) inodes.insert(port.inode);
  return inodes;
}

bool ProxyClient::has_failed() const {
  const std::lock_guard lock{mutex_};
  return connection_ && is_closed(connection_);
}

}  // namespace skein::mesh
