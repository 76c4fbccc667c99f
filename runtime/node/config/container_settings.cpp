#include "runtime/node/config/container_settings.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "events/base/duration.h"
#include "events/base/sizes.h"
#include "events/base/text.h"
#include "events/domain/ip_prefix.h"
#include "runtime/node/daemon_config.h"

namespace skein {
namespace {

constexpr std::array<std::string_view, 16> kUlimits{"as",      "core",     "cpu",        "data",   "fsize", "locks",
                                                    "memlock", "msgqueue", "nice",       "nofile", "nproc", "rss",
                                                    "rtprio",  "rttime",   "sigpending", "stack"};

constexpr std::int64_t kKeptOutputBytesMin = std::int64_t{64} << 10;

Refusal bad_ulimit(const std::string& typed, const std::string& why) {
  return {Errc::invalid, "invalid ulimit argument: " + typed + ": " + why};
}

// "nofile=1024:2048"; a single number sets both limits. -1: unlimited.
Result<Ulimit> parse_ulimit(const std::string& typed) {
  const std::size_t equals = typed.find('='), colon = typed.find(':');
  if (equals == std::string::npos) return bad_ulimit(typed, "write name=soft:hard");
  const std::string name = typed.substr(0, equals);
  if (std::find(kUlimits.begin(), kUlimits.end(), name) == kUlimits.end())
    return bad_ulimit(typed, "invalid ulimit type: " + name);
  const std::string_view values = std::string_view{typed}.substr(equals + 1);
  const std::string_view soft_text = values.substr(0, values.find(':'));
  const auto read = [](std::string_view text) { return parse_number<std::int64_t>(text).value_or(-2); };
  const std::int64_t soft = read(soft_text), hard = colon == std::string::npos ? soft : read(typed.substr(colon + 1));
  if (soft < -1 || hard < -1) return bad_ulimit(typed, "a limit must be a number, or -1 for unlimited");
  if (hard != -1 && (soft == -1 || soft > hard))
    return bad_ulimit(typed, "ulimit soft limit must be less than or equal to hard limit");
  Ulimit limit;
  limit.set_name(name);
  limit.set_soft(soft);
  limit.set_hard(hard);
  return limit;
}

Result<DnsConfig> default_dns(const DaemonConfig& config) {
  DnsConfig dns;
  for (const std::string& server : config.dns) {
    if (!IpPrefix::parse_address(server)) return Refusal{Errc::invalid, server + " is not an ip address"};
    dns.add_nameservers(server);
  }
  for (const std::string& domain : config.dns_search) dns.add_search(domain);
  for (const std::string& option : config.dns_options) dns.add_options(option);
  return dns;
}

}  // namespace

Result<ContainerDefaults> container_defaults(const DaemonConfig& config) {
  ContainerDefaults defaults;
  defaults.log = default_log(config);
  for (const std::string& typed : config.ulimits) {
    auto limit = parse_ulimit(typed);
    if (!limit) return limit.refusal();
    defaults.ulimits.push_back(std::move(*limit));
  }
  auto dns = default_dns(config);
  if (!dns) return dns.refusal();
  defaults.dns = std::move(*dns);
  const auto shm = parse_size(config.shm_size);
  if (!shm) return Refusal{shm.refusal().code, "--default-shm-size: " + shm.refusal().text};
  if (*shm > 0) defaults.shm_bytes = *shm;
  const auto kept_bytes = parse_size(config.output_keep_size);
  if (!kept_bytes) return invalid("--output-keep-size: " + kept_bytes.refusal().text);
  if (*kept_bytes != 0 && *kept_bytes < kKeptOutputBytesMin)
    return invalid("--output-keep-size: give 0, or 64KiB or more");
  const auto kept_ns = parse_duration(config.output_keep_age);
  if (!kept_ns) return invalid("--output-keep-age: " + kept_ns.refusal().text);
  defaults.kept_output_bytes = *kept_bytes;
  defaults.kept_output_ns = *kept_ns;
  defaults.init = config.init;
  defaults.no_new_privileges = config.no_new_privileges;
  const std::string &namespaces = config.cgroup_namespaces, &gateway = config.host_gateway;
  if (!namespaces.empty() && namespaces != "private" && namespaces != "host")
    return Refusal{Errc::invalid, "invalid default cgroup namespace (" + namespaces + "). Use \"host\" or \"private\""};
  if (!gateway.empty() && !IpPrefix::parse_address(gateway))
    return Refusal{Errc::invalid, "--host-gateway-ip " + gateway + ": it is not an IP address"};
  if (!namespaces.empty()) defaults.private_cgroups = namespaces == "private";
  return defaults;
}

}  // namespace skein
