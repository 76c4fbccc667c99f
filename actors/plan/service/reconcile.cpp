#include "actors/plan/service/reconcile.h"

#include <algorithm>
#include <iterator>

#include "actors/plan/placement/rebalance.h"
#include "actors/plan/service/reconcile_canary.h"
#include "actors/plan/service/reconciler.h"
#include "actors/plan/service/restart.h"
#include "actors/plan/service/roll_out.h"
#include "actors/plan/service/start_order.h"
#include "events/domain/image_pins.h"
#include "events/domain/restart_delay.h"
#include "events/domain/service.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/spec/volume_options.h"

namespace skein::plan {
namespace {

constexpr const char* kDoesNotMeetConstraints = "assigned node no longer meets constraints";  // Docker's words

ReconcilePlan remove_all(const ReconcileInput& input, const DecisionCause& cause) {
  ReconcilePlan plan;
  for (const TaskWithSpec& entry : input.tasks)
    if (entry.task->desired() < TASK_REMOVE) plan.desired_changes.push_back({entry.task->id(), TASK_REMOVE, {}, cause});
  return plan;
}

}  // namespace

ReconcilePlan Reconciler::run() {
  for (Slot& slot : slots_) mend(slot);
  const bool has_slots = !slots_.empty() || (in_.left_out && in_.left_out->count > 0);  // from before it had a schedule
  if ((cron_ && in_.service->job_status().iteration() == 0 && !has_slots) || in_.service->job_status().skipped()) {
    // Created, but not yet due; or a revert has set its spec.
  } else if (service::is_global(spec_)) {
    fit_nodes();
  } else {
    fit_replicas();
  }
  if (!job()) roll();
  for (const Slot& slot : slots_) settle(slot);
  if (cron_) keep_time();
  if (service::is_rebalanced(spec_) && !owns_volumes_) rebalance();
  look_again(failover_.look_again_at_ns());
  plan_.calm = is_calm();
  if (in_.left_out) find_steady_slots();
  return std::move(plan_);
}

void Reconciler::desire(const Task& task, TaskState desired, const DecisionCause& cause, const char* why) {
  if (task.desired() < desired) plan_.desired_changes.push_back({task.id(), desired, why, cause});
}

void Reconciler::look_again(std::int64_t at_ns) {
  if (at_ns != 0 && (plan_.look_again_at_ns == 0 || at_ns < plan_.look_again_at_ns)) plan_.look_again_at_ns = at_ns;
}

void Reconciler::create(const SlotKey& key, TaskState desired, std::int64_t not_before_ns, const Task* replaces,
                        DecisionCause cause) {
  const std::string& object = cause.object;
  const bool implied =
      object == key.node || (replaces != nullptr && (object == replaces->id() || object == replaces->node_id()));
  plan_.new_tasks.push_back(
      {key, desired, not_before_ns, replaces == nullptr ? "" : replaces->id(), std::move(cause), implied});
  new_keys_.insert(key);
}

const Slot* Reconciler::find_slot(const SlotKey& key) const {
  const auto it = std::lower_bound(slots_.begin(), slots_.end(), key,
                                   [](const Slot& slot, const SlotKey& k) { return slot.key < k; });
  return it != slots_.end() && it->key == key ? &*it : nullptr;
}

void Reconciler::let_go_of_earlier_runs() {
  for (const TaskWithSpec& entry : in_.tasks) {
    if (entry.task->job_iteration() == in_.service->job_status().iteration()) {
      const bool is_withdrawn =
          entry.task->desired() == TASK_REMOVE && (ended(*entry.task) || entry.task->status().state() < TASK_STARTING);
      if (!is_withdrawn) of_this_run_.push_back(entry);
    } else {
      const bool show = cron_ && ended(*entry.task);  // finished runs stay visible as the job's history
      desire(*entry.task, show ? TASK_SHUTDOWN : TASK_REMOVE, because(Cause::JOB_RUN));
    }
  }
  ends_tasks_outside_slots_ = !plan_.desired_changes.empty();
}

// True: no further run is needed while tasks only come up. A run at each step of a thousand tasks would be slow.
bool Reconciler::is_calm() const {
  const bool planned =
      !plan_.new_tasks.empty() || !plan_.desired_changes.empty() || plan_.progress || plan_.look_again_at_ns != 0;
  if (planned || job() || service::is_rebalanced(spec_) || under_way(*in_.service)) return false;
  return std::none_of(slots_.begin(), slots_.end(), [](const Slot& slot) {
    return std::count_if(slot.tasks.begin(), slot.tasks.end(), [](const TaskWithSpec& b) { return live(*b.task); }) > 1;
  });
}

// Runs a job by its schedule. Times that pass while the job still runs are skipped. If several times passed while no
// manager led, the job runs once for them.
void Reconciler::keep_time() {
  const Service& job = *in_.service;
  std::int64_t since = job.job_status().last_execution_ns();
  if (job.has_previous_spec() && !service::has_same_schedule(spec_, job.previous_spec()))
    since = std::max(since, job.updated_at_ns());  // a new schedule has missed nothing
  for (const Slot& slot : slots_) {
    if (active(slot)) return;
    if (slot.tasks.empty()) continue;
    since = std::max(since, slot.tasks.front().task->status().at_ns());
  }
  if (!plan_.new_tasks.empty() || !require_all_slots()) return;
  const auto due = cron_->next(WallTime{since});
  if (due && in_.now_ns >= due->ns) plan_.job_due_at_ns = due->ns;
  if (due && in_.now_ns < due->ns) look_again(due->ns);
}

// Shuts down and replaces tasks that have ended or whose node is gone, as the restart policy allows. A task is shut
// down only after its successor is in the log, so a new leader either finds the successor or still has to create it.
void Reconciler::mend(Slot& slot) {
  if (job()) withdraw_needless_attempt(slot);
  for (const TaskWithSpec& entry : slot.tasks) {
    const Task& task = *entry.task;
    if (!wanted(task) || (!ended(task) && !astray(entry)) || done(task)) continue;
    const bool replaced = std::any_of(slot.tasks.begin(), slot.tasks.end(),
                                      [&](const TaskWithSpec& other) { return succeeds(other, entry); });
    if (!replaced && too_early(slot, entry)) return;
    if (!replaced && replace(slot, entry)) return;
    if (replaced && may_come_back(slot, entry)) continue;
    desire(task, TASK_SHUTDOWN, why_lost(entry), displaced(entry) ? kDoesNotMeetConstraints : "");
  }
}

// A job's node was given up, and has returned before the next attempt began. That attempt is removed, not shut down:
// the newest task of a slot tells how the slot has ended, and each successor counts as a restart.
void Reconciler::withdraw_needless_attempt(Slot& slot) {
  if (slot.tasks.size() < 2) return;
  const Task& next = *slot.tasks[0].task;
  const Task& before = *slot.tasks[1].task;
  if (!live(next) || (next.desired() == up() && next.status().state() >= TASK_ASSIGNED)) return;
  const bool is_last = ended_by_itself(before) && spec_.task().restart().condition() == RestartPolicy::NONE;
  const bool goes_on = live(before) && !astray(slot.tasks[1]) && next.replaces() == before.id();
  if (!done(before) && !is_last && !goes_on) return;
  desire(next, TASK_REMOVE, {Cause::SLOT_FILLED, before.id()});
  slot.tasks.erase(slot.tasks.begin());
  ends_tasks_outside_slots_ = true;
}

// The successor may have to wait for the node that is down. If that node was only cut off, the task still runs there
// when it returns, or has completed its job, so it is not stopped unless the successor has found another node. On a
// drained node it runs while its volumes are copied; the planner of volumes stops it (actors/plan/volume/planner.h).
bool Reconciler::may_come_back(const Slot& slot, const TaskWithSpec& entry) const {
  const Task& task = *entry.task;
  const Node* node = find_node_(task.node_id());
  if (!(owns_volumes_ || job()) || ended(task) || node == nullptr) return false;
  const bool may_be_copied = owns_volumes_ && node->status().state() == NodeStatus::READY && running(task) &&
                             !volume::mounted_by(entry.spec->spec(), task.slot()).empty();
  const bool is_drained = node->spec().availability() == NodeSpec::DRAIN;
  if (is_drained ? !may_be_copied : node->status().state() != NodeStatus::DOWN) return false;
  const auto runs_elsewhere = [&](const TaskWithSpec& other) {
    return live(*other.task) && home_of(*other.task, find_node_) == Home::good;
  };
  return std::ranges::none_of(slot.tasks, runs_elsewhere);
}

// A task of an older spec that never ran is no successor: after a rollback it would start the version that was rolled
// back. One that runs (start-first) counts only while the roll-out is paused; otherwise the new spec is tried again.
bool Reconciler::succeeds(const TaskWithSpec& other, const TaskWithSpec& gone) const {
  const bool outdated = dirty_(other) && !dirty_(gone) && (other.task->desired() < up() || !is_paused(*in_.service));
  return live(*other.task) && !astray(other) && !outdated;
}

// The task failed before its predecessor's restart delay was over (its image is missing, for example). The next one
// waits for the rest of it, or the service would be retried without pause (swarmkit restart.go: one delay at a time).
bool Reconciler::too_early(const Slot& slot, const TaskWithSpec& entry) {
  const Task& task = *entry.task;
  if (astray(entry) || dirty_(entry) || in_.now_ns >= task.start_not_before_ns()) return false;
  look_again(task.start_not_before_ns());
  resting_.insert(slot.key);
  return true;
}

// The task must leave its node: the node is gone, drained, or no longer meets the constraints.
bool Reconciler::astray(const TaskWithSpec& entry) const {
  const Home home = home_of(*entry.task, find_node_);
  return home == Home::lost || home == Home::draining || displaced(entry);
}

// The node has changed and no longer meets the constraints (Swarm's constraint enforcer). If the service's constraints
// have changed instead, the node still meets those of the task, and the roll-out moves the task in its turn.
bool Reconciler::displaced(const TaskWithSpec& entry) const {
  if (spec_.task().placement().constraints().empty() || ended(*entry.task) || !replicated()) return false;
  if (home_of(*entry.task, find_node_) != Home::good) return false;
  const Node& node = *find_node_(entry.task->node_id());
  if (node.spec().availability() != NodeSpec::ACTIVE || dirty_.fits(node)) return false;
  return !dirty_(entry) || !Constraints{entry.spec->spec().task().placement()}.satisfied_by(node);
}

bool Reconciler::replace(const Slot& slot, const TaskWithSpec& entry) {
  const Task& task = *entry.task;
  if (in_.service->job_status().skipped()) return false;
  const bool is_interrupted = job() && !ended(task);  // no restart: the slot would be filled in any case
  if (!is_interrupted && !may_restart(*in_.service, slot, task, in_.now_ns)) return false;
  const bool at_once = astray(entry);  // the node is the cause, not the task: no delay
  if (!replicated() && (at_once || !node_fits(slot.key.node))) return false;  // global: if the node fits
  const bool is_rolled_back = in_.service->update_status().state() == UpdateStatus::ROLLBACK_STARTED && dirty_(entry);
  const std::int64_t wait = dirty_(entry) ? restart_delay::first_ns(spec_) : restart_delay::after_ns(spec_, task);
  const std::int64_t delay = at_once || is_rolled_back ? 0 : wait;
  create(slot.key, TASK_READY, in_.now_ns + delay, &task, why_lost(entry));
  return true;
}

void Reconciler::roll() {
  const auto is_kept = [this](const Slot& slot) {
    return !slot.tasks.empty() && !deserted(slot) && !is_on_paused_node(slot);
  };
  const bool keeps_all = std::ranges::all_of(slots_, is_kept);
  std::vector<Slot> kept;
  if (!keeps_all) std::ranges::copy_if(slots_, std::back_inserter(kept), is_kept);
  const RollOut out = roll_out(
      *in_.service, keeps_all ? slots_ : kept, [this](const TaskWithSpec& b) { return dirty_(b); }, in_.now_ns);
  plan_.progress = out.status;
  if (out.status) plan_.progress_cause = why_progress(out);
  plan_.roll_back = out.roll_back;
  plan_.needs_reports_of = out.needs_reports_of;
  look_again(out.look_again_at_ns);
  const bool start_first = starts_first();
  for (const Slot* slot : out.replace) renew(*slot, start_first);
  // The next plan has the new status, and does not restart a failed task beside its running predecessor.
  if (start_first && out.failed != nullptr) plan_.new_tasks.clear();
}

// True if all live tasks of the slot must leave their nodes: they are replaced without the roll-out, perhaps after the
// restart delay. False if there are no live tasks: one may have failed, which the roll-out must count.
bool Reconciler::deserted(const Slot& slot) const {
  const auto lives = [](const TaskWithSpec& b) { return live(*b.task); };
  const auto stays = [&](const TaskWithSpec& b) { return lives(b) && !astray(b); };
  return !is_new(slot.key) && std::any_of(slot.tasks.begin(), slot.tasks.end(), lives) &&
         std::none_of(slot.tasks.begin(), slot.tasks.end(), stays);
}

// A slot of a global service there can get no new task. As in Swarm, it is updated when its node is active again.
bool Reconciler::is_on_paused_node(const Slot& slot) const {
  const Node* node = replicated() ? nullptr : find_node_(slot.key.node);
  return node != nullptr && node->spec().availability() == NodeSpec::PAUSE;
}

// A volume that a slot owns has one writer at a time.
bool Reconciler::starts_first() const {
  return !owns_volumes_ && policy_of(*in_.service).order() == UpdateConfig::START_FIRST;
}

void Reconciler::renew(const Slot& slot, bool start_first) {
  if (is_new(slot.key)) return;  // its restart gets the new spec anyway
  const TaskWithSpec& old = *best_of(slot, true);
  const DecisionCause cause = why_outdated(old);
  create(slot.key, start_first ? TASK_RUNNING : TASK_READY, 0, old.task, cause);
  if (old.task->status().state() > TASK_PENDING || service::depends_on(spec_).empty()) return;
  // The predecessor decides what a task waits for (restart_order.h), and this one has never started.
  plan_.new_tasks.back().replaces = old.task->replaces();
  desire(*old.task, TASK_SHUTDOWN, cause);
}

void Reconciler::rebalance() {
  const bool busy =
      !plan_.new_tasks.empty() || !plan_.desired_changes.empty() || plan_.progress || is_rolling(*in_.service);
  if (busy || !require_all_slots()) return;
  std::vector<const Node*> homes;
  for (const Node* node : in_.nodes)
    if (node_fits(node->id())) homes.push_back(node);
  const Move move = choose_move(*in_.service, slots_, homes, find_node_, in_.now_ns);
  look_again(move.look_again_at_ns);
  if (move.task != nullptr) create(move.slot, TASK_RUNNING, 0, move.task, {Cause::REBALANCE});
}

// Leaves one task in the slot, and promotes the one that is held back when its time has come.
void Reconciler::settle(const Slot& slot) {
  const auto lives = [](const TaskWithSpec& entry) { return live(*entry.task); };
  const auto is_held = [&](const TaskWithSpec& entry) { return lives(entry) && entry.task->desired() < up(); };
  if (std::ranges::count_if(slot.tasks, lives) <= 1 && std::ranges::none_of(slot.tasks, is_held)) return;  // most slots
  const TaskWithSpec* best = best_of(slot, false);
  // Keep a task of an older spec until the roll-out replaces it.
  if (best == nullptr && !is_new(slot.key)) best = best_of(slot, true);
  if (best == nullptr) return;
  bool first_in_line = true;
  for (const TaskWithSpec& entry : slot.tasks) {
    if (entry.task == best->task || !live(*entry.task) || astray(entry)) continue;
    const bool is_replaced = entry.task->id() == best->task->replaces();
    const bool waits = waits_for_image(entry, *best) || waits_for_others(entry, *best);
    if (!waits && outlived(entry, *best)) {
      desire(*entry.task, TASK_SHUTDOWN, why_outlived(entry, *best));
      first_in_line = first_in_line && (is_replaced || !running(*entry.task));  // promotion() sees it in the next plan
    } else if (waits || is_replaced) {
      first_in_line = false;
    }
  }
  if (first_in_line && best->task->desired() < up()) promote(slot, *best->task);
}

const TaskWithSpec* Reconciler::best_of(const Slot& slot, bool dirty) const {
  const TaskWithSpec* best = nullptr;
  for (const TaskWithSpec& entry : slot.tasks) {
    if (!live(*entry.task) || astray(entry) || dirty_(entry) != dirty) continue;
    // Of two outdated specs that both run, the later one is unproven: a canary that a revert has ended, for example.
    const bool run_other_specs = dirty && best != nullptr && running(*entry.task) && running(*best->task) &&
                                 entry.spec->version() != best->spec->version();
    if (run_other_specs ? entry.spec->version() < best->spec->version()
                        : best == nullptr || better(*entry.task, *best->task))
      best = &entry;
  }
  return best;
}

bool Reconciler::better(const Task& a, const Task& b) {
  if (a.status().state() != b.status().state()) return a.status().state() > b.status().state();
  return a.replaces() == b.id();
}

// True if `best` is moving to another node, and `other` is its successor and can be placed. A successor that is still
// held back is not needed if `best` can stay: its node was drained and is active again.
bool Reconciler::comes_after(const Task& other, const Task& best) {
  const bool stuck = other.status().state() == TASK_PENDING && !other.status().error().empty();
  return other.replaces() == best.id() && other.desired() >= TASK_RUNNING && !stuck;
}

// With stop-first, the old task runs until the new one is prepared, so that the slot is not empty during a pull. Not if
// the scheduler has found no node for the new one: it may need what the old one holds. A paused update does not make
// room for a retry: an earlier attempt has failed, and the retry will probably fail too.
bool Reconciler::waits_for_image(const TaskWithSpec& old, const TaskWithSpec& next) const {
  const TaskStatus& status = next.task->status();
  const bool is_paused_retry = is_paused(*in_.service) && next.task->replaces() != old.task->id();
  const bool is_stuck = status.state() == TASK_PENDING && !status.error().empty() && !is_paused_retry;
  return dirty_(old) && running(*old.task) && next.task->desired() < up() && status.state() < TASK_READY && !is_stuck &&
         !starts_first() &&
         image_pins::pin_or_name(old.spec->spec().task()) != image_pins::pin_or_name(next.spec->spec().task());
}

// The old task also runs while the new one waits for other services, such as a migration that may fail.
bool Reconciler::waits_for_others(const TaskWithSpec& old, const TaskWithSpec& next) const {
  const TaskStatus& status = next.task->status();
  return status.state() <= TASK_PENDING && dirty_(old) && running(*old.task) &&
         (status.error().empty() || waited_for_service(*next.task)) && !service::depends_on(spec_).empty();
}

bool Reconciler::outlived(const TaskWithSpec& other, const TaskWithSpec& best) {
  if (!dirty_(other)) return !comes_after(*other.task, *best.task);  // same spec: one task is enough
  if (other.task->status().state() < TASK_ASSIGNED) return true;     // an older spec, not yet on a node: not needed
  const bool held_for_it = best.task->replaces() == other.task->id() && best.task->desired() < up();
  const bool start_first = starts_first() && !held_for_it;
  if (start_first) return running(*best.task) || (takes_its_place(other, best) && makes_room(other, best));
  return makes_room(other, best);
}

// Stopping the old task may free what the new one waits for, if its node suits the new one otherwise (constraints,
// platform, plugins). If not, it runs until the new one is placed; in Swarm a typing error costs replicas.
bool Reconciler::makes_room(const TaskWithSpec& old, const TaskWithSpec& waiting) {
  if (waiting.task->status().state() >= TASK_ASSIGNED) return true;
  if (!filters_) filters_.emplace(*waiting.spec);
  const Node& node = *find_node_(old.task->node_id());
  return node.spec().availability() == NodeSpec::ACTIVE && filters_->suits(node);
}

// `waiting` found no node, and the old task of its slot holds what it needs: a host-mode port, or the last place under
// the limit of replicas on a node. Swarm waits for ever; here the old task is stopped.
bool Reconciler::takes_its_place(const TaskWithSpec& old, const TaskWithSpec& waiting) {
  const TaskStatus& status = waiting.task->status();
  if (status.state() != TASK_PENDING || status.error().empty()) return false;
  const std::vector<std::uint32_t> held = Demand{*old.spec}.host_ports;
  const std::vector<std::uint32_t> wanted = Demand{*waiting.spec}.host_ports;
  if (std::ranges::find_first_of(held, wanted) != held.end()) return true;
  const std::uint64_t limit = waiting.spec->spec().task().placement().max_replicas();
  return limit != 0 && require_all_slots() && live_on(old.task->node_id()) >= limit;
}

std::uint64_t Reconciler::live_on(const std::string& node) {
  if (live_on_.empty())
    for (const TaskWithSpec& entry : in_.tasks) live_on_[entry.task->node_id()] += live(*entry.task) ? 1 : 0;
  return live_on_[node];
}

void Reconciler::promote(const Slot& slot, const Task& held) {
  if (job() && held.status().state() < TASK_ASSIGNED) return;  // it may be withdrawn
  const Promotion verdict = (owns_volumes_ ? promotion_with_volumes : promotion)(slot, held, find_node_, in_.now_ns);
  if (verdict.now) desire(held, up(), next_step(held.revision()));
  look_again(verdict.look_again_at_ns);
}

ReconcilePlan reconcile(const ReconcileInput& input) {
  if (input.service != nullptr && input.service->canary().active()) return reconcile_canary(input);
  const CauseMemory none;
  const CauseMemory& memory = input.memory == nullptr ? none : *input.memory;
  return input.service == nullptr ? remove_all(input, memory.of_removal()) : Reconciler{input, memory}.run();
}

bool only_came_up(const Task& before, const Task& now) {
  return before.node_id() == now.node_id() && before.desired() == now.desired() && live(now) &&
         before.status().state() <= now.status().state();
}

}  // namespace skein::plan
