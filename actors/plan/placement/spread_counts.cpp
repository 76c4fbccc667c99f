#include "actors/plan/placement/spread_counts.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "actors/plan/placement/constraint.h"
#include "events/domain/spec/service_spec.h"

namespace skein::plan {

SpreadCounts::SpreadCounts(const Placement& placement) : branches_(1) {
  for (const std::string& descriptor : placement.spread())
    if (levels_.size() < std::size_t{service::kSpreadLevelsMax} &&
        label_named(Node::default_instance(), descriptor) != nullptr)
      levels_.push_back(descriptor);
}

// Its size, the slot that it would give up, and its index. REQUIRES that it has slots.
std::tuple<std::size_t, std::uint64_t, std::size_t> SpreadCounts::rank_of(std::size_t branch) const {
  const Branch& it = branches_[branch];
  return {it.size, it.slots.empty() ? std::get<1>(*it.order.rbegin()) : it.slots.back(), branch};
}

void SpreadCounts::add(const std::string& node_id, NodeSlots node) { add(0, 0, node_id, node); }

void SpreadCounts::add(std::size_t branch, std::size_t level, const std::string& node_id, NodeSlots& node) {
  branches_[branch].size += node.slots.size();
  branches_[branch].takes_tasks |= node.takes_tasks;
  if (level > levels_.size()) {
    branches_[branch].node_id = node_id;
    branches_[branch].slots = std::move(node.slots);
    return;
  }
  const Node& labelled = node.node != nullptr ? *node.node : Node::default_instance();
  const std::string& name = level < levels_.size() ? *label_named(labelled, levels_[level]) : node_id;
  const std::size_t child = branches_[branch].children.try_emplace(name, branches_.size()).first->second;
  if (child == branches_.size()) branches_.emplace_back();
  if (branches_[child].size > 0) branches_[branch].order.erase(rank_of(child));
  add(child, level + 1, node_id, node);
  if (branches_[child].size > 0) branches_[branch].order.insert(rank_of(child));
}

std::uint64_t SpreadCounts::take_from_fullest(std::size_t branch) {
  Branch& it = branches_[branch];
  --it.size;
  if (!it.slots.empty()) {
    const std::uint64_t slot = it.slots.back();
    it.slots.pop_back();
    return slot;
  }
  const std::size_t child = std::get<2>(it.order.extract(std::prev(it.order.end())).value());
  const std::uint64_t slot = take_from_fullest(child);
  if (branches_[child].size > 0) it.order.insert(rank_of(child));
  return slot;
}

std::set<std::string> SpreadCounts::crowded_nodes() const {
  std::set<std::string> nodes;
  add_crowded(0, false, nodes);
  return nodes;
}

// Higher levels are evened out first.
void SpreadCounts::add_crowded(std::size_t branch, bool is_crowded, std::set<std::string>& into) const {
  const Branch& it = branches_[branch];
  if (it.children.empty() && is_crowded && it.size > 0) into.insert(it.node_id);
  std::size_t fewest = std::numeric_limits<std::size_t>::max(), most = 0;
  for (const auto& [name, child] : it.children) {
    if (!branches_[child].takes_tasks) continue;
    fewest = std::min(fewest, branches_[child].size);
    most = std::max(most, branches_[child].size);
  }
  const bool gives = is_crowded || (most > fewest && most - fewest >= 2);
  for (const auto& [name, child] : it.children)
    if (branches_[child].takes_tasks && (!gives || branches_[child].size == most)) add_crowded(child, gives, into);
}

}  // namespace skein::plan
