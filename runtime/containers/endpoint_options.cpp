#include "runtime/containers/endpoint_options.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <vector>

#include "events/base/text.h"

namespace skein {
namespace {

constexpr const char* kInterfaceName = "com.docker.network.endpoint.ifname";
constexpr const char* kInterfaceSysctls = "com.docker.network.endpoint.sysctls";
constexpr std::size_t kNameMax = 15;  // IFNAMSIZ without the zero
constexpr std::size_t kSysctlParts = 5;

Refusal invalid_endpoint(const std::string& why) { return {Errc::invalid, "invalid endpoint settings:\n" + why}; }

std::string option_of(const nlohmann::json& endpoint, const char* key) {
  return endpoint.value("DriverOpts", nlohmann::json::object()).value(key, std::string{});
}

// "net.ipv4.conf.IFNAME.log_martians=1"; the docker client writes it in small letters.
Result<Label> sysctl_of(const std::string& text) {
  const std::size_t equals = text.find('=');
  std::vector<std::string> key = split_fields(text.substr(0, equals), '.');
  const bool is_known = equals != std::string::npos && key.size() == kSysctlParts && key[0] == "net" &&
                        (key[1] == "ipv4" || key[1] == "ipv6" || key[1] == "mpls") &&
                        (key[3] == "IFNAME" || key[3] == "ifname") && text.find('/') == std::string::npos;
  if (!is_known)
    return invalid_endpoint("unrecognised network interface sysctl '" + text +
                            "'; represent 'net.X.Y.ethN.Z=V' as 'net.X.Y.IFNAME.Z=V', 'X' must be 'ipv4', 'ipv6' or "
                            "'mpls'");
  Label out;
  out.set_key(fmt::format("net.{}.{}.IFNAME.{}", key[1], key[2], key[4]));
  out.set_value(text.substr(equals + 1));
  return out;
}

bool is_interface_name(const std::string& name) {
  const auto is_bad = [](unsigned char c) { return c <= ' ' || c == '/' || c == ':' || c > '~'; };
  return name.size() <= kNameMax && name != "lo" && name != "." && name != ".." &&
         std::none_of(name.begin(), name.end(), is_bad);
}

// In the kernel's spelling, with the prefix length that link-local addresses have.
Result<std::string> link_local_of(const std::string& text) {
  const int family = text.find(':') == std::string::npos ? AF_INET : AF_INET6;
  std::array<char, INET6_ADDRSTRLEN> spelled{};
  in6_addr address{};
  if (::inet_pton(family, text.c_str(), &address) != 1)
    return invalid_endpoint("invalid link-local IP address: " + text);
  ::inet_ntop(family, &address, spelled.data(), spelled.size());
  return spelled.data() + std::string{family == AF_INET ? "/16" : "/64"};
}

}  // namespace

nlohmann::json endpoint_options(const StandaloneSpec* spec, const std::string& network) {
  if (spec == nullptr || !spec->endpoints.contains(network)) return nlohmann::json::object();
  return spec->endpoints.at(network);
}

void set_endpoint_options(StandaloneSpec& spec, const std::string& network, const nlohmann::json& options) {
  spec.endpoints.erase(network);
  if (!options.empty()) spec.endpoints[network] = options;
}

Result<InterfaceSettings> interface_settings(const nlohmann::json& endpoint) {
  InterfaceSettings out;
  out.name = option_of(endpoint, kInterfaceName);
  if (!is_interface_name(out.name)) return invalid_endpoint("invalid interface name '" + out.name + "'");
  for (const std::string& text : split_fields(option_of(endpoint, kInterfaceSysctls), ',')) {
    const Result<Label> setting = sysctl_of(text);
    if (!setting) return setting.refusal();
    out.sysctls.push_back(*setting);
  }
  if (!out.sysctls.empty() && out.name.find('.') != std::string::npos)
    return invalid_endpoint("an interface with a dot in its name cannot have sysctls: " + out.name);
  for (const std::string text : endpoint.value("LinkLocalIPs", nlohmann::json::array())) {
    const Result<std::string> address = link_local_of(text);
    if (!address) return address.refusal();
    out.addresses.push_back(*address);
  }
  out.gateway_priority = endpoint.value("GwPriority", std::int64_t{0});
  return out;
}

Result<void> check_endpoint_options(const StandaloneSpec& spec) {
  std::set<std::string> names;
  for (const TaskNetwork& network : spec.common.networks()) {
    const std::string name = option_of(endpoint_options(&spec, network.network_id()), kInterfaceName);
    if (!name.empty() && !names.insert(name).second)
      return invalid_endpoint("two networks have the interface name '" + name + "'");
  }
  return {};
}

}  // namespace skein
