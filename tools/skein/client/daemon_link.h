// DaemonLink: one connection to a daemon: a unix socket, TCP with or without TLS, or the program ssh.
//
// ssh runs `skein system dial-stdio` on the other machine. Threads: one for each link; it must block SIGPIPE.
// Errors: unavailable, with the reason only; invalid, an address or a file of TLS.
#pragma once
#include <sys/types.h>

#include <memory>
#include <string>
#include <string_view>

#include "events/base/unique_fd.h"
#include "tools/skein/client/daemon_address.h"

struct ssl_st;

namespace skein::cli {

Result<void> check_address(const DaemonAddress& address);
Result<UniqueFd> connect_unix_socket(const std::string& path);

class DaemonLink {
 public:
  // No call waits any more once `stop_fd` is readable; -1: there is none.
  static Result<std::unique_ptr<DaemonLink>> open(const DaemonAddress& address, int stop_fd);
  ~DaemonLink();
  DaemonLink(const DaemonLink&) = delete;
  DaemonLink& operator=(const DaemonLink&) = delete;

  // Turns a connection to the Engine API into one for gRPC (runtime/control/control_tunnel.h).
  Result<void> upgrade_to_calls();
  // Copies from `in` to the daemon, and from the daemon to `out`, until the daemon ends. The end of `in` is passed on.
  // Refused: the daemon has ended without a byte.
  Result<void> pass(int in, int out);

 private:
  explicit DaemonLink(int stop_fd) : stop_fd_{stop_fd} {}
  Result<void> connect_tcp(const DaemonAddress& address);
  Result<void> start_tls(const DaemonTls& tls, const std::string& host);
  Result<void> start_ssh(const std::string& host);
  // These two do not wait. They return the number of bytes, 0 for none at the moment, or -1 for the end.
  ssize_t receive(char* into, std::size_t size);
  ssize_t send(std::string_view bytes);
  ssize_t tls_outcome(int result);
  void end_sending();
  bool wait(short events, int timeout_ms) const;
  Refusal why_ended() const;

  const int stop_fd_;
  UniqueFd socket_;
  ssl_st* ssl_ = nullptr;
  short tls_awaits_ = 0;  // the event of poll() that its last call needs
  std::string tls_error_;
  pid_t ssh_ = 0;
  UniqueFd ssh_errors_;
};

}  // namespace skein::cli
