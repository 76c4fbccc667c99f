#include "actors/plan/node/liveness_watch.h"

#include <algorithm>
#include <iterator>

namespace skein::plan {
namespace {

// Places on the ring that one node watches at most. When a term begins, few nodes have a session.
constexpr std::size_t kRingReach = 8;

bool in_ring(const WatchedNode& node) { return node.watches && !node.down; }

}  // namespace

std::string watch_address(const Node& node) {
  if (!node.manager().addr().empty()) return node.manager().addr();
  const std::string& addr = node.status().addr();
  if (addr.empty() || node.description().is_behind_nat()) return {};  // its router says nothing about it
  const auto colons = std::ranges::count(addr, ':');
  const std::string host = colons == 1 ? addr.substr(0, addr.find(':')) : addr;
  return (colons > 1 && addr.front() != '[' ? "[" + host + "]" : host) + ":2377";
}

// ---- the ring ------------------------------------------------------------------------------------------------------

bool LivenessWatch::can_watch(const std::string& id) const {
  const auto node = nodes_.find(id);
  return node != nodes_.end() && node->second.watches && node->second.attends && !suspects_.contains(id);
}

// Walks round the ring once at most.
std::set<std::string> LivenessWatch::watchers_after(const std::string& id, std::size_t count) const {
  std::set<std::string> found;
  auto at = ring_.upper_bound(id);
  for (std::size_t left = ring_.size(); left > 0 && found.size() < count; --left, ++at) {
    if (at == ring_.end()) at = ring_.begin();
    if (*at != id && can_watch(*at)) found.insert(*at);
  }
  return found;
}

// The nodes before `id` on the ring, back to the kWatchers-th one that can watch, too.
std::vector<std::string> LivenessWatch::watched_by(const std::string& id) const {
  std::vector<std::string> found;
  if (!can_watch(id)) return found;
  std::size_t others = 0;
  auto at = ring_.lower_bound(id);
  for (std::size_t left = ring_.size(); left > 1 && others < kWatchers && found.size() < kRingReach; --left) {
    if (at == ring_.begin()) at = ring_.end();
    --at;
    if (*at == id || nodes_.at(*at).addr.empty()) continue;
    found.push_back(*at);
    if (can_watch(*at)) ++others;
  }
  return found;
}

void LivenessWatch::ring_changed(const std::string& around) {
  to_tell_.insert(around);
  std::size_t watchers = 0;
  auto at = ring_.upper_bound(around);
  for (std::size_t left = std::min(ring_.size(), kRingReach); left > 0 && watchers <= kWatchers; --left, ++at) {
    if (at == ring_.end()) at = ring_.begin();
    if (!can_watch(*at)) continue;
    to_tell_.insert(*at);
    ++watchers;
  }
  scale();
}

// All nodes get a new period only when the ring has doubled, or shrunk to a quarter.
void LivenessWatch::scale() {
  const auto size = static_cast<std::int64_t>(ring_.size());
  if (size <= scale_ && (size * 4 > scale_ || scale_ == 1)) return;
  const std::int64_t before_ns = leader_period_ns();
  for (scale_ = 1; scale_ < size;) scale_ *= 2;
  if (before_ns != leader_period_ns()) to_tell_.insert(ring_.begin(), ring_.end());
}

std::int64_t LivenessWatch::leader_period_ns() const { return std::max(kPeriod_ns, scale_ * kLeaderPeriodPerNode_ns); }

// ---- events --------------------------------------------------------------------------------------------------------

void LivenessWatch::set_node(const std::string& id, const WatchedNode& now) {
  const auto [known, is_new] = nodes_.try_emplace(id, WatchedNode{{}, true, false, false});
  const WatchedNode before = std::exchange(known->second, now);
  if (before == now) return;
  up_ += (now.down ? 0U : 1U);
  up_ -= (before.down ? 0U : 1U);
  const bool returns = now.attends && !before.attends;
  if (now.down || returns) end_suspicion(id);
  if (!now.attends)
    for (auto& [other, suspect] : suspects_) suspect.lost(id);
  if (in_ring(before) == in_ring(now) && before.attends == now.attends && before.addr == now.addr) return;
  in_ring(now) ? void(ring_.insert(id)) : void(ring_.erase(id));
  ring_changed(id);
}

void LivenessWatch::node_gone(const std::string& id) {
  if (!nodes_.contains(id)) return;
  set_node(id, {{}, true, false, false});
  nodes_.erase(id);
  answered_.erase(id);
}

void LivenessWatch::found(const std::string& watcher, const wire::NodesSeen& seen, std::int64_t now_ns) {
  if (const auto own = suspects_.find(watcher); own != suspects_.end()) own->second.spoke(now_ns);
  for (const wire::NodeSeen& one : seen.nodes()) {
    const auto node = nodes_.find(one.node_id());
    const bool unasked = one.node_id() == self_ || one.node_id() == watcher;
    if (node == nodes_.end() || node->second.down || unasked) continue;
    one.answers() ? found_well(watcher, one.node_id(), now_ns) : found_silent(watcher, one, now_ns);
  }
}

void LivenessWatch::found_well(const std::string& watcher, const std::string& id, std::int64_t now_ns) {
  answered_.insert(id);
  if (const auto suspect = suspects_.find(id); suspect != suspects_.end()) suspect->second.found_well(watcher, now_ns);
}

// When a leader's machine fails, every node reports it to the next leader. Only the first few become its witnesses.
void LivenessWatch::found_silent(const std::string& watcher, const wire::NodeSeen& seen, std::int64_t now_ns) {
  const std::int64_t since_ns = now_ns - std::clamp<std::int64_t>(seen.silent_ns(), 0, Suspect::kGoneAfter_ns);
  if (seen.answered_before()) answered_.insert(seen.node_id());  // it may have been in an earlier term
  if (!answered_.contains(seen.node_id())) return;               // perhaps a firewall drops the probes
  const auto [known, is_new] = suspects_.try_emplace(seen.node_id(), since_ns, now_ns);
  Suspect& suspect = known->second;
  if (is_new) ring_changed(seen.node_id());  // its watching is left to other nodes
  std::set<std::string>& watched = witness_of_[watcher];
  if (!watched.contains(seen.node_id()) && suspect.silent_to().size() > kWitnesses) return;
  watched.insert(seen.node_id());
  suspect.found_silent(watcher, since_ns, now_ns);
}

// ---- suspects ------------------------------------------------------------------------------------------------------

// The same for all suspects, which count as up. With only one other node, the leader's node is the only witness.
Jury LivenessWatch::jury() const {
  const auto silent = static_cast<std::size_t>(
      std::ranges::count_if(suspects_, [](const auto& one) { return one.second.state() == Suspect::State::silent; }));
  const std::size_t others = std::max<std::size_t>(up_, 2) - 1;
  return {std::min<std::size_t>(others, 2), std::clamp<std::size_t>(others, 2, 3), 2 * silent > up_};
}

// Nodes that already find it silent are not asked to probe it again, unless at most two nodes are up.
void LivenessWatch::begin_round(const std::string& id, Suspect& suspect, std::int64_t now_ns) {
  std::set<std::string> asked = watchers_after(id, kWitnesses * (suspect.rounds() + 1));
  if (can_watch(self_)) asked.insert(self_);
  if (up_ > 2) std::erase_if(asked, [&](const std::string& one) { return suspect.silent_to().contains(one); });
  for (const std::string& witness : asked) {
    witness_of_[witness].insert(id);
    ask_[witness].insert(id);
    to_tell_.insert(witness);
  }
  ask_itself_.insert(id);
  to_tell_.insert(id);
  suspect.begin_round(std::move(asked), now_ns);
}

void LivenessWatch::end_suspicion(const std::string& id) {
  if (suspects_.erase(id) == 0) return;
  for (auto whom = witness_of_.begin(); whom != witness_of_.end();) {
    if (whom->second.erase(id) > 0) to_tell_.insert(whom->first);
    whom = whom->second.empty() ? witness_of_.erase(whom) : std::next(whom);
  }
  ring_changed(id);
}

void LivenessWatch::look(std::int64_t now_ns) {
  std::vector<std::string> over;
  const Jury all = jury();
  for (auto& [id, suspect] : suspects_) {
    if (suspect.wants_round(now_ns)) begin_round(id, suspect, now_ns);
    if (const auto state = suspect.look(now_ns, all)) verdicts_.push_back({id, *state, suspect.silent_to().size()});
    if (suspect.over()) over.push_back(id);
  }
  for (const std::string& id : over) end_suspicion(id);
}

std::int64_t LivenessWatch::look_at_ns() const {
  std::int64_t next = 0;
  for (const auto& [id, suspect] : suspects_) {
    const std::int64_t at = suspect.look_at_ns();
    if (at != 0 && (next == 0 || at < next)) next = at;
  }
  return next;
}

// ---- orders --------------------------------------------------------------------------------------------------------

std::vector<LivenessWatch::Order> LivenessWatch::take_orders() {
  std::vector<Order> orders;
  for (const std::string& id : std::exchange(to_tell_, {})) {
    const auto node = nodes_.find(id);
    if (node == nodes_.end() || !node->second.attends || !node->second.watches) continue;
    Order& order = orders.emplace_back();
    order.node_id = id;
    std::set<std::string> all = witness_of_.contains(id) ? witness_of_.at(id) : std::set<std::string>{};
    for (std::string& watched : watched_by(id)) all.insert(std::move(watched));
    const std::set<std::string> anew = ask_.contains(id) ? ask_.at(id) : std::set<std::string>{};
    for (const std::string& watched : all) {
      wire::WatchedNode& one = *order.watch.add_nodes();
      one.set_node_id(watched);
      one.set_addr(nodes_.at(watched).addr);
      one.set_period_ns(anew.contains(watched) ? 0 : kPeriod_ns);
    }
    order.watch.set_leader_period_ns(leader_period_ns());
    order.watch.set_answer_now(ask_itself_.contains(id));
  }
  ask_.clear();
  ask_itself_.clear();
  return orders;
}

}  // namespace skein::plan
