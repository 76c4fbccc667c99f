#include "runtime/catalog/loop_acceptor.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

namespace skein::catalog {
namespace {

constexpr std::chrono::milliseconds kPauseWithoutFiles{100};

struct AcceptHandler {
  void operator()(std::uint32_t /*events*/) const {
    const int socket = ::accept4(listening, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (socket >= 0) return take(socket);
    if (errno != EMFILE && errno != ENFILE) return;
    loop->watch(listening, 0, [](std::uint32_t) {});
    loop->after(kPauseWithoutFiles, [again = *this] { again.loop->watch(again.listening, EPOLLIN, again); });
  }

  mesh::EventLoop* loop;
  int listening;
  std::function<void(int socket)> take;
};

}  // namespace

void accept_in_loop(mesh::EventLoop& loop, int listening, std::function<void(int socket)> take) {
  ::fcntl(listening, F_SETFL, O_NONBLOCK);  // accept() must not block if the client has disconnected
  loop.watch(listening, EPOLLIN, AcceptHandler{&loop, listening, std::move(take)});
}

}  // namespace skein::catalog
