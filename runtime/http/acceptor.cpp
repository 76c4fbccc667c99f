#include "runtime/http/acceptor.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

namespace skein {
namespace {

constexpr std::chrono::milliseconds kAcceptPause{100};
constexpr std::chrono::minutes kNoFilesMessageEvery{1};

}  // namespace

HttpAcceptor::HttpAcceptor(mesh::EventLoop& loop, int listening, Take take)
    : loop_{loop}, listening_{listening}, take_{std::move(take)} {}

std::shared_ptr<HttpAcceptor> HttpAcceptor::start(mesh::EventLoop& loop, int listening, Take take) {
  ::fcntl(listening, F_SETFL, O_NONBLOCK);  // accept() must not block if the client has disconnected
  std::shared_ptr<HttpAcceptor> acceptor{new HttpAcceptor{loop, listening, std::move(take)}};
  acceptor->watch();
  return acceptor;
}

void HttpAcceptor::watch() {
  loop_.watch(listening_, EPOLLIN, [self = shared_from_this()](std::uint32_t) { self->accept(); });
}

void HttpAcceptor::accept() {
  const int socket = ::accept4(listening_, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
  if (socket >= 0) {
    // Otherwise a chunk waits up to 40 ms for the acknowledgement of the one before. Fails on a unix socket.
    const int on = 1;
    ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    return take_(socket);
  }
  if (errno == EAGAIN || errno == ECONNABORTED || errno == EINTR) return;
  const auto now = std::chrono::steady_clock::now();
  if ((errno == EMFILE || errno == ENFILE) && now >= next_message_) {
    spdlog::error("http: out of file descriptors, connection not accepted; raise the limit of open files");
    next_message_ = now + kNoFilesMessageEvery;
  }
  pause();
}

void HttpAcceptor::pause() {
  if (pause_) return;
  loop_.watch(listening_, EPOLLONESHOT, [self = shared_from_this()](std::uint32_t) {});
  pause_ = loop_.after(kAcceptPause, [self = shared_from_this()] { self->resume(); });
}

void HttpAcceptor::resume() {
  if (!pause_) return;
  loop_.cancel(*pause_);
  pause_.reset();
  watch();
}

void HttpAcceptor::close() {
  if (pause_) loop_.cancel(*pause_);
  loop_.forget(listening_);
}

}  // namespace skein
