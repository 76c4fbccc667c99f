#include "runtime/node/api_sockets.h"

#include <fmt/format.h>

#include "runtime/http/listener.h"
#include "runtime/http/passed_sockets.h"
#include "runtime/http/tls_context.h"
#include "runtime/node/daemon_config.h"
#include "runtime/system/host_address.h"

namespace skein {
namespace {

constexpr std::string_view kTcpScheme = "tcp://", kFdScheme = "fd://";
constexpr const char* kTlsPort = "2376";
constexpr const char* kPlainPort = "2375";

using TlsPtr = std::shared_ptr<const TlsContext>;

// Parses "HOST:PORT", "HOST", ":PORT" or nothing; a slash may follow.
Result<TcpAddress> address_of_host(std::string typed, bool has_tls) {
  if (typed.ends_with('/')) typed.pop_back();
  HostPort parts = split_host_port(typed);
  if (parts.port.empty()) parts.port = has_tls ? kTlsPort : kPlainPort;
  return tcp_address(join_host_port(parts.host.empty() ? "127.0.0.1" : parts.host, parts.port));
}

class SocketOpener {
 public:
  SocketOpener(const DaemonConfig& config, PassedSockets& passed, TlsPtr tls)
      : config_{config}, passed_{passed}, tls_{std::move(tls)} {}

  Result<void> open(const std::string& host, std::vector<ApiSocket>& sockets) const {
    if (host.starts_with(kFdScheme)) return claim(host, sockets);
    const bool is_tcp = host.starts_with(kTcpScheme) || host.find("://") == std::string::npos;
    Result<int> fd = is_tcp ? open_tcp(host) : open_unix(host);
    if (!fd) return fd.refusal();
    sockets.push_back({host, *fd, is_tcp ? tls_ : nullptr});
    return {};
  }

  // Clients of sockets that nobody serves would wait forever.
  Result<void> open_others(std::vector<ApiSocket>& sockets) const {
    return passed_.is_empty() ? Result<void>{} : claim(std::string{kFdScheme}, sockets);
  }

 private:
  Result<int> open_unix(const std::string& host) const {
    const Result<std::string> path = unix_path(host);
    if (!path) return path.refusal();
    const std::optional<int> passed = passed_.claim_at(*path);
    if (!passed) return listen_unix(*path, config_.group);
    if (config_.group == kSocketGroup) return *passed;  // its owner is set in the systemd unit
    const Result<void> given = give_to_group(*path, config_.group);
    return given ? Result<int>{*passed} : given.refusal();
  }
  Result<int> open_tcp(const std::string& host) const {
    const std::string rest = host.starts_with(kTcpScheme) ? host.substr(kTcpScheme.size()) : host;
    const Result<TcpAddress> address = address_of_host(rest, tls_ != nullptr);
    if (!address) return Refusal{Errc::invalid, fmt::format("--host {}: {}", host, address.refusal().text)};
    return listen_tcp(address->host, address->port, config_.tls_verify ? Reach::any : Reach::loopback);
  }
  Result<void> claim(const std::string& host, std::vector<ApiSocket>& sockets) const {
    const Result<std::vector<int>> claimed = passed_.claim(host.substr(kFdScheme.size()));
    if (!claimed) return claimed.refusal();
    for (const int fd : *claimed) sockets.push_back({host, fd, is_unix_socket(fd) ? nullptr : tls_});
    for (const ApiSocket& each : sockets)
      if (is_open_to_others(each.fd) && !config_.tls_verify)
        return Refusal{Errc::invalid, fmt::format("--host {}: systemd has opened a port that other machines can reach "
                                                  "without authentication; use --tlsverify",
                                                  host)};
    return {};
  }

  const DaemonConfig& config_;
  PassedSockets& passed_;
  const TlsPtr tls_;
};

}  // namespace

Result<std::shared_ptr<TlsContext>> open_tls(const DaemonConfig& config) {
  if (!config.tls && !config.tls_verify) return std::shared_ptr<TlsContext>{};
  return TlsContext::open({config.tls_cert, config.tls_key, config.tls_verify ? config.tls_ca : ""});
}

Result<std::vector<ApiSocket>> open_api_sockets(const DaemonConfig& config, PassedSockets& passed, const TlsPtr& tls) {
  const SocketOpener opener{config, passed, tls};
  std::vector<ApiSocket> sockets;
  for (const std::string& host : config.hosts)
    if (Result<void> opened = opener.open(host, sockets); !opened) return opened.refusal();
  if (Result<void> opened = opener.open_others(sockets); !opened) return opened.refusal();
  return sockets;
}

}  // namespace skein
