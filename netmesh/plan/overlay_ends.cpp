#include "netmesh/plan/overlay_ends.h"

#include <fmt/format.h>

#include <algorithm>

#include "actors/ports/tunnel_port.h"
#include "events/domain/tunnel.h"
#include "netmesh/plan/network_index.h"

namespace skein::mesh {
namespace {

constexpr Ipv4 kNoEnd{tunnel_address(0, 0)};  // no node has it, so such packets are dropped

Ipv4 inner_address(const MeshNode& node) { return node.has_tunnel() ? address_in(node.tunnel().address()) : Ipv4{}; }

}  // namespace

bool OverlayEnds::is_inside(Ipv4 router) const {
  const auto end = plain.find(router);
  return end != plain.end() && end->second == encrypted.at(router);
}

OverlayEnds overlay_ends(const SwarmNetworks& state, const std::string& node_id, std::vector<std::string>& problems) {
  const MeshTrust& trust = state.trust();
  const auto found = std::ranges::find(state.nodes(), node_id, &MeshNode::id);
  const MeshNode& own = found == state.nodes().end() ? MeshNode::default_instance() : *found;
  OverlayEnds ends;
  ends.address = address_in(own.addr());
  ends.tunnel_address = inner_address(own);
  ends.is_decided = trust.is_decided();
  ends.link_mtu = trust.link_mtu() == 0 ? tunnel::kDefaultLinkMtu : trust.link_mtu();
  const tunnel::Lans lans{{trust.lans().begin(), trust.lans().end()}};
  const tunnel::Lans former{{trust.former_lans().begin(), trust.former_lans().end()}};
  const tunnel::Lans::Bits own_lans = lans.around(own.addr(), own.is_behind_nat());
  const tunnel::Lans::Bits own_former = former.around(own.addr(), own.is_behind_nat());
  tunnel::Lans::Bits shared = own_lans;
  for (const MeshNode& node : state.nodes()) {
    const Ipv4 outer = address_in(node.addr()), inner = ends.is_decided ? inner_address(node) : Ipv4{};
    const Ipv4 router = inner.none() ? outer : address_in(node.tunnel().router());
    const tunnel::Lans::Bits its_lans = lans.around(node.addr(), node.is_behind_nat());
    shared &= its_lans;
    if (router.none()) {
      problems.push_back(fmt::format("node {}: \"{}\" is not an IPv4 address", node.id(), node.addr()));
      continue;
    }
    const bool is_clear = (own_lans & its_lans) != 0, is_inside = !inner.none() && !ends.tunnel_address.none();
    const bool is_other = ends.is_decided && &node != &own;
    if (is_other && (is_clear || (own_former & former.around(node.addr(), node.is_behind_nat())) != 0))
      ends.trusted.insert(outer);
    if (is_other && !is_clear && !is_inside) continue;
    ends.routers.emplace_hint(ends.routers.end(), node.id(), router);
    if (!is_other) continue;
    ends.plain[router] = is_clear ? outer : inner;
    ends.encrypted[router] = is_inside ? inner : kNoEnd;
    ends.sends_plain_inside = ends.sends_plain_inside || !is_clear;
  }
  ends.is_one_lan = !ends.is_decided || shared != 0;
  return ends;
}

}  // namespace skein::mesh
