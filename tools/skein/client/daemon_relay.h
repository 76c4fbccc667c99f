// DaemonRelay: a unix socket of this process that behaves like the control socket of a daemon elsewhere, so that all
// commands reach that daemon without knowing how.
//
// Each connection to it gets a DaemonLink and a thread. The socket has no name in any folder: it is reached through
// /proc/self/fd, by this process alone, and leaves nothing behind. Only one may exist at a time.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "runtime/system/published.h"
#include "runtime/system/wakeup.h"
#include "runtime/system/watcher.h"
#include "runtime/system/work_pool.h"
#include "tools/skein/client/daemon_address.h"

namespace skein::cli {

// False for a control socket, and for a socket of the Engine API that has one beside it.
bool needs_relay(const DaemonAddress& address);

class DaemonRelay {
 public:
  // Connects to nothing yet. Refused: the address is invalid; no socket can be made.
  static Result<std::unique_ptr<DaemonRelay>> open(DaemonAddress address);
  ~DaemonRelay();
  DaemonRelay(const DaemonRelay&) = delete;
  DaemonRelay& operator=(const DaemonRelay&) = delete;

  std::string host() const;  // "unix://PATH"
  // If `host` is that of the relay: the daemon's own address, and why the last connection has failed.
  static std::optional<Refusal> failure_at(const std::string& host);

 private:
  explicit DaemonRelay(DaemonAddress address) : address_{std::move(address)} {}
  void await_client();
  void serve(const UniqueFd& client);

  const DaemonAddress address_;
  UniqueFd listening_, place_;
  Published<std::string> failure_;
  Wakeup stop_;
  WorkPool links_{256};
  Watcher watcher_;
};

// `system dial-stdio`: connects standard input and output to a control socket.
Result<void> dial_stdio(const std::string& host);

}  // namespace skein::cli
