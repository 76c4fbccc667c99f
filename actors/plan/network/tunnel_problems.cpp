// TunnelDirectory::add_problems(): what is wrong with the tunnel, and what to do about it.
#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <tuple>

#include "actors/plan/network/tunnel_directory.h"
#include "actors/plan/problem/object_problems.h"
#include "actors/ports/tunnel_port.h"
#include "events/domain/settings.h"

namespace skein::plan {
namespace {

// Before the cluster uses the tunnel, no traffic is lost.
Problem tunnel_problem(const Cluster& cluster, const char* code, const Node& node, const std::string& what,
                       const std::string& why) {
  const bool is_in_use = tunnel::is_decided(cluster.spec());
  Problem problem = new_problem(code, {"node", node.id(), node.description().hostname()},
                                is_in_use ? what : "traffic between nodes is not encrypted yet, because " + what, why);
  if (is_in_use) problem.set_severity(Problem::CRITICAL);
  return problem;
}

std::string ports_to_open(const Node& node) {
  const std::string inside = "let the firewalls of the nodes accept all from the interfaces skw*";
  if (node.description().is_behind_nat())
    return fmt::format("it needs a relay: open the UDP ports {} and {} of the managers, let it send there, and {}",
                       kDirectPort, kRelayPort, inside);
  return fmt::format("open the UDP ports {} and {} of {} and of the managers, and {}", kDirectPort, kRelayPort,
                     node.status().addr(), inside);
}

// It is not refused, because its router may forward the managers' port.
Problem waiting_promotion(const Node& node) {
  return new_problem("node-promotion", {"node", node.id(), node.description().hostname()},
                     "it is behind NAT, and becomes a manager only when the managers reach it",
                     "forward the managers' ports to it, or type \"docker node demote\"");
}

}  // namespace

void TunnelDirectory::add_problems(PathStatus& status) const {
  for (const auto& [id, known] : nodes_) {
    if (const std::string why = tunnel::why_unable(*known.node); !why.empty())
      *status.add_problems() = tunnel_problem(*cluster_, "node-tunnel", *known.node, "it cannot have the tunnel", why);
    else if (known.report && !known.report->error().empty())
      *status.add_problems() =
          tunnel_problem(*cluster_, "node-tunnel", *known.node, "it cannot set up the tunnel", known.report->error());
    if (const Node& node = *known.node;
        node.description().is_behind_nat() && node.spec().role() == MANAGER && node.role() != MANAGER)
      *status.add_problems() = waiting_promotion(node);
  }
  add_dead_paths(status);
  add_small_mtu(status);
}

// Both ends must say so: a node whose daemon is stopped answers no probe. Of the two, the one with more dead paths is
// named, so that one closed port is one problem.
void TunnelDirectory::add_dead_paths(PathStatus& status) const {
  constexpr std::size_t kNamesShown = 3;
  std::map<const Known*, std::vector<const Known*>> dead;  // for look-up only
  for (const auto& [id, known] : nodes_) {
    if (!known.report) continue;
    for (const TunnelPath& path : known.report->paths()) {
      const auto other = path.state() == TunnelPath::DEAD ? nodes_.find(path.node_id()) : nodes_.end();
      const TunnelPath* back = other == nodes_.end() ? nullptr : path_between(other->second, id);
      if (back != nullptr && back->state() == TunnelPath::DEAD) dead[&known].push_back(&other->second);
    }
  }
  const auto blame = [&dead](const Known* one) {
    return std::tuple{dead[one].size(), one->node->role() == MANAGER, one->node->id()};
  };
  for (const auto& [id, known] : nodes_) {
    std::vector<std::string> names;
    for (const Known* other : dead[&known])
      if (blame(other) < blame(&known)) names.push_back(other->node->description().hostname());
    if (names.empty()) continue;
    std::ranges::sort(names);
    const std::string more = names.size() > kNamesShown ? fmt::format(" and {} more", names.size() - kNamesShown) : "";
    names.resize(std::min(names.size(), kNamesShown));
    *status.add_problems() =
        tunnel_problem(*cluster_, "node-path", *known.node,
                       fmt::format("it has no path to {}{}", fmt::join(names, ", "), more), ports_to_open(*known.node));
  }
}

void TunnelDirectory::add_small_mtu(PathStatus& status) const {
  const std::uint32_t assumed = tunnel::link_mtu(cluster_->spec());
  std::uint32_t least = assumed;
  const Node *from = nullptr, *to = nullptr;
  for (const auto& [id, known] : nodes_) {
    if (!known.report) continue;
    for (const TunnelPath& path : known.report->paths()) {
      if (path.link_mtu() == 0 || path.link_mtu() >= least || !nodes_.contains(path.node_id())) continue;
      least = path.link_mtu();
      from = known.node.get();
      to = nodes_.at(path.node_id()).node.get();
    }
  }
  if (from == nullptr) return;
  Problem& problem = *status.add_problems() =
      new_problem("path-mtu", {"cluster", cluster_->id(), "cluster"},
                  fmt::format("the path from {} to {} carries packets of {} bytes, not {}; large ones are slow or lost",
                              from->description().hostname(), to->description().hostname(), least, assumed),
                  fmt::format("type \"skein setting set {} {}\"", settings::kNetworkMtu, least));
  problem.set_has_plain_why(true);
}

}  // namespace skein::plan
