// Request and Response: what a handler's action gets and gives. Plain values plus the ends of two streams; no sockets,
// no Beast, so that actions can be tested without a server.
//
// A Response is one of: whole (status, body), a stream (`stream` writes chunks until it is done or the client has gone)
// or an upgraded connection (`upgrade` owns both directions; `headers` name its protocol, if it is not Docker's "tcp").
// Threads: the connection's own.
#pragma once
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "runtime/http/target.h"

namespace skein {

// A request body as it arrives. Nothing is read, and no "100 Continue" sent, before the first call.
class BodySource {
 public:
  virtual ~BodySource() = default;
  // The next bytes; 0 at the end. invalid: the framing is broken or the client went away in the middle.
  virtual Result<std::size_t> read(char* into, std::size_t size_max) = 0;
};

// Who is at the other end.
struct Peer {
  std::string principal;       // "root (uid 0)"; "tcp client" where the transport does not say
  bool local = false;          // over a unix socket
  bool tls = false;            // over TLS
  std::string acting_as = {};  // the user that the process runs as, if `principal` has logged in as another one
  bool certified = false;      // by a client certificate
  bool auditor = false;        // that certificate allows it to read the log and the past, and nothing else
  bool reads_only = false;     // it may not run containers, so values that may be passwords are hidden from it
  std::string address = {};    // of a TCP client: "10.0.0.7"
  bool forwarded = false;      // a manager has passed the request on, and names `principal`
  bool lacks_output = false;   // its token does not allow reading the output of services
  // Of a TCP client on this machine: the owner of its socket.
  std::optional<std::uint32_t> uid = {};
};

class Permit;

struct LessNoCase {
  using is_transparent = void;
  bool operator()(std::string_view a, std::string_view b) const;
};
using Headers = std::map<std::string, std::string, LessNoCase>;  // the first of each name

struct Request {
  std::string method;
  Target target;
  Headers headers;
  Peer peer;
  BodySource* body = nullptr;                   // never nullptr when a server calls
  std::string version;                          // "1.41" from a /v1.41 prefix; empty without one. Set by the router
  std::map<std::string, std::string> captured;  // by the handler's pattern. Set by the router
  // Set by a server that counts unauthenticated clients apart; called when the client has logged in. Refused: too many
  // have.
  std::function<Result<void>()> on_login = {};
  // True once the token with which the client has logged in is removed or has expired. May be empty.
  std::function<bool()> lapsed = {};
  std::shared_ptr<Permit> permit = {};  // set by the guard of the router; null: everything is allowed

  std::string header(std::string_view name) const;
  std::string cookie(const std::string& name) const;          // from the header "a=1; b=2"; empty: it is missing
  const std::string& capture(const std::string& name) const;  // CHECKs that the pattern has it
  std::string via() const;                                    // User-Agent's first word: "Docker-Client/28.2.2"
  // The whole body, refused (invalid) beyond `size_max`.
  Result<std::string> whole_body(std::size_t size_max = kBodyBytesMax) const;

  static constexpr std::size_t kBodyBytesMax = 16 * 1024 * 1024;
};

// Where a streaming response goes. The head is sent with the first write, or by open().
class OutStream {
 public:
  virtual ~OutStream() = default;
  virtual bool open() = 0;                         // sends the head now
  virtual bool write(std::string_view bytes) = 0;  // sent when it returns; false once the client has gone
  virtual bool gone() = 0;                         // the client has gone, or the server is stopping
  // Returns when `fd` is readable, gone() is true or `at_most` has passed, and may return earlier: the default waits
  // 250 ms at most. A negative `fd` is ignored, and a negative `at_most` means no limit.
  virtual void wait(int fd, std::chrono::milliseconds at_most);
};

// Both directions of an upgraded connection.
class Duplex {
 public:
  virtual ~Duplex() = default;
  virtual Result<std::size_t> read(char* into, std::size_t size_max) = 0;  // 0: the client has half-closed, or:
  virtual bool more() const { return false; }  // what has come held no data, and there can be more
  virtual bool write(std::string_view bytes) = 0;
  virtual bool gone() = 0;
  // To poll: read() does not block once it is readable, nor while `early()` (what came right behind the request).
  virtual int fd() const = 0;
  virtual bool early() const = 0;
};

struct Response {
  int status = 200;
  std::string content_type = "application/json";
  std::string body;
  std::vector<std::pair<std::string, std::string>> headers;
  // A refusal before the first write becomes an ordinary error response; after it the response breaks off.
  std::function<Result<void>(OutStream&)> stream;
  std::function<void(Duplex&)> upgrade;
};

Response plain_response(int status, std::string body = {}, std::string content_type = "application/json");
Response error_response(int status, std::string_view text);  // {"message":"text"}
Response error_response(const Refusal& refusal);

}  // namespace skein
