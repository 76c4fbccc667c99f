#include "actors/plan/network/tunnel_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <ranges>

#include "actors/plan/network/tunnel_paths.h"
#include "events/base/text_encoding.h"
#include "events/domain/network.h"
#include "events/domain/stamp.h"

namespace skein::plan {

void TunnelDirectory::follow(const Change& change) {
  if (const auto* node = std::get_if<NodePtr>(&change.state)) return follow_node(*node, change.removed);
  if (const auto* cluster = std::get_if<ClusterPtr>(&change.state)) {
    is_stale_ = is_stale_ || !cluster_ || !same(cluster_->spec(), (*cluster)->spec());
    cluster_ = *cluster;
  }
  if (const auto* network = std::get_if<NetworkPtr>(&change.state);
      network && network::is_encrypted((*network)->spec())) {
    change.removed ? void(encrypted_.erase(change.id)) : void(encrypted_.insert(change.id));
    is_stale_ = true;
  }
}

void TunnelDirectory::follow_node(const NodePtr& node, bool removed) {
  const auto [at, is_new] = nodes_.try_emplace(node->id(), Known{node});
  Known& known = at->second;
  const NodePtr before = std::exchange(known.node, node);
  if (removed) {
    give(known, {});
    nodes_.erase(at);
    is_stale_ = true;
    return;
  }
  if (is_new || !same(before->tunnel(), node->tunnel())) {
    give(known, node->tunnel());
    restless_.insert(node->id());
  }
  if (!known.is_up() || !node->has_tunnel()) known.report.reset();
  if (!is_new && before->status().addr() == node->status().addr() && same(before->description(), node->description()))
    return;
  is_stale_ = true;
  if (known.given.address().empty()) restless_.insert(node->id());
}

void TunnelDirectory::on_report(const std::string& node_id, const PathReport& report) {
  constexpr std::size_t kReportedTextMax = 300;
  const auto known = nodes_.find(node_id);
  if (known == nodes_.end()) return;
  const auto kept = std::make_shared<PathReport>();
  kept->set_peers(report.peers());
  kept->set_error(bounded_text(report.error(), kReportedTextMax));
  for (const TunnelPath& path : report.paths() | std::views::take(kPeersASecond)) {
    if (!nodes_.contains(path.node_id()) || !TunnelPath::State_IsValid(path.state())) continue;
    TunnelPath& checked = *kept->add_paths() = path;
    checked.DiscardUnknownFields();
    checked.set_endpoint(checked_endpoint(path.endpoint()));
    if (!nodes_.contains(path.relay_id())) checked.clear_relay_id();
  }
  known->second.report = kept;
}

void TunnelDirectory::give(Known& known, NodeTunnel tunnel) {
  if (const auto number = tunnel::number_in(known.given.address())) {
    numbers_.erase(*number);
    routers_.erase(routers_.find(known.given.router()));
  }
  known.given = std::move(tunnel);
  if (const auto number = tunnel::number_in(known.given.address())) {
    numbers_.insert(*number);
    routers_.insert(known.given.router());
    last_number_ = std::max(last_number_, *number);
  }
}

// A node keeps the MAC address of its bridges, and with it the connections that it has forwarded. Nodes behind one NAT
// have the same address, so they get others.
NodeTunnel TunnelDirectory::next_tunnel(const Node& node) {
  constexpr tunnel::Number kLast = std::numeric_limits<tunnel::Number>::max() - 1;
  NodeTunnel next;
  if (numbers_.size() >= kLast) return next;
  tunnel::Number number = last_number_;
  do {
    number = static_cast<tunnel::Number>(number % kLast + 1);
  } while (numbers_.contains(number));
  next.set_address(tunnel::address_of(number));
  const std::string own = node.status().addr().substr(0, node.status().addr().find(':'));
  const bool keeps = IpPrefix::parse_address(own) && !node.description().is_behind_nat() && !routers_.contains(own);
  next.set_router(keeps ? own : next.address());
  return next;
}

void TunnelDirectory::reconsider() {
  if (!cluster_ || !std::exchange(is_stale_, false)) return;
  const auto all = nodes_ | std::views::values | std::views::transform(&Known::node) | std::ranges::to<std::vector>();
  const auto has_key = [](const NodePtr& node) { return !node->description().tunnel_key().empty(); };
  const bool is_needed = tunnel::is_needed(cluster_->spec(), all, !encrypted_.empty());
  const bool gives = is_needed && (tunnel::is_decided(cluster_->spec()) || std::ranges::all_of(all, has_key));
  if (is_needed != is_needed_ || gives != gives_addresses_) restless_.insert_range(nodes_ | std::views::keys);
  is_needed_ = is_needed;
  gives_addresses_ = gives;
}

std::vector<std::pair<NodePtr, NodeTunnel>> TunnelDirectory::take_assignments() {
  reconsider();
  std::vector<std::pair<NodePtr, NodeTunnel>> assignments;
  std::vector<Known*> by_age;  // the lowest numbers relay
  for (const std::string& id : std::exchange(restless_, {}))
    if (const auto at = nodes_.find(id); at != nodes_.end()) by_age.push_back(&at->second);
  std::ranges::stable_sort(by_age, {}, [](const Known* one) { return one->node->created_at_ns(); });
  for (Known* const one : by_age) {
    Known& known = *one;
    const Node& node = *known.node;
    if (gives_addresses_ && known.given.address().empty() && !node.description().tunnel_key().empty())
      give(known, next_tunnel(node));
    if (!is_needed_ && !node.has_tunnel()) give(known, {});
    const NodeTunnel wanted = is_needed_ ? known.given : NodeTunnel{};
    if (!same(wanted, node.tunnel())) assignments.emplace_back(known.node, wanted);
  }
  return assignments;
}

bool TunnelDirectory::may_switch() const {
  if (!cluster_ || is_stale_ || tunnel::is_decided(cluster_->spec())) return false;
  const auto works = [this](const TunnelPath& path) {
    const auto other = nodes_.find(path.node_id());
    return path.state() >= TunnelPath::RELAYED || other == nodes_.end() || !other->second.is_up();
  };
  return !nodes_.empty() && std::ranges::all_of(nodes_ | std::views::values, [&](const Known& known) {
    if (known.node->description().log_level() < tunnel::kLevel) return false;
    if (!is_needed_) return true;
    if (!known.node->has_tunnel()) return false;
    return !known.is_up() || (known.report && known.report->peers() + 1 == nodes_.size() &&
                              std::ranges::all_of(known.report->paths(), works));
  });
}

const TunnelPath* TunnelDirectory::path_between(const Known& from, const std::string& to) const {
  if (!from.report) return nullptr;
  const auto path = std::ranges::find(from.report->paths(), to, &TunnelPath::node_id);
  return path == from.report->paths().end() ? nullptr : &*path;
}

PathStatus TunnelDirectory::status(bool only_problems) const {
  PathStatus status;
  if (!cluster_) return status;
  if (is_needed_) add_problems(status);
  if (only_problems) return status;
  const std::vector<std::string> trusted = tunnel::trusted_lans(cluster_->spec());
  if (!is_needed_) {
    status.set_note(nodes_.size() < 2 ? "A cluster of one node has no tunnel."
                                      : fmt::format("There is no tunnel: all nodes are in one network of the setting "
                                                    "network.trusted-lan ({}).",
                                                    fmt::join(trusted, ", ")));
    return status;
  }
  if (!tunnel::is_decided(cluster_->spec()))
    status.set_note("The cluster begins to use the tunnel when all nodes have it, and all paths work.");
  const tunnel::Lans lans{trusted};
  for (const auto& [id, known] : nodes_) {
    NodePaths& shown = *status.add_nodes();
    shown.set_node_id(id);
    shown.set_hostname(known.node->description().hostname());
    shown.set_is_down(known.node->status().state() == NodeStatus::DOWN);
    if (!known.report) continue;
    *shown.mutable_report() = *known.report;
    const tunnel::Lans::Bits own = lans.around(*known.node);
    for (TunnelPath& path : *shown.mutable_report()->mutable_paths())
      if (const auto other = nodes_.find(path.node_id()); other != nodes_.end())
        path.set_is_clear(own != 0 && (own & lans.around(*other->second.node)) != 0);
  }
  return status;
}

}  // namespace skein::plan
