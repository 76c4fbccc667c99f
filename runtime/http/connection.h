// Connection: serves one client's requests, one after the other, until it goes, errs or the server stops.
//
// Parsing is Beast's. Bounds: those of head_limits.h (431), and the timeouts of ConnectionRules. What is not HTTP gets
// 400 in Docker's JSON form, then the connection ends. A body the action left unread is drained if it is small, else
// the connection ends after the response. Threads: run() on the connection's own.
#pragma once
#include <atomic>
#include <memory>

#include "runtime/http/message.h"
#include "runtime/http/response_writer.h"
#include "runtime/http/router.h"

namespace skein {

// Where a server counts a connection.
class ConnectionSeat {
 public:
  virtual ~ConnectionSeat() = default;
  virtual Result<void> admit() = 0;   // the client has logged in; may be repeated. unavailable: there are too many
  virtual Result<void> follow() = 0;  // its response lasts. unavailable: there are too many
  virtual void end_following() = 0;
};

struct ConnectionRules {
  Answer answer;
  HeaderList headers;                              // on every response
  std::chrono::milliseconds idle_timeout{600000};  // between requests; for a TCP client to read on in a stream
  std::chrono::milliseconds read_timeout{60000};   // within one; for a TCP client to read on in a whole response
  std::function<bool(const Request&)> lasts{};     // whether the stream that answers it has no end of its own
  bool has_login =
      false;  // a TCP client without a certificate is an unauthenticated client until Request::on_login is called
};

// Takes over `fd`, closes it at the end.
class Connection {
 public:
  Connection(int fd, Peer peer, const ConnectionRules& rules, const std::atomic<bool>& stopping);
  ~Connection();
  void run(ConnectionSeat& seat);
  // Answers so, whatever is asked, and ends.
  void refuse(int status, const std::string& why);

 private:
  struct State;
  bool serve_one(ConnectionSeat& seat);
  std::unique_ptr<State> state_;
};

}  // namespace skein
