#include "actors/plan/placement/place.h"

#include <xxhash.h>

#include <algorithm>
#include <map>
#include <utility>

#include "actors/plan/placement/place_group.h"
#include "events/base/check.h"
#include "events/domain/service.h"
#include "events/domain/task_state.h"

namespace skein::plan {
namespace {

bool holds_a_node(const Task& task) { return !task.node_id().empty() && may_hold_resources(task); }

bool same_items(const google::protobuf::RepeatedPtrField<GenericResource>& a, const GenericItems& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](const GenericResource& x, const GenericResource& y) {
    return x.kind() == y.kind() && x.count() == y.count() && x.name() == y.name();
  });
}

std::string only(Filter filter) {
  FilterCounts counts{};
  counts[static_cast<std::size_t>(filter)] = 1;
  return explain(counts);
}

}  // namespace

Placer::Key::Key(std::string_view task_id) {
  const XXH128_hash_t hash = XXH3_128bits(task_id.data(), task_id.size());
  high = hash.high64, low = hash.low64;
}

void Placer::hold(const Key& key, Holding holding, GenericItems items) {
  holding.has_items = !items.empty();
  if (holding.has_items) items_[key] = std::move(items);
  holdings_.insert_or_assign(key, std::move(holding));
}

const GenericItems& Placer::items_of(const Key& key, const Holding& holding) const {
  static const GenericItems kNone;
  return holding.has_items ? items_.at(key) : kNone;
}

void Placer::set_task(const Task& task, const SpecPtr& spec) {
  const Key key{task.id()};
  const auto at = holdings_.find(key);
  const bool known = at != holdings_.end();
  if (!holds_a_node(task)) {
    if (!known) return;
    if (at->second.claimed && is_live(task)) return;  // its assignment is still on its way
    note_failure(at->second, task);
    return release(at);
  }
  const PlacementTable::Number node = table_.number(task.node_id());
  const bool active = is_runnable_desired(task.desired());
  if (known && at->second.node == node && at->second.active == active &&
      same_items(task.generic(), items_of(key, at->second))) {
    at->second.claimed = false;
    return;
  }
  if (known) release(at);
  CHECK(spec != nullptr, "a task has no spec");
  GenericItems items{task.generic().begin(), task.generic().end()};
  table_.take(node, table_.service(spec->service_id()), Demand{*spec}, items, active);
  hold(key, {spec, node, active}, std::move(items));
  note_if_successor(task, *spec);
}

// With start-first, both tasks run for a while, so both count if the tasks on a node are limited.
void Placer::note_if_successor(const Task& task, const SpecVersion& spec) {
  const bool starts_first = task.desired() == TASK_RUNNING && task.status().state() < TASK_RUNNING &&
                            spec.spec().task().placement().max_replicas() == 0;
  if ((task.desired() == TASK_READY || starts_first) && !task.replaces().empty())
    unlinked_.insert_or_assign(Key{task.id()}, Key{task.replaces()});
}

void Placer::set_replaced(const Key& key, bool replaced) {
  Holding& holding = holdings_.at(key);
  const Demand demand{*holding.spec};
  const GenericItems& items = items_of(key, holding);
  table_.give_back(holding.node, holding.spec->service_id(), demand, items, holding.counts());
  holding.replaced = replaced;
  table_.take(holding.node, table_.service(holding.spec->service_id()), demand, items, holding.counts());
}

void Placer::link(const Key& next, const Key& old) {
  const auto holding = holdings_.find(old);
  if (holding == holdings_.end() || !holding->second.active) return;
  if (const auto earlier = successors_.find(old); earlier != successors_.end()) unlink(Key{earlier->second});
  predecessors_.insert_or_assign(next, old);
  successors_.insert_or_assign(old, next);
  set_replaced(old, true);
}

void Placer::unlink(const Key& next) {
  const auto old = predecessors_.extract(next);
  if (!old) return;
  successors_.erase(old.mapped());
  set_replaced(old.mapped(), false);
}

void Placer::note_failure(const Holding& holding, const Task& task) {
  const TaskState state = task.status().state();
  if (state != TASK_FAILED && state != TASK_REJECTED) return;
  if (table_.ledger(holding.node).node() == nullptr) return;  // it will never be chosen again
  table_.service(task.service_id()).failed(task.spec_version(), holding.node, task.updated_at_ns());
}

void Placer::task_gone(std::string_view task_id) {
  const auto at = holdings_.find(Key{task_id});
  if (at != holdings_.end()) release(at);
}

void Placer::withdraw(std::string_view task_id) {
  const auto at = holdings_.find(Key{task_id});
  if (at != holdings_.end() && at->second.claimed) release(at);
}

void Placer::release(Holdings::iterator at) {
  const auto& [key, holding] = *at;
  unlinked_.erase(key);
  unlink(key);
  if (holding.replaced) predecessors_.erase(successors_.extract(key).mapped());
  table_.give_back(holding.node, holding.spec->service_id(), Demand{*holding.spec}, items_of(key, holding),
                   holding.counts());
  if (holding.has_items) items_.erase(key);
  holdings_.erase(at);
}

// A replaced task counts until the group of its successor is placed. Otherwise services that are updated at the same
// time would exchange their nodes, and each of those would need another image and other networks.
Placements Placer::place(std::span<const WaitingTask> tasks, WallTime now) {
  const auto with_successors_linked = [this](const auto& place_them) {
    const ByTask<Key> linked = std::exchange(unlinked_, {});
    for (const auto& [next, old] : linked) link(next, old);
    table_.settle();
    place_them();
    for (const auto& [next, old] : linked)
      if (!holdings_.contains(next)) unlink(next);  // it has found no node
  };
  Placements out;
  std::vector<Group> groups;
  for (const WaitingTask& waiting : tasks)
    if (waiting.task && waiting.spec && !waiting.task->node_id().empty())
      note_if_successor(*waiting.task, *waiting.spec);
  with_successors_linked([&] { groups = split(tasks, out); });
  for (const Group& group : groups) {
    for (const WaitingTask* waiting : group) note_if_successor(*waiting->task, *waiting->spec);
    with_successors_linked([&] { place_group(group, now, out); });
  }
  table_.settle();
  return out;
}

// Places those with a preset node on the way.
std::vector<Placer::Group> Placer::split(std::span<const WaitingTask> tasks, Placements& out) {
  std::vector<Group> groups;
  std::map<std::pair<std::string_view, std::uint64_t>, std::size_t> places;
  const SpecVersion* last_spec = nullptr;
  std::size_t last = 0;
  for (const WaitingTask& waiting : tasks) {
    CHECK(waiting.task && waiting.spec, "a waiting task has no state or no spec");
    if (holdings_.contains(Key{waiting.task->id()})) continue;
    if (!waiting.task->node_id().empty()) {
      place_preset(waiting, out);
      continue;
    }
    if (waiting.spec.get() != last_spec) {
      last_spec = waiting.spec.get();
      last = places.try_emplace({last_spec->service_id(), last_spec->version()}, groups.size()).first->second;
      if (last == groups.size()) groups.emplace_back();
    }
    groups[last].push_back(&waiting);
  }
  return groups;
}

void Placer::place_preset(const WaitingTask& waiting, Placements& out) {
  if (auto reason = check_node(*waiting.spec, waiting.task->node_id())) {
    out.held_back.push_back(HeldBack{waiting.task->id(), *std::move(reason)});
    return;
  }
  claim(waiting, table_.number(waiting.task->node_id()), Demand{*waiting.spec}, out);
}

void Placer::place_group(const Group& group, WallTime now, Placements& out) {
  const SpecVersion& spec = *group.front()->spec;
  const Filters filters{spec};
  ServiceLoad& load = table_.service(spec.service_id());
  load.forget_failures(now.ns - ServiceLoad::kFailureWindowNs);
  GroupPlacement placement{table_, load, filters, spec, now};
  const bool small = group.size() <= std::max(kSmallGroup, table_.order().size() / kNodesPerWalk);
  std::size_t done = 0;
  for (; done < group.size(); ++done) {
    const auto node = placement.next(small);
    if (!node) break;
    claim(*group[done], *node, filters.demand(), out);
    if (small) table_.settle();
  }
  if (done < group.size()) {
    const std::string reason = placement.why_not();
    for (; done < group.size(); ++done)
      out.held_back.push_back(HeldBack{group[done]->task->id(), reason, TaskStatus::NO_SUITABLE_NODE});
  }
  if (load.is_unused()) table_.forget_service(spec.service_id());
}

void Placer::claim(const WaitingTask& waiting, PlacementTable::Number node, const Demand& demand, Placements& out) {
  GenericItems items = table_.ledger(node).choose(demand);
  table_.take(node, table_.service(waiting.spec->service_id()), demand, items, true);
  out.placed.push_back(Placed{waiting.task->id(), table_.ledger(node).id(), items});
  hold(Key{waiting.task->id()}, {.spec = waiting.spec, .node = node, .active = true, .claimed = true},
       std::move(items));
}

void Placer::place_on(const WaitingTask& waiting, std::string_view node_id, Placements& out) {
  claim(waiting, table_.number_of(node_id), Demand{*waiting.spec}, out);
}

bool Placer::fits_anywhere(const SpecVersion& spec) const {
  const Filters filters{spec};
  return std::ranges::any_of(table_.known(), [&](auto node) { return !filters.first_failure(table_.ledger(node), 0); });
}

const Node* Placer::node_of(std::string_view task_id) const {
  const auto holding = holdings_.find(Key{task_id});
  return holding == holdings_.end() ? nullptr : table_.ledger(holding->second.node).node();
}

const Node* Placer::node(std::string_view id) const {
  const NodeLedger* ledger = table_.find(id);
  return ledger == nullptr ? nullptr : ledger->node();
}

std::optional<Filter> Placer::first_failure(const SpecVersion& spec, std::string_view node_id) const {
  const NodeLedger* node = table_.find(node_id);
  if (node == nullptr) return Filter::ready;
  const ServiceLoad* load = table_.find_service(spec.service_id());
  const std::uint32_t tasks = load == nullptr ? 0 : load->tasks(table_.number_of(node_id));
  return Filters{spec}.first_failure(*node, tasks);
}

std::optional<std::string> Placer::check_node(const SpecVersion& spec, std::string_view node_id) const {
  const std::optional<Filter> failure = first_failure(spec, node_id);
  return failure ? std::optional{only(*failure)} : std::nullopt;
}

}  // namespace skein::plan
