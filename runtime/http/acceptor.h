// HttpAcceptor: accepts connections on an event loop. While no descriptor is left, it tries ten times a second.
//
// The loop keeps it alive until close(), or until the loop ends. Threads: the loop's.
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <optional>

#include "netmesh/base/event_loop.h"

namespace skein {

class HttpAcceptor : public std::enable_shared_from_this<HttpAcceptor> {
 public:
  using Take = std::function<void(int socket)>;
  // The loop takes ownership of `listening`, and `take` of each new socket, which is non-blocking.
  static std::shared_ptr<HttpAcceptor> start(mesh::EventLoop& loop, int listening, Take take);

  // Leaves new clients in the kernel's queue for a tenth of a second, or until resume().
  void pause();
  void resume();
  // Closes the socket. No call may follow.
  void close();

 private:
  HttpAcceptor(mesh::EventLoop& loop, int listening, Take take);
  void watch();
  void accept();

  mesh::EventLoop& loop_;
  const int listening_;
  const Take take_;
  std::optional<mesh::EventLoop::Timer> pause_;
  std::chrono::steady_clock::time_point next_message_;
};

}  // namespace skein
