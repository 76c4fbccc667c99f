// HttpServer: a blocking HTTP/1.1 server: one thread a connection, bounded, with small stacks.
//
// Is: accepting on listening sockets, with TLS if wanted (tls_tunnel.h), and serving sockets handed over (serve()). Is
// not: HTTP/2, users.
// Owns every descriptor given to it. Each listener has its own limits (connection_slots.h); serve() counts as one
// listener. Beyond `connections_max` a new client is told 503 with the limit, and closed once it has had time to read
// that. Connections whose stream lasts (connection.h), such as those that follow the log, are counted apart: at most
// `followers_max`, and an eighth of the files that the process may open. So are unauthenticated clients, which have
// shown no certificate and have not logged in or, where there is no login, sent no complete request head. They are
// closed after `unauthenticated_time`, or to make room for a newer one: at most `unauthenticated_max`, and a sixteenth
// of the files. Stopping: no more accepts, idle clients are closed, running streams see gone(), running actions end by
// themselves, what still writes after the grace is cut off; stop() returns when every thread has been joined.
// Threads: all calls from any thread; stop() once or more, but not from an action or the event loop.
#pragma once
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

#include "runtime/http/connection.h"

namespace skein {

class TlsContext;

class HttpServer {
 public:
  struct Options {
    ConnectionRules rules;
    std::size_t connections_max = 512;
    std::size_t followers_max = 2048;
    std::size_t unauthenticated_max = 1024;
    std::size_t unauthenticated_of_address_max = 512;
    std::chrono::milliseconds unauthenticated_time{10000};
    std::size_t stack_bytes = 512 * 1024;
    std::chrono::milliseconds stop_grace{2000};
    // Hears of clients whose certificate was not accepted; must not block. May be empty.
    std::function<void(const std::string& address, const std::string& why)> on_unauthenticated{};
  };
  explicit HttpServer(Options options);
  ~HttpServer();

  using Tls = std::shared_ptr<const TlsContext>;
  void accept_on(int listening_fd, Tls tls = nullptr);    // on the event loop, until stop()
  void serve(int connected_fd);                           // does not block
  void serve_as(int connected_fd, Peer peer);             // likewise; a listener of its own
  void refuse(int connected_fd, const std::string& why);  // with 503; likewise
  void stop();
  std::size_t connections() const;

 private:
  struct State;
  class Seat;
  std::unique_ptr<State> state_;
};

}  // namespace skein
