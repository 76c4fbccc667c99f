#include "runtime/control/control_tunnel.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <utility>

#include "events/base/unique_fd.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kTunnelStartWait{10};
constexpr int kTunnelStopCheckMs = 250;
constexpr std::size_t kTunnelPieceBytes = std::size_t{32} << 10;

bool send_to_calls(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (count < 0 && errno != EINTR) return false;
    if (count > 0) bytes.remove_prefix(static_cast<std::size_t>(count));
  }
  return true;
}

// Writes may block: gRPC reads at both ends, whatever it is writing.
void pass_calls(Duplex& client, const UniqueFd& calls) {
  std::array<char, kTunnelPieceBytes> piece{};
  while (!client.gone()) {
    std::array<pollfd, 2> ends{{{client.fd(), POLLIN, 0}, {calls.get(), POLLIN, 0}}};
    if (!client.early() && ::poll(ends.data(), ends.size(), kTunnelStopCheckMs) <= 0) continue;
    if (client.early() || ends[0].revents != 0) {
      const Result<std::size_t> count = client.read(piece.data(), piece.size());
      if (!count || *count == 0 || !send_to_calls(calls.get(), {piece.data(), *count})) return;
    }
    if (ends[1].revents == 0) continue;
    const ssize_t count = ::recv(calls.get(), piece.data(), piece.size(), 0);
    if (count <= 0 || !client.write({piece.data(), static_cast<std::size_t>(count)})) return;
  }
}

// The name of a certificate ends with "(TLS certificate)", whatever it says.
bool is_local_root(const Caller& caller) {
  const std::string& user = caller.acting_as.empty() ? caller.principal : caller.acting_as;
  return user.ends_with(" (uid 0)") || user == "uid 0";
}

}  // namespace

void ControlTunnel::add_to(Router& router) const {
  router.add(kOperation, [this](const Request& request) -> Result<Response> {
    if (request.peer.reads_only || request.peer.auditor)
      return Refusal{Errc::forbidden, "a client that may only read cannot use the calls of the control socket"};
    if (request.header("Upgrade").empty()) return invalid("this route needs the headers Connection and Upgrade");
    const auto serve =
        serve_.wait_until([](const Serve&) { return true; }, std::chrono::steady_clock::now() + kTunnelStartWait);
    if (!serve) return Refusal{Errc::unavailable, "the daemon is starting"};
    Response response;
    response.upgrade = [serve, peer = request.peer](Duplex& client) {
      std::array<int, 2> pair{-1, -1};
      if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair.data()) != 0) return;
      const UniqueFd calls{pair[0]};
      (*serve)(pair[1], peer);
      pass_calls(client, calls);
    };
    return response;
  });
}

AccessChecks without_way_around_plugins(AccessChecks checks, std::function<bool()> has_plugins) {
  checks.call = [inner = checks.call, note = checks.call_ended, has_plugins = std::move(has_plugins)](
                    const Caller& caller, const Operation& operation, const AccessObject& object) -> Result<void> {
    if (!has_plugins() || is_local_root(caller)) return inner(caller, operation, object);
    const Refusal why{Errc::forbidden,
                      "this daemon has authorization plugins, which cannot judge this command of skein: use docker, or "
                      "run skein as root on that node"};
    note(caller, operation, object, why);
    return why;
  };
  return checks;
}

}  // namespace skein
