#include "tools/skein/client/port_forwarder.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>

namespace skein::cli {
namespace {

constexpr std::size_t kForwardedMax = 256;  // at once; further clients wait
constexpr std::size_t kForwardBlockBytes = std::size_t{64} * 1024;

}  // namespace

pollfd PortForwarder::wanted(const End& end, const End& other) {
  const int events = (end.sends && other.unsent.empty() ? POLLIN : 0) | (end.unsent.empty() ? 0 : POLLOUT);
  return {events == 0 ? -1 : end.socket.get(), static_cast<short>(events), 0};
}

// False: `to` takes nothing any more.
bool PortForwarder::copy(End& from, End& to) {
  if (from.sends && to.unsent.empty()) {
    to.unsent.resize(kForwardBlockBytes);
    const ssize_t count = ::recv(from.socket.get(), to.unsent.data(), to.unsent.size(), MSG_DONTWAIT);
    from.sends = count > 0 || (count < 0 && errno == EAGAIN);
    to.unsent.resize(count > 0 ? static_cast<std::size_t>(count) : 0);
    if (!from.sends) ::shutdown(to.socket.get(), SHUT_WR);
  }
  if (to.unsent.empty()) return true;
  const ssize_t count = ::send(to.socket.get(), to.unsent.data(), to.unsent.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (count < 0) return errno == EAGAIN;
  to.unsent.erase(0, static_cast<std::size_t>(count));
  return true;
}

void PortForwarder::accept(const Listener& listener) {
  Pair pair{{UniqueFd{::accept4(listener.socket.get(), nullptr, nullptr, SOCK_CLOEXEC)}}, {UniqueFd{}}};
  if (!pair.client.socket) return;
  const int on = 1;
  ::setsockopt(pair.client.socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  pair.container.socket = listener.open(pair.client.unsent);
  if (pair.container.socket) pairs_.push_back(std::move(pair));
}

bool PortForwarder::turn() {
  std::vector<pollfd> fds;
  for (const Pair& pair : pairs_) {
    fds.push_back(wanted(pair.client, pair.container));
    fds.push_back(wanted(pair.container, pair.client));
  }
  for (const Listener& listener : listeners_)
    fds.push_back({pairs_.size() < kForwardedMax ? listener.socket.get() : -1, POLLIN, 0});
  if (::poll(fds.data(), fds.size(), -1) < 0) return errno == EINTR;
  std::size_t at = 0;
  for (auto pair = pairs_.begin(); pair != pairs_.end(); at += 2) {
    bool goes_on = true;
    if (fds[at].revents != 0 || fds[at + 1].revents != 0) {
      if (!copy(pair->client, pair->container)) {  // what the container has sent is still to be delivered
        pair->client.sends = false;
        pair->container.unsent.clear();
      }
      goes_on = copy(pair->container, pair->client) && (pair->container.sends || pair->client.sends);
    }
    pair = goes_on ? std::next(pair) : pairs_.erase(pair);
  }
  for (const Listener& listener : listeners_)
    if (fds[at++].revents != 0) accept(listener);
  return true;
}

}  // namespace skein::cli
