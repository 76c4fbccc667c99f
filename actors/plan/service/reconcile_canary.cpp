#include "actors/plan/service/reconcile_canary.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/service/canary_steps.h"
#include "actors/plan/service/dirty.h"
#include "actors/plan/service/failover.h"
#include "actors/plan/service/roll_out.h"
#include "actors/plan/service/start_order.h"
#include "events/domain/canary.h"
#include "events/domain/reasons.h"
#include "events/domain/service_dirty.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/value_fields.h"

namespace skein::plan {
namespace {

// The service as it was before the update, with the present number of replicas. Paused, so that no task is replaced.
Service baseline_of(const Service& service) {
  Service baseline = service;
  baseline.clear_canary();
  *baseline.mutable_spec() = service.previous_spec();
  baseline.set_spec_version(service.canary().baseline_version());
  if (service.spec().has_replicated()) *baseline.mutable_spec()->mutable_replicated() = service.spec().replicated();
  baseline.mutable_update_status()->set_state(UpdateStatus::PAUSED);
  return baseline;
}

class CanaryPlanner {
 public:
  explicit CanaryPlanner(const ReconcileInput& input)
      : in_{input},
        service_{*input.service},
        canary_{service_.canary()},
        failover_{service_.spec(), input.find_node, input.now_ns},
        find_node_{[this](std::string_view id) { return failover_.find(id); }},
        dirty_{service_, input.find_node},
        by_canary_{Cause::CANARY, {}, canary_.index()} {
    for (const TaskWithSpec& entry : input.tasks)
      (canary::has_task(service_, *entry.task) ? new_ : old_).push_back(entry);
  }

  ReconcilePlan run() {
    keep_old_tasks();
    const std::optional<canary::Policy> policy = canary::policy_of(service_.spec());
    if (canary_.phase() == Canary::FAILED) {
      roll_back();
    } else if (const Task* task = failed_task()) {
      fail_by(*task);
    } else if (const char* why = policy ? why_pointless() : "the service has no label skein.canary") {
      plan_.canary = concluded(canary_, Canary::SKIPPED, why);
      plan_.progress_cause = by_canary_;
    } else if (has_no_slots() && !waits_for_slots()) {
      wait_for_slots();
    } else {
      resume(*policy);
    }
    return std::move(plan_);
  }

 private:
  SlotKey key_of(const Task& task) const {
    return service_.spec().has_global() ? SlotKey{0, task.node_id()} : SlotKey{task.slot(), {}};
  }

  void look_again(std::int64_t at_ns) {
    if (at_ns != 0 && (plan_.look_again_at_ns == 0 || at_ns < plan_.look_again_at_ns)) plan_.look_again_at_ns = at_ns;
  }

  void stop(const Task& task, const DecisionCause& cause, TaskState desired = TASK_SHUTDOWN) {
    if (task.desired() < desired) plan_.desired_changes.push_back({task.id(), desired, {}, cause});
  }

  // Without the memory of causes, which has the states of the real service: `why` searches the log for them.
  void keep_old_tasks() {
    const Service baseline = baseline_of(service_);
    plan_ = reconcile({&baseline, old_, in_.find_node, in_.nodes, in_.now_ns});
    plan_.calm = false;
    for (NewTask& task : plan_.new_tasks) {
      task.spec_version = baseline.spec_version();
      filling_.insert(task.key);
    }
    std::set<std::string> removed;
    for (const DesiredChange& change : plan_.desired_changes)
      if (change.desired == TASK_REMOVE) removed.insert(change.task_id);
    for (const TaskWithSpec& entry : old_) {
      const Task& task = *entry.task;
      if (task.desired() == TASK_REMOVE || removed.contains(task.id())) continue;
      const SlotKey key = key_of(task);
      if (const Node* node = key.node.empty() ? nullptr : find_node_(key.node); node != nullptr && !dirty_.fits(*node))
        continue;
      const Task*& holder = slots_[key];
      if (holder == nullptr || live(task)) holder = &task;
    }
  }

  // The new tasks are stopped first: without a canary, every running task gets its equal share of the requests.
  void roll_back() {
    bool any_wanted = false;
    for (const TaskWithSpec& entry : new_) {
      any_wanted |= wanted(*entry.task);
      stop(*entry.task, by_canary_);
    }
    if (any_wanted || is_paused(service_)) return;  // paused: the rollback was refused
    plan_.roll_back = true;
    plan_.progress = service_.update_status();
    plan_.progress->set_state(UpdateStatus::ROLLBACK_STARTED);
    plan_.progress->set_message("update rolled back: " + canary_.message());
    plan_.progress_cause = by_canary_;
  }

  const Task* failed_task() const {
    for (const TaskWithSpec& entry : new_)
      if (wanted(*entry.task) && ended_by_itself(*entry.task) && !dirty_(entry)) return entry.task;
    return nullptr;
  }

  void fail_by(const Task& task) {
    const std::string error = has_value_in_error(task.status()) ? "" : task.status().error();  // a copy is not erased
    plan_.canary =
        concluded(canary_, Canary::FAILED, "new task " + task.id() + " ended" + (error.empty() ? "" : ": " + error));
    plan_.canary->set_failed_task(task.id());
    plan_.progress_cause = {Cause::TASK_ENDED, task.id(), 0, task.revision()};
  }

  bool has_no_slots() const { return slots_.empty() && filling_.empty(); }
  bool waits_for_slots() const { return reasons::of(canary_) == Canary::NO_REPLICAS; }

  // Skipping the canary would give all later replicas a version that has not passed it. This is logged before the new
  // tasks are removed, so that has_begun() stays true.
  void wait_for_slots() {
    plan_.canary = canary_;
    plan_.canary->set_phase(Canary::STARTING);
    plan_.canary->clear_percent();
    canary::set_message(*plan_.canary, "waits until the service has replicas again", Canary::NO_REPLICAS);
    plan_.progress_cause = by_canary_;
  }

  bool has_begun() const {
    return canary_.phase() != Canary::STARTING || canary_.step() > 0 || waits_for_slots() ||
           std::ranges::any_of(new_, [](const TaskWithSpec& entry) { return wanted(*entry.task); });
  }

  // A new task beside it would count as a replacement, and those do not wait for other services.
  bool waits_for_start_order(const Task& old) const {
    return old.replaces().empty() && old.status().state() <= TASK_PENDING &&
           (old.status().error().empty() || waited_for_service(old)) && !service::depends_on(service_.spec()).empty();
  }

  const char* why_pointless() const {
    const auto waits = [this](const auto& slot) { return waits_for_start_order(*slot.second); };
    if (filling_.empty() && std::ranges::all_of(slots_, waits) && !has_begun())
      return "there are no old tasks to compare with";
    std::set<std::uint64_t> versions;
    for (const TaskWithSpec& entry : old_)
      if (live(*entry.task) && versions.insert(entry.spec->version()).second && !tasks_dirty(*entry.spec, service_))
        return "tasks of this spec are running already";
    return nullptr;
  }

  // Only the node of a global service's slot can keep it from getting a task.
  bool is_open(const SlotKey& key) const {
    if (key.node.empty()) return true;
    const Node* node = find_node_(key.node);
    return node != nullptr && node->status().state() == NodeStatus::READY &&
           node->spec().availability() == NodeSpec::ACTIVE;
  }

  // Why a new task has to go; nullopt if it stays.
  std::optional<DecisionCause> why_leaves(const TaskWithSpec& entry) const {
    const Task& task = *entry.task;
    const Home home = home_of(task, find_node_);
    const Node* node = task.node_id().empty() ? nullptr : in_.find_node(task.node_id());
    const std::uint64_t revision = node == nullptr ? 0 : std::max(node->revision(), service_.revision());
    if (home == Home::lost)
      return DecisionCause{node == nullptr ? Cause::NODE_REMOVED : Cause::NODE_DOWN, task.node_id(), 0, revision};
    if (home == Home::draining) return DecisionCause{Cause::NODE_DRAINED, task.node_id(), 0, revision};
    if (dirty_(entry)) return DecisionCause{Cause::SPEC_CHANGED, {}, 0, service_.revision()};
    if (node != nullptr && !dirty_.fits(*node)) return DecisionCause{Cause::NODE_EXCLUDED, task.node_id(), 0, revision};
    if (ended(task)) return DecisionCause{Cause::TASK_ENDED, task.id(), 0, task.revision()};
    return std::nullopt;
  }

  // Stops the new tasks that cannot stay, and returns the others.
  std::map<SlotKey, const Task*> sort_out_new_tasks() {
    std::map<SlotKey, const Task*> staying;
    for (const TaskWithSpec& entry : new_) {
      const Task& task = *entry.task;
      const SlotKey key = key_of(task);
      if (!slots_.contains(key) && !filling_.contains(key)) {
        stop(task, by_canary_, TASK_REMOVE);
      } else if (!wanted(task)) {
        continue;
      } else if (const std::optional<DecisionCause> cause = why_leaves(entry)) {
        stop(task, *cause);
      } else if (!staying.try_emplace(key, &task).second) {
        stop(task, by_canary_);
      }
    }
    return staying;
  }

  // A step of 0 % has a new task in every slot.
  CanaryTasks fit_new_tasks(std::uint32_t percent) {
    const std::map<SlotKey, const Task*> staying = sort_out_new_tasks();
    const auto open = static_cast<std::size_t>(
        std::ranges::count_if(slots_, [this](const auto& slot) { return is_open(slot.first); }));
    const std::size_t needed = std::max<std::size_t>(1, percent == 0 ? open : (open * percent + 99) / 100);
    std::size_t count = staying.size();
    for (const auto& [key, holder] : slots_) {
      if (count >= needed || staying.contains(key) || filling_.contains(key) || !is_open(key)) continue;
      if (waits_for_start_order(*holder)) continue;
      plan_.new_tasks.push_back({key, TASK_RUNNING, 0, holder->id(), by_canary_});
      ++count;
    }
    std::vector<std::int64_t> starts;
    for (const auto& [key, task] : staying)
      if (running(*task)) starts.push_back(task->running_since_ns());
    return {starts.size() >= needed, starts.empty() ? 0 : std::ranges::min(starts)};
  }

  void resume(const canary::Policy& policy) {
    const CanaryTasks tasks = fit_new_tasks(step_of(canary_, policy).percent);
    CanaryWatch fresh;
    fresh.follow(service_, in_.now_ns);
    CanaryProgress progress =
        next_canary_step(service_, policy, in_.watch == nullptr ? fresh : *in_.watch, tasks, in_.now_ns);
    plan_.canary = std::move(progress.next);
    plan_.progress_cause = progress.cause;
    const bool passes = plan_.canary && progress.cause.kind == Cause::CANARY_OBSERVED &&
                        (plan_.canary->phase() == Canary::PASSED || plan_.canary->phase() == Canary::STARTING);
    for (const TaskWithSpec& entry : new_)
      if (passes && running(*entry.task)) plan_.needs_reports_of.insert(entry.task->node_id());
    look_again(progress.look_again_at_ns);
    look_again(failover_.look_again_at_ns());
  }

  const ReconcileInput& in_;
  const Service& service_;
  const Canary& canary_;
  FailoverView failover_;
  FindNode find_node_;  // by failover_
  Dirty dirty_;
  const DecisionCause by_canary_;
  std::vector<TaskWithSpec> old_;
  std::vector<TaskWithSpec> new_;
  std::map<SlotKey, const Task*> slots_;  // that stay and may have a new task, each with an old one
  std::set<SlotKey> filling_;             // that get an old task in this plan
  ReconcilePlan plan_;
};

}  // namespace

ReconcilePlan reconcile_canary(const ReconcileInput& input) { return CanaryPlanner{input}.run(); }

}  // namespace skein::plan
