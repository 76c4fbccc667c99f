#include <algorithm>
#include <limits>
#include <utility>

#include "actors/plan/placement/spread_counts.h"
#include "actors/plan/service/reconciler.h"

namespace skein::plan {

bool Reconciler::active(const Slot& slot) const {
  return is_new(slot.key) || resting_.contains(slot.key) ||
         std::any_of(slot.tasks.begin(), slot.tasks.end(),
                     [&](const TaskWithSpec& b) { return live(*b.task) && !astray(b); });
}

bool Reconciler::done_for_good(const Slot& slot) const {
  if (slot.tasks.empty() || active(slot)) return false;
  const TaskWithSpec& newest = slot.tasks.front();
  return newest.task->desired() != TASK_REMOVE && ended(*newest.task) &&
         newest.task->status().state() != TASK_SHUTDOWN && newest.task->status().state() != TASK_ORPHANED &&
         !dirty_(newest) && !may_restart(*in_.service, slot, *newest.task, in_.now_ns);
}

// A job with a schedule keeps its run when it is updated; that run has the size with which it began.
std::uint64_t Reconciler::slots_wanted() const {
  if (!job()) return spec_.replicated().replicas();
  const auto first =
      std::ranges::min_element(of_this_run_, {}, [](const TaskWithSpec& b) { return b.spec->version(); });
  return (first == of_this_run_.end() ? spec_ : first->spec->spec()).replicated_job().total_completions();
}

void Reconciler::fit_replicas() {
  const std::uint64_t replicas = slots_wanted();
  std::vector<Slot*> counted;
  if (owns_volumes_ && !job()) {  // a slot whose task was stopped has its data, and goes only if its number is too high
    for (Slot& slot : slots_)
      if (counts(slot) || last_holder(slot) != nullptr) counted.push_back(&slot);
    const std::uint64_t held = counted.size() + slots_left_out();
    if (held > replicas && require_all_slots()) drop_slots(counted, held - replicas);
    counted.clear();
  }
  for (Slot& slot : slots_)
    if (counts(slot)) counted.push_back(&slot);
  const std::uint64_t filled = counted.size() + slots_left_out();
  if (filled < replicas) add_slots(filled, std::min(replicas - filled, room_for_new(counted)));
  if (filled > replicas && require_all_slots()) drop_slots(counted, filled - replicas);
  if (!job()) forget_dead_slots();
}

// Removes slots that are no longer needed and whose tasks ended under an older spec.
void Reconciler::forget_dead_slots() {
  for (Slot& slot : slots_)
    if (!counts(slot)) remove_slot(slot, {});
}

// How many slots may be added now: a job limits how many of its tasks run at the same time.
std::uint64_t Reconciler::room_for_new(const std::vector<Slot*>& counted) const {
  if (!job()) return std::numeric_limits<std::uint64_t>::max();
  const std::uint64_t at_once = spec_.replicated_job().max_concurrent();
  const auto busy = static_cast<std::uint64_t>(
      std::count_if(counted.begin(), counted.end(), [this](const Slot* slot) { return active(*slot); }));
  return at_once > busy ? at_once - busy : 0;
}

// Slots that have lost their task come first, so that the new task is in the slot that has its cause. Then it uses the
// lowest free numbers. Those of jobs begin at 0, as the client's progress bars expect.
void Reconciler::add_slots(std::uint64_t filled, std::uint64_t missing) {
  const std::uint64_t wanted = filled + missing;
  for (const Slot& slot : slots_) {
    if (filled == wanted || counts(slot) || last_holder(slot) == nullptr) continue;
    fill(slot.key, why_vacant(slot));
    ++filled;
  }
  const std::string_view is_steady = in_.left_out ? in_.left_out->is_steady : std::string_view{};
  for (std::uint64_t number = job() ? 0 : 1; filled < wanted; ++number) {
    if (number < is_steady.size()) number = std::min(is_steady.find('\0', number), is_steady.size());
    const Slot* slot = find_slot({number, {}});
    if (slot != nullptr && counts(*slot)) continue;
    ++filled;
    fill({number, {}}, job() ? because(Cause::JOB_RUN) : memory_.of_service(Cause::SCALED_UP, *in_.service, filled));
  }
}

// The previous task may still be stopping; then the new one is held back, so that a slot never runs two tasks.
void Reconciler::fill(const SlotKey& key, DecisionCause cause) {
  const Slot* slot = find_slot(key);
  const Task* leaving = slot == nullptr ? nullptr : still_there(*slot);
  create(key, leaving == nullptr ? up() : TASK_READY, 0, leaving, std::move(cause));
}

const Task* Reconciler::still_there(const Slot& slot) const {
  for (const TaskWithSpec& entry : slot.tasks)
    if (!ended(*entry.task) && entry.task->status().state() >= TASK_ASSIGNED &&
        home_of(*entry.task, find_node_) != Home::lost)
      return entry.task;
  return nullptr;
}

// Removes slots without a running task first, then high numbers where the service has most tasks (spread_counts.h).
// If slots own volumes, it removes the highest numbers: those that were added last, and are added first.
void Reconciler::drop_slots(const std::vector<Slot*>& counted, std::size_t surplus) {
  auto drop = [this, position = counted.size()](Slot& slot) mutable {
    remove_slot(slot, memory_.of_service(Cause::SCALED_DOWN, *in_.service, position--));
  };
  if (owns_volumes_) {
    for (std::size_t at = counted.size(); at > counted.size() - surplus; --at) drop(*counted[at - 1]);
    return;
  }
  std::map<std::string, std::vector<std::uint64_t>> by_node;  // running slots, in slot order
  std::vector<Slot*> idle;
  for (Slot* slot : counted) runs(*slot) ? by_node[node_of(*slot)].push_back(slot->key.slot) : idle.push_back(slot);
  for (; surplus > 0 && !idle.empty(); --surplus, idle.pop_back()) drop(*idle.back());
  SpreadCounts spread{spec_.task().placement()};
  for (auto& [id, slots] : by_node) spread.add(id, {find_node_(id), std::move(slots)});
  const auto number_of = [](const Slot* slot) { return slot->key.slot; };
  for (; surplus > 0; --surplus) drop(**std::ranges::lower_bound(counted, spread.take_from_fullest(), {}, number_of));
}

void Reconciler::remove_slot(Slot& slot, const DecisionCause& cause) {
  for (const TaskWithSpec& entry : slot.tasks) desire(*entry.task, TASK_REMOVE, cause);
  if (new_keys_.erase(slot.key) > 0)
    std::erase_if(plan_.new_tasks, [&](const NewTask& b) { return b.key == slot.key; });
  resting_.erase(slot.key);
  slot.tasks.clear();  // so the roll-out ignores the slot
}

bool Reconciler::runs(const Slot& slot) {
  return std::any_of(slot.tasks.begin(), slot.tasks.end(), [](const TaskWithSpec& b) { return running(*b.task); });
}

std::string Reconciler::node_of(const Slot& slot) {
  for (const TaskWithSpec& entry : slot.tasks)
    if (live(*entry.task)) return entry.task->node_id();
  return {};
}

bool Reconciler::node_fits(const std::string& id) const {
  const Node* node = find_node_(id);
  return node != nullptr && node->status().state() == NodeStatus::READY &&
         node->spec().availability() == NodeSpec::ACTIVE && dirty_.fits(*node);
}

void Reconciler::fit_nodes() {
  for (Slot& slot : slots_) {
    const Node* node = find_node_(slot.key.node);
    if (node == nullptr || !dirty_.fits(*node)) leave_node(slot);
  }
  for (const Node* node : in_.nodes) {
    const SlotKey key{0, node->id()};
    const Slot* slot = find_slot(key);
    const bool there = is_new(key) || (slot != nullptr && counts(*slot));
    if (!there && node_fits(node->id())) fill(key, why_wanted_on(node->id(), slot));
  }
}

// Removes the slot, unless it shows a completed task of a job.
void Reconciler::leave_node(Slot& slot) {
  const bool keep =
      std::any_of(slot.tasks.begin(), slot.tasks.end(), [&](const TaskWithSpec& b) { return done(*b.task); });
  const Cause::Kind kind = find_node_(slot.key.node) == nullptr ? Cause::NODE_REMOVED : Cause::NODE_EXCLUDED;
  if (!keep) remove_slot(slot, because(kind, slot.key.node));
}

}  // namespace skein::plan
