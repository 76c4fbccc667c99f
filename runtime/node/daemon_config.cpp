#include "runtime/node/daemon_config.h"

#include "events/base/text.h"
#include "runtime/system/host_address.h"

namespace skein {
namespace {

constexpr std::string_view kUnix = "unix://";

}  // namespace

LogDriver default_log(const DaemonConfig& config) {
  LogDriver driver;
  driver.set_name(config.log_driver);
  for (const std::string& option : config.log_opts) {
    Label& added = *driver.add_options();
    added.set_key(option.substr(0, option.find('=')));
    added.set_value(option.substr(option.find('=') + 1));
  }
  return driver;
}

Result<TcpAddress> tcp_address(const std::string& typed) {
  HostPort parts = split_host_port(typed);
  const auto port = parse_number<std::uint16_t>(parts.port);
  if (!port || parts.host.find('/') != std::string::npos)
    return Refusal{Errc::invalid, "'" + typed + "': write HOST:PORT, for example localhost:9400"};
  return TcpAddress{parts.host.empty() ? "127.0.0.1" : std::move(parts.host), *port};
}

Result<std::string> unix_path(const std::string& host) {
  if (host.starts_with(kUnix) && host.size() > kUnix.size()) return host.substr(kUnix.size());
  return Refusal{Errc::invalid, "'" + host + "' is not a unix socket; write unix:///path"};
}

}  // namespace skein
