#include "tools/skein/flags/port_spec.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "events/base/text.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

constexpr std::uint32_t kPortNumberMax = 65535;

struct Range {
  std::uint32_t first = 0, last = 0;
  std::uint32_t size() const { return last - first + 1; }
};

// "80" or "80-82"
Result<Range> parse_range(std::string_view text, const char* which) {
  const std::size_t dash = text.find('-');
  const auto first = parse_number<std::uint16_t>(text.substr(0, dash));
  const auto last = dash == text.npos ? first : parse_number<std::uint16_t>(text.substr(dash + 1));
  if (!first || last < first) return invalid(fmt::format("invalid {}: {}", which, text));
  return Range{*first, *last};
}

Result<std::string> parse_address(std::string text) {
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  in6_addr address{};
  if (text.empty() || ::inet_pton(AF_INET, text.c_str(), &address) == 1 ||
      ::inet_pton(AF_INET6, text.c_str(), &address) == 1)
    return text;
  return invalid("invalid IP address: " + text);
}

// The parts before, between and after the last two colons.
struct Parts {
  std::string address, published, target;
};
Parts split(const std::string& text) {
  const std::size_t last = text.rfind(':');
  if (last == std::string::npos) return {"", "", text};
  const std::size_t before = last == 0 ? std::string::npos : text.rfind(':', last - 1);
  if (before == std::string::npos) return {"", text.substr(0, last), text.substr(last + 1)};
  return {text.substr(0, before), text.substr(before + 1, last - before - 1), text.substr(last + 1)};
}

}  // namespace

Result<PortConfig::Protocol> parse_protocol(const std::string& text) {
  const std::string word = lower(text);
  if (word == "tcp") return PortConfig::TCP;
  if (word == "udp") return PortConfig::UDP;
  if (word == "sctp") return PortConfig::SCTP;
  return invalid("invalid proto: " + text);
}

Result<std::vector<PortSpec>> parse_port_spec(const std::string& text) {
  const Parts parts = split(text);
  const std::size_t slash = std::min(parts.target.find('/'), parts.target.size());
  const std::string protocol_name = slash + 1 < parts.target.size() ? parts.target.substr(slash + 1) : "tcp";
  const auto address = parse_address(parts.address);
  if (!address) return address.refusal();
  if (slash == 0) return invalid("no port specified: " + text + "<empty>");
  const auto target = parse_range(std::string_view{parts.target}.substr(0, slash), "containerPort");
  if (!target) return target.refusal();
  const auto published = parts.published.empty() ? Range{} : parse_range(parts.published, "hostPort");
  if (!published) return published.refusal();
  if (!parts.published.empty() && published->size() != target->size() && target->size() != 1)
    return invalid(fmt::format("invalid ranges specified for container and host Ports: {} and {}",
                               parts.target.substr(0, slash), parts.published));
  const auto protocol = parse_protocol(protocol_name);
  if (!protocol) return protocol.refusal();
  std::vector<PortSpec> out;
  for (std::uint32_t i = 0; i < target->size(); ++i) {
    const std::uint32_t first = parts.published.empty() ? 0 : published->first + i;
    out.push_back({*address, *protocol, target->first + i, first, target->size() == 1 ? published->last : first});
  }
  return out;
}

std::vector<PortConfig> published_ports(const std::vector<PortSpec>& specs) {
  std::vector<PortConfig> out;
  for (const PortSpec& spec : specs)
    for (std::uint32_t published = spec.published; published <= spec.published_last; ++published) {
      PortConfig& port = out.emplace_back();
      port.set_protocol(spec.protocol);
      port.set_target_port(spec.target);
      port.set_published_port(published);
    }
  return out;
}

}  // namespace skein::cli
