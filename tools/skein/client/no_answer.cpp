#include "tools/skein/client/no_answer.h"

#include <unistd.h>

#include <cerrno>
#include <string_view>

#include "tools/skein/client/daemon_relay.h"

namespace skein::cli {
namespace {

std::string unreachable(const std::string& host, std::string_view daemon) {
  return std::string{"Cannot connect to the "} + (daemon == kSkeind ? "Skein" : "Docker") + " daemon at " + host;
}

}  // namespace

Refusal no_answer_at(const std::string& host, const char* daemon) {
  if (const auto failure = DaemonRelay::failure_at(host)) return *failure;
  constexpr std::string_view kUnix = "unix://";
  const std::string path = host.starts_with(kUnix) ? host.substr(kUnix.size()) : host;
  if (::access(path.c_str(), R_OK | W_OK) != 0 && errno == EACCES)
    return {Errc::forbidden,
            unreachable(host, daemon) + ": permission denied. Try it with sudo, or join the group docker.",
            Detail::no_daemon};
  return {Errc::unavailable, unreachable(host, daemon) + ". Is " + daemon + " running?", Detail::no_daemon};
}

Refusal cut_off_at(const std::string& host, const char* daemon) {
  if (const auto failure = DaemonRelay::failure_at(host)) return *failure;
  return {Errc::unavailable, unreachable(host, daemon) + ": it has stopped.", Detail::no_daemon};
}

}  // namespace skein::cli
