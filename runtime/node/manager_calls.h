// ManagerCalls: hands the connections that managers open to this node to its HTTP server, unless --remote-calls is off.
//
// The event loop owns its state. Threads: connect() on the loop, the others on any.
#pragma once
#include <sys/socket.h>

#include <array>
#include <string>

#include "events/base/text_encoding.h"
#include "events/domain/access.h"
#include "events/proto/wire.pb.h"
#include "runtime/http/server.h"
#include "runtime/system/watcher.h"

namespace skein {

class ManagerCalls {
 public:
  void allow(bool is_allowed) {
    Watcher::call([&] { is_allowed_ = is_allowed; });
  }
  // Null: there is no server.
  void serve_by(HttpServer* server) {
    Watcher::call([&] { server_ = server; });
  }

  Result<UniqueFd> connect(const wire::Connect& who) const {
    if (!is_allowed_) return Refusal{Errc::forbidden, "it refuses calls from managers (--remote-calls off)"};
    if (server_ == nullptr) return Refusal{Errc::unavailable, "its daemon is starting or stopping"};
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
      return Refusal{Errc::exhausted, "its daemon cannot open another file"};
    Peer peer{.principal = bounded_text(who.principal(), access::kReasonMax), .local = true};
    peer.acting_as = bounded_text(who.acting_as(), access::kReasonMax);
    peer.forwarded = true;
    server_->serve_as(ends[1], std::move(peer));
    return UniqueFd{ends[0]};
  }

 private:
  bool is_allowed_ = false;
  HttpServer* server_ = nullptr;
};

}  // namespace skein
