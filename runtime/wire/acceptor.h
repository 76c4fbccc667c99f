// Acceptor: the listening socket of a wire server. Reads the server name that each client requests from the first bytes
// of its connection (client_hello.h), and passes the connection on.
//
// So a server can treat clients differently before it reads anything else from them. Connections without data are
// closed after some seconds, earlier if many wait from one address. Threads: those of peeking_listener.h.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "events/base/result.h"
#include "runtime/grpc/peeking_listener.h"

namespace skein {

class Acceptor {
 public:
  // Takes ownership of `fd`, which is non-blocking and close-on-exec. Nothing was read from it.
  using Take = std::function<void(int fd, const std::string& server_name)>;

  // `addr` and the errors: see listen_socket.h.
  static Result<std::unique_ptr<Acceptor>> listen(const std::string& addr, Take take);

  int port() const { return port_; }
  void stop() { listener_->stop(); }

 private:
  Acceptor(std::unique_ptr<PeekingListener> listener, int port) : listener_{std::move(listener)}, port_{port} {}

  const std::unique_ptr<PeekingListener> listener_;
  const int port_;
};

}  // namespace skein
