#include "tools/skein/client/port_forwarder.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <string_view>

namespace skein::cli {
namespace {

constexpr std::size_t kForwardedMax = 256;  // at once; further clients wait
constexpr std::size_t kForwardBlockBytes = std::size_t{64} * 1024;
constexpr std::size_t kForwardHeadBytes = 8;  // of a frame; the last four are its length

// False: nothing more will come.
bool receive_forwarded(const UniqueFd& socket, std::string& into) {
  const std::size_t before = into.size();
  into.resize(before + kForwardBlockBytes);
  const ssize_t count = ::recv(socket.get(), &into[before], kForwardBlockBytes, MSG_DONTWAIT);
  into.resize(before + (count > 0 ? static_cast<std::size_t>(count) : 0));
  return count > 0 || (count < 0 && errno == EAGAIN);
}

// False: it takes nothing any more.
bool send_forwarded(const UniqueFd& socket, std::string& unsent) {
  if (unsent.empty()) return true;
  const ssize_t count = ::send(socket.get(), unsent.data(), unsent.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (count < 0) return errno == EAGAIN;
  unsent.erase(0, static_cast<std::size_t>(count));
  return true;
}

}  // namespace

pollfd PortForwarder::wanted(const End& end, const End& other) {
  const int events = (end.sends && other.unsent.empty() ? POLLIN : 0) | (end.unsent.empty() ? 0 : POLLOUT);
  return {events == 0 ? -1 : end.socket.get(), static_cast<short>(events), 0};
}

void PortForwarder::take_frames(Pair& pair) {
  std::string_view rest = pair.frames;
  while (rest.size() >= kForwardHeadBytes) {
    std::size_t length = 0;
    for (const char byte : rest.substr(4, 4)) length = length << 8U | static_cast<unsigned char>(byte);
    if (rest.size() < kForwardHeadBytes + length) break;
    if (length == 0) pair.container.sends = false;
    pair.client.unsent += rest.substr(kForwardHeadBytes, length);
    rest.remove_prefix(kForwardHeadBytes + length);
  }
  pair.frames.erase(0, pair.frames.size() - rest.size());
}

void PortForwarder::copy_to_container(Pair& pair) {
  if (pair.client.sends && pair.container.unsent.empty()) {
    pair.client.sends = receive_forwarded(pair.client.socket, pair.container.unsent);
    if (!pair.client.sends) ::shutdown(pair.container.socket.get(), SHUT_WR);
  }
  if (send_forwarded(pair.container.socket, pair.container.unsent)) return;
  pair.client.sends = false;  // what the container has sent is still to be delivered
  pair.container.unsent.clear();
}

// False: the pair is to be closed.
bool PortForwarder::copy_to_client(Pair& pair) const {
  if (pair.container.sends && pair.client.unsent.empty() && !receive_forwarded(pair.container.socket, pair.frames)) {
    const linger reset{1, 0};
    ::setsockopt(pair.client.socket.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    on_broken_();
    return false;
  }
  take_frames(pair);
  if (!send_forwarded(pair.client.socket, pair.client.unsent)) return false;
  if (pair.container.sends || !pair.client.unsent.empty()) return true;
  ::shutdown(pair.client.socket.get(), SHUT_WR);
  return pair.client.sends;
}

void PortForwarder::accept(const Listener& listener) {
  Pair pair{{UniqueFd{::accept4(listener.socket.get(), nullptr, nullptr, SOCK_CLOEXEC)}}, {UniqueFd{}}};
  if (!pair.client.socket) return;
  const int on = 1;
  ::setsockopt(pair.client.socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  pair.container.socket = listener.open(pair.frames);
  take_frames(pair);
  if (pair.container.socket && copy_to_client(pair)) pairs_.push_back(std::move(pair));
}

bool PortForwarder::turn(int until) {
  std::vector<pollfd> fds;
  for (const Pair& pair : pairs_) {
    fds.push_back(wanted(pair.client, pair.container));
    fds.push_back(wanted(pair.container, pair.client));
  }
  for (const Listener& listener : listeners_)
    fds.push_back({pairs_.size() < kForwardedMax ? listener.socket.get() : -1, POLLIN, 0});
  fds.push_back({until, POLLIN, 0});
  if (::poll(fds.data(), fds.size(), -1) < 0) return errno == EINTR;
  if (fds.back().revents != 0) return false;
  std::size_t at = 0;
  for (auto pair = pairs_.begin(); pair != pairs_.end(); at += 2) {
    bool goes_on = true;
    if (fds[at].revents != 0 || fds[at + 1].revents != 0) {
      copy_to_container(*pair);
      goes_on = copy_to_client(*pair);
    }
    pair = goes_on ? std::next(pair) : pairs_.erase(pair);
  }
  for (const Listener& listener : listeners_)
    if (fds[at++].revents != 0) accept(listener);
  return true;
}

}  // namespace skein::cli
