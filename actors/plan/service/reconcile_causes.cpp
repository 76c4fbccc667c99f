#include <algorithm>

#include "actors/plan/service/reconciler.h"
#include "events/domain/reasons.h"

namespace skein::plan {
namespace {

// Of two conditions of which each is enough.
DecisionCause first_of(const std::optional<DecisionCause>& a, const DecisionCause& b) {
  return a && a->latest_onset() <= b.latest_onset() ? *a : b;
}

// Of two conditions that are both needed for a new task. If their order is not known, it names both and no record.
// Only `a` may name further ones.
DecisionCause last_of(DecisionCause a, const DecisionCause& b) {
  if (a.index >= b.latest_onset()) return a;
  if (b.index > a.latest_onset()) return b;
  a.index = 0;
  a.revision = std::max(a.revision, b.revision);
  a.also_needed.push_back(b.kind);
  return a;
}

}  // namespace

const Task* last_holder(const Slot& slot) {
  if (slot.tasks.empty() || slot.tasks.front().task->desired() == TASK_REMOVE) return nullptr;
  for (const TaskWithSpec& entry : slot.tasks)
    if (wanted(*entry.task)) return entry.task;
  const Task* newest = slot.tasks.front().task;
  if (newest->running_since_ns() != 0 || ended_by_itself(*newest)) return newest;
  // A successor that was not needed is stopped before the task that it was to replace.
  for (const TaskWithSpec& entry : slot.tasks)
    if (entry.task->id() == newest->replaces() && entry.task->revision() > newest->revision()) return entry.task;
  return newest;
}

const DecisionCause& Reconciler::because(Cause::Kind kind, const std::string& node) {
  const auto [known, is_new] = cause_.try_emplace({kind, node});
  if (is_new)
    known->second = node.empty() ? memory_.of_service(kind, *in_.service)
                                 : memory_.of_node(kind, *in_.service, node, in_.find_node(node));
  return known->second;
}

DecisionCause Reconciler::why_lost(const TaskWithSpec& entry) {
  const Task& task = *entry.task;
  const Node* node = task.node_id().empty() ? nullptr : find_node_(task.node_id());
  std::optional<DecisionCause> found;
  if (home_of(task, find_node_) == Home::lost)
    found = because(node == nullptr ? Cause::NODE_REMOVED : Cause::NODE_DOWN, task.node_id());
  if (node != nullptr && node->spec().availability() == NodeSpec::DRAIN)
    found = first_of(found, because(Cause::NODE_DRAINED, task.node_id()));
  if (displaced(entry)) found = because(Cause::NODE_EXCLUDED, task.node_id());
  if (found && (!ended(task) || task.status().state() == TASK_ORPHANED)) return *found;
  return first_of(found, memory_.of_task(Cause::TASK_ENDED, task));
}

DecisionCause Reconciler::why_outdated(const TaskWithSpec& entry) {
  const std::string& node = entry.task->node_id();
  const bool by_node = dirty_.depends_on_node(entry) && !node.empty() && find_node_(node) != nullptr;
  return by_node ? because(Cause::NODE_EXCLUDED, node) : because(Cause::SPEC_CHANGED);
}

DecisionCause Reconciler::why_outlived(const TaskWithSpec& other, const TaskWithSpec& best) {
  if (dirty_(other)) return why_outdated(other);
  if (best.task->replaces() == other.task->id()) return memory_.of_task(Cause::TASK_REPLACED, *best.task);
  return {Cause::SLOT_FILLED, best.task->id()};
}

// REQUIRES last_holder(slot).
DecisionCause Reconciler::why_vacant(const Slot& slot) {
  const Task& task = *last_holder(slot);
  const TaskWithSpec& entry = *std::ranges::find(slot.tasks, &task, &TaskWithSpec::task);
  // The restart policy has left the slot empty, which holds only for the spec that the task had.
  if (ended_by_itself(task) && dirty_(entry))
    return last_of(why_outdated(entry), memory_.of_task(Cause::TASK_ENDED, task));
  if (wanted(task)) return why_lost(entry);
  return memory_.of_task(ended_by_itself(task) ? Cause::TASK_ENDED : Cause::TASK_STOPPED, task);
}

// A task that had to leave the node comes back when the node is eligible again. One that ended there did not have to.
DecisionCause Reconciler::why_wanted_on(const std::string& node, const Slot* slot) {
  const DecisionCause& eligible = because(Cause::NODE_ELIGIBLE, node);
  const Task* last = slot == nullptr ? nullptr : last_holder(*slot);
  if (last == nullptr) return eligible;
  const bool ended_there =
      wanted(*last) || ended_by_itself(*last) || reasons::of(last->status()) == TaskStatus::LACKS_RESOURCES;
  if (!ended_there) return eligible;
  return last_of(why_vacant(*slot), eligible);
}

DecisionCause Reconciler::why_progress(const RollOut& out) {
  if (out.failed != nullptr) return memory_.of_task(Cause::TASK_ENDED, *out.failed);
  if (out.status && out.status->state() == UpdateStatus::UPDATING)
    for (const TaskWithSpec& entry : in_.tasks)
      if (live(*entry.task) && !astray(entry) && dirty_(entry)) return why_outdated(entry);
  return next_step(in_.service->revision());
}

}  // namespace skein::plan
