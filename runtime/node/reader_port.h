// ReaderPort: a TCP port for clients that only read: the console, the catalog or the metrics. On any other address than
// the loopback it speaks TLS. runtime/access/listener_guard.h says who may read.
//
// Errors (invalid): the text names the flag. Threads: one.
#pragma once
#include <memory>
#include <string>

#include "events/base/result.h"
#include "runtime/access/listener_guard.h"

namespace skein {

class TlsContext;
struct DaemonConfig;

struct ReaderPort {
  access::Scope scope = AccessToken::SCOPE_UNSPECIFIED;
  std::string address;  // as typed
  int fd = -1;          // listens; the caller's to close, unless it calls serve(). Negative: none was wanted
  std::shared_ptr<TlsContext> tls;  // null: without
  bool is_remote = false;           // other machines reach it
  std::unique_ptr<HttpServer> server;

  void serve(const ListenerGuard& guard, Answer answer);  // does nothing without a port
  void stop() const;
};

// At the address that `config` has for this scope.
Result<ReaderPort> open_reader_port(const DaemonConfig& config, access::Scope scope);

}  // namespace skein
