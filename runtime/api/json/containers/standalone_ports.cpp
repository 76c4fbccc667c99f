#include "runtime/api/json/containers/standalone_ports.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>
#include <utility>

#include "events/domain/ip_prefix.h"
#include "runtime/containers/standalone_containers.h"

namespace skein {
namespace {

std::optional<std::uint16_t> port_number(const std::string& text) {
  std::uint16_t value = 0;
  const char* const end = text.data() + text.size();
  const auto [at, error] = std::from_chars(text.data(), end, value);
  return error == std::errc{} && at == end ? std::optional{value} : std::nullopt;
}

// "8080"; "8000-8010": the first free one, which is chosen when the container begins; "": any.
bool read_outside(const std::string& typed, PortConfig& port) {
  const std::size_t dash = typed.find('-');
  const auto first = typed.empty() ? std::optional<std::uint16_t>{0} : port_number(typed.substr(0, dash));
  if (!first) return false;
  if (dash == std::string::npos) {
    port.set_published_port(*first);
    return true;
  }
  const auto last = port_number(typed.substr(dash + 1));
  port.set_name(typed);
  return last && *first > 0 && *first <= *last;
}

// "80/tcp", "53/udp", "80"
std::optional<PortConfig> inner_port(const std::string& typed) {
  const std::size_t slash = std::min(typed.find('/'), typed.size());
  const std::string protocol = typed.substr(std::min(slash + 1, typed.size()));
  const auto number = port_number(typed.substr(0, slash));
  if (!number) return std::nullopt;
  PortConfig port;
  port.set_publish_mode(PortConfig::HOST);
  port.set_target_port(*number);
  port.set_protocol(protocol == "udp" ? PortConfig::UDP : protocol == "sctp" ? PortConfig::SCTP : PortConfig::TCP);
  return port;
}

// The address in its shortest form; an IPv4 address in IPv6 notation becomes IPv4. Empty: all addresses of the node.
Result<std::string> node_address(const std::string& typed, PortConfig::Protocol protocol) {
  constexpr std::string_view kMapped = "::ffff:";
  if (typed.empty()) return typed;
  const auto parsed = IpPrefix::parse_address(typed);
  if (!parsed) return invalid("invalid HostIp \"" + typed + "\": not an IP address");
  const std::string address = parsed->address_text();
  if (parsed->is_v4()) return address;
  if (address.starts_with(kMapped) && address.find('.') != std::string::npos) return address.substr(kMapped.size());
  if (protocol == PortConfig::SCTP)
    return invalid("invalid HostIp \"" + typed + "\": SCTP ports can be published only on IPv4");
  if (IpPrefix::parse("fe80::/10")->contains(*parsed))
    return invalid("invalid HostIp \"" + typed + "\": link-local addresses cannot be used; choose another address");
  return address;
}

}  // namespace

void read_port_bindings(const JsonReader& host, Endpoint& into) {
  const JsonReader bindings = host.object("PortBindings");
  for (const std::string& inside : host.keys("PortBindings"))
    for (const JsonReader& each : bindings.objects(inside.c_str())) {
      const std::string address = each.text("HostIp"), outside = each.text("HostPort");
      auto port = inner_port(inside);
      if (!port || !read_outside(outside, *port))
        return host.complain("invalid port specification: \"" + (port ? outside : inside) + "\"");
      const Result<std::string> on = node_address(address, port->protocol());
      if (!on) return host.complain(on.refusal().text);
      port->set_host_ip(*on);
      *into.add_ports() = *port;
    }
}

void expose_ports(const std::vector<std::string>& ports, StandaloneWanted& into) {
  Endpoint& endpoint = *into.spec.common.mutable_endpoint();
  std::set<std::pair<std::uint32_t, int>> published;
  for (const PortConfig& port : endpoint.ports()) published.emplace(port.target_port(), port.protocol());
  for (const std::string& typed : ports) {
    into.spec.options["ExposedPorts"][typed] = nlohmann::json::object();
    const auto port = inner_port(typed);
    if (into.publish_all && port && published.emplace(port->target_port(), port->protocol()).second)
      *endpoint.add_ports() = *port;
  }
}

void settle_ports(StandaloneWanted& wanted) {
  Endpoint& endpoint = *wanted.spec.common.mutable_endpoint();
  if (is_on(wanted.spec.common, kHostNetwork) && !endpoint.ports().empty()) {
    endpoint.clear_ports();
    wanted.warnings.emplace_back("Published ports are discarded when using host network mode");
  }
  *endpoint.mutable_spec()->mutable_ports() = endpoint.ports();
}

}  // namespace skein
