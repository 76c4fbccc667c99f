#include "runtime/wire/handshake_queue.h"

#include <poll.h>

#include <chrono>
#include <iterator>
#include <memory>

namespace skein {
namespace {

constexpr std::chrono::milliseconds kHandshakesLookEvery{2};  // gRPC does not report the progress of a handshake

bool client_has_gone(const UniqueFd& socket) {
  pollfd watched{socket.get(), POLLRDHUP, 0};
  return ::poll(&watched, 1, 0) > 0;
}

}  // namespace

void HandshakeQueue::add(UniqueFd socket, const std::string& address, Start start) {
  owner_.post([this, address, added = std::make_shared<Pending>(Pending{std::move(socket), std::move(start)})] {
    const bool has_timer = !waiting_.empty();
    waiting_.emplace(++last_, std::move(*added));
    if (const auto surplus = list_.add(last_, address)) waiting_.erase(*surplus);
    if (!has_timer) start_some();
  });
}

void HandshakeQueue::start_some() {
  for (std::size_t behind = behind_(); behind < kBehindMax && !waiting_.empty();) {
    const auto newest = waiting_.extract(std::prev(waiting_.end()));
    list_.remove(newest.key());
    if (client_has_gone(newest.mapped().socket)) continue;
    newest.mapped().start(std::move(newest.mapped().socket));
    ++behind;
  }
  if (!waiting_.empty()) owner_.post_after(kHandshakesLookEvery, [this] { start_some(); });
}

void HandshakeQueue::stop() {
  owner_.close();
  waiting_.clear();
}

}  // namespace skein
