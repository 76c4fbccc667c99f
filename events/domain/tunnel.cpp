#include "events/domain/tunnel.h"

#include <algorithm>
#include <utility>

#include "events/base/text.h"
#include "events/domain/settings.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/stamp.h"

namespace skein::tunnel {
namespace {

const IpPrefix& address_pool() {
  static const IpPrefix kPool = IpPrefix::parse("245.0.0.0/16").value_or(IpPrefix{});
  return kPool;
}

}  // namespace

std::string address_of(Number number) { return address_pool().address(number).address_text(); }

std::optional<Number> number_in(std::string_view address) {
  const std::optional<IpPrefix> parsed = IpPrefix::parse_address(address);
  const std::optional<std::uint64_t> offset = parsed ? address_pool().offset_of(*parsed) : std::nullopt;
  if (!offset || *offset == 0) return std::nullopt;
  return static_cast<Number>(*offset);
}

std::vector<std::string> trusted_lans(const ClusterSpec& spec) {
  Result<std::vector<std::string>> lans = route::parse_addresses(settings::value_of(spec, settings::kTrustedLan));
  return lans ? *std::move(lans) : std::vector<std::string>{};
}

bool is_decided(const ClusterSpec& spec) { return settings::is_set(spec, settings::kTrustedLan); }

std::uint32_t link_mtu(const ClusterSpec& spec) {
  return parse_number<std::uint32_t>(settings::value_of(spec, settings::kNetworkMtu)).value_or(kDefaultLinkMtu);
}

Lans::Lans(const std::vector<std::string>& cidrs) {
  constexpr std::size_t kLansMax = 128;
  for (const std::string& cidr : cidrs)
    if (const auto prefix = cidr.contains('/') ? IpPrefix::parse(cidr) : IpPrefix::parse_address(cidr);
        prefix && prefix->is_v4() && prefixes_.size() < kLansMax)
      prefixes_.push_back(*prefix);
}

Lans::Bits Lans::around(const std::string& address, bool is_behind_nat) const {
  if (prefixes_.empty() || is_behind_nat) return 0;
  const std::optional<IpPrefix> parsed =
      IpPrefix::parse_address(std::string_view{address}.substr(0, address.find(':')));
  Bits bits = 0;
  for (const IpPrefix& prefix : prefixes_) bits = bits << 1U | (parsed && prefix.contains(*parsed) ? 1U : 0U);
  return bits;
}

bool is_needed(const ClusterSpec& spec, Nodes nodes, bool has_encrypted_network) {
  if (nodes.size() < 2) return false;
  if (has_encrypted_network || !is_decided(spec)) return true;
  const Lans lans{trusted_lans(spec)};
  Lans::Bits shared = ~Lans::Bits{0};
  return std::ranges::any_of(nodes, [&](const auto& node) { return (shared &= lans.around(*node)) == 0; });
}

std::string why_unable(const Node& node) {
  const NodeDescription& description = node.description();
  if (description.lacks_wireguard())
    return "install the package wireguard-tools on " + description.hostname() +
           ", and wireguard-go if its kernel has no WireGuard";
  if (description.log_level() < kLevel) return "upgrade skein on " + description.hostname();
  return {};
}

Result<void> check_able(const ClusterSpec& spec, Nodes nodes, bool has_encrypted_network) {
  if (!is_decided(spec) || !is_needed(spec, nodes, has_encrypted_network)) return {};
  for (const auto& node : nodes)
    if (const std::string why = why_unable(*node); !why.empty())
      return Refusal{Errc::failed_precondition, "traffic between nodes is encrypted by WireGuard; " + why};
  return {};
}

const std::string& host_of(const ClusterSpec& spec, const Node& node) {
  const bool is_inside = node.has_tunnel() && is_decided(spec) && !node.description().has_listen_address();
  return is_inside ? node.tunnel().address() : node.status().addr();
}

Decision assign(const Node& state, const NodeTunnel& tunnel) {
  Decision decision;
  if (state.revision() == 0 || same(state.tunnel(), tunnel)) return decision;
  NodeTunnelSet& set = *decision.events.emplace_back(event_for(state.id())).mutable_node_tunnel_set();
  if (!tunnel.address().empty()) *set.mutable_tunnel() = tunnel;
  return decision;
}

}  // namespace skein::tunnel
