#include "actors/plan/service/roll_out.h"
#include "events/domain/service_dirty.h"

#include <fmt/format.h>
#include <algorithm>
#include <map>

#include "events/domain/spec/skein_labels.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kLateReportMax_ns = 300'000'000'000;  // after the end of an update

bool rolling_back(const Service& service) {
  return service.update_status().state() == UpdateStatus::ROLLBACK_STARTED ||
         service.update_status().state() == UpdateStatus::ROLLBACK_PAUSED;
}

std::int64_t monitor_ns(const UpdateConfig& policy) {
  return policy.monitor_ns() > 0 ? policy.monitor_ns() : kMonitorDefault_ns;
}

// What a roll-out sees when it looks at one slot. A new task is one of the current spec that was created since it
// began.
struct SlotFacts {
  const Slot* slot = nullptr;
  bool dirty = false;  // still to be renewed: what lives there is of another spec
  const Task* first_new = nullptr;
  bool gave_up = false;          // a new task ended by itself: what comes after it is a restart
  bool coming = false;           // its replacement is on its way up
  bool starting = false;         // a task of the current spec is on its way up, also a first one
  bool old_running = false;      // a task of another spec serves there
  std::int64_t up_since = 0;     // of the new task, if it runs
  const Task* failed = nullptr;  // a new task that ended early
  const Task* up = nullptr;      // the new task, if it runs
};

// Ended by itself before it ran, or within the monitor after it began to.
bool failed_early(const Task& task, std::int64_t monitor) {
  if (!ended_by_itself(task)) return false;
  return task.running_since_ns() == 0 || task.status().at_ns() - task.running_since_ns() <= monitor;
}

void look_at_new(const Task& task, std::int64_t monitor, SlotFacts& facts) {
  facts.first_new = &task;  // the newest comes first
  facts.gave_up |= ended_by_itself(task);
  if (facts.failed == nullptr && failed_early(task, monitor)) facts.failed = &task;
  if (!running(task)) return;
  facts.up_since = task.running_since_ns();
  facts.up = &task;
}

// When the slot had its turn: its new task runs, or the first one did not stay. 0: not yet, or there was nothing to
// renew.
std::int64_t done_at(const SlotFacts& facts) {
  const Task* first = facts.first_new;
  if (first == nullptr || first->replaces().empty()) return 0;
  if (!facts.gave_up) return facts.up_since;
  return first->running_since_ns() != 0 ? first->running_since_ns() : first->status().at_ns();
}

SlotFacts look_at(const Service& service, const Slot& slot, const IsDirty& is_dirty) {
  const std::int64_t monitor = monitor_ns(policy_of(service));
  SlotFacts facts{&slot};
  bool any_live = false;
  bool any_clean = false;
  for (const TaskWithSpec& entry : slot.tasks) {
    const Task& task = *entry.task;
    const bool dirty = is_dirty(entry);
    if (!dirty && is_new(service, task)) look_at_new(task, monitor, facts);
    if (!live(task)) continue;
    any_live = true;
    any_clean |= !dirty;
    facts.old_running |= dirty && running(task);
    facts.starting |= !dirty && !running(task);
    facts.coming |= !dirty && !running(task) && !task.replaces().empty();
  }
  facts.coming &= !facts.gave_up;
  facts.dirty = any_live && !any_clean && !facts.gave_up;
  return facts;
}

UpdateStatus changed(const Service& service, UpdateStatus::State state, std::string message, std::int64_t now_ns) {
  UpdateStatus status = service.update_status();
  if (status.started_at_ns() == 0) status.set_started_at_ns(now_ns);
  status.set_state(state);
  status.set_message(std::move(message));
  status.clear_failed_task();
  const bool is_over = state == UpdateStatus::COMPLETED || state == UpdateStatus::ROLLBACK_COMPLETED;
  status.set_completed_at_ns(is_over ? now_ns : 0);
  return status;
}

// The update was called complete while a node could not report: a task had failed by then, and no plan has seen it yet.
bool has_late_failure(const Service& service, const std::vector<SlotFacts>& seen, std::int64_t now_ns) {
  const UpdateStatus& status = service.update_status();
  if (status.state() != UpdateStatus::COMPLETED || now_ns - status.completed_at_ns() > kLateReportMax_ns) return false;
  return std::ranges::any_of(seen, [&](const SlotFacts& facts) {
    return facts.failed != nullptr && wanted(*facts.failed) &&
           facts.failed->status().at_ns() < status.completed_at_ns();
  });
}

// Tasks of a version before the previous spec still run, and no task of the previous spec has outlasted the monitor.
bool is_previous_unproven(const Service& service, const std::vector<SlotFacts>& seen, std::int64_t now_ns) {
  Service previous;
  *previous.mutable_spec() = service.previous_spec();
  std::map<std::uint64_t, bool> is_previous;  // by spec version
  bool has_older = false;
  for (const SlotFacts& facts : seen)
    for (const TaskWithSpec& entry : facts.slot->tasks) {
      const Task& task = *entry.task;
      const auto [known, is_first] = is_previous.try_emplace(entry.spec->version());
      if (is_first)
        known->second = !tasks_dirty(*entry.spec, previous) || only_placement_differs(*entry.spec, previous);
      const std::int64_t until_ns = running(task) ? now_ns : task.status().at_ns();
      const bool has_lasted =
          task.running_since_ns() != 0 && until_ns - task.running_since_ns() > monitor_ns(previous.spec().update());
      if (known->second && has_lasted) return false;
      has_older |= !known->second && running(task) && task.spec_version() < service.previous_spec_version();
    }
  return has_older;
}

// Null: the rollback is allowed.
const char* why_no_rollback(const Service& service, const std::vector<SlotFacts>& seen, std::int64_t now_ns) {
  if (!tasks_differ(service.spec(), service.previous_spec())) return "the previous spec has the same tasks";
  if (!is_previous_unproven(service, seen, now_ns)) return nullptr;
  return "no task of the previous spec has run for the monitor time, and older tasks still run";
}

// Too many failures? Fills `out` with what the policy's failure action asks for.
bool judge_failures(const Service& service, const std::vector<SlotFacts>& seen, std::int64_t now_ns, RollOut& out) {
  const UpdateConfig& policy = policy_of(service);
  if (policy.failure_action() == UpdateConfig::CONTINUE) return false;
  if (!under_way(service) && !has_late_failure(service, seen, now_ns)) return false;
  const Task* last = nullptr;
  double failed = 0;
  double all = 0;  // slots that are this roll-out's business
  for (const SlotFacts& facts : seen) {
    if (facts.dirty || facts.first_new != nullptr) ++all;
    if (facts.failed == nullptr) continue;
    last = facts.failed;
    ++failed;
  }
  if (last == nullptr || failed / all <= policy.max_failure_ratio()) return false;
  out.failed = last;
  const std::string why = fmt::format("due to failure or early termination of task {}", last->id());
  const bool wants_rollback =
      policy.failure_action() == UpdateConfig::ROLLBACK && !rolling_back(service) && service.has_previous_spec();
  if (const char* obstacle = wants_rollback ? why_no_rollback(service, seen, now_ns) : nullptr) {
    out.status = changed(service, UpdateStatus::PAUSED,
                         "update paused " + why + "; not rolled back, because " + obstacle, now_ns);
  } else if (wants_rollback) {
    out.roll_back = true;
    out.status = changed(service, UpdateStatus::ROLLBACK_STARTED, "update rolled back " + why, now_ns);
  } else {
    out.status = rolling_back(service)
                     ? changed(service, UpdateStatus::ROLLBACK_PAUSED, "rollback paused " + why, now_ns)
                     : changed(service, UpdateStatus::PAUSED, "update paused " + why, now_ns);
    out.status->set_failed_task(last->id());
  }
  return true;
}

// Slots taken up by this roll-out at the moment: coming up, or done for less than rest_ns().
std::size_t busy(const std::vector<SlotFacts>& seen, const Service& service, std::int64_t now_ns, RollOut& out) {
  std::size_t count = 0;
  for (const SlotFacts& facts : seen) {
    const bool may_fail = facts.up != nullptr && !facts.gave_up;
    const std::int64_t delay = may_fail ? rest_ns(service, *facts.up) : policy_of(service).delay_ns();
    const std::int64_t rested_at = done_at(facts) + delay;
    const bool resting = done_at(facts) != 0 && now_ns < rested_at;
    if (facts.coming || resting) ++count;
    if (resting && (out.look_again_at_ns == 0 || rested_at < out.look_again_at_ns)) out.look_again_at_ns = rested_at;
  }
  return count;
}

void choose(std::vector<SlotFacts>& seen, const Service& service, std::int64_t now_ns, RollOut& out) {
  const std::size_t taken = busy(seen, service, now_ns, out);
  const std::uint64_t parallelism = policy_of(service).parallelism();
  std::size_t room = parallelism == 0 ? seen.size() : parallelism > taken ? parallelism - taken : 0;
  // Slots that serve nobody go first: replacing them costs nothing.
  std::stable_sort(seen.begin(), seen.end(),
                   [](const SlotFacts& a, const SlotFacts& b) { return !a.old_running && b.old_running; });
  for (const SlotFacts& facts : seen) {
    if (!facts.dirty || room == 0) continue;
    out.replace.push_back(facts.slot);
    --room;
  }
}

// Everything is of the new spec: is the update over, or does the monitor still run?
void finish(const std::vector<SlotFacts>& seen, const Service& service, std::int64_t now_ns, RollOut& out) {
  std::int64_t last_start = service.update_status().started_at_ns();
  // A task that takes the place of one that waited for other services is a first task again, and is monitored too.
  const bool has_start_order = !service::depends_on(service.spec()).empty();
  for (const SlotFacts& facts : seen) {
    const bool is_monitored = has_start_order && facts.first_new != nullptr && !facts.gave_up;
    if (facts.coming || (is_monitored && facts.starting)) return;
    if (is_monitored) last_start = std::max(last_start, facts.up_since);
    last_start = std::max(last_start, done_at(facts));
  }
  const std::int64_t over = last_start + monitor_ns(policy_of(service));
  if (now_ns < over) {
    out.look_again_at_ns = over;
    return;
  }
  // Older tasks are left out: one with a volume may wait for its node forever, and would block the completion.
  const std::int64_t recent_ns = now_ns - monitor_ns(policy_of(service)) - kLateReportMax_ns;
  for (const SlotFacts& facts : seen)
    if (facts.up_since > recent_ns && facts.up != nullptr) out.needs_reports_of.insert(facts.up->node_id());
  out.status = rolling_back(service) ? changed(service, UpdateStatus::ROLLBACK_COMPLETED, "rollback completed", now_ns)
                                     : changed(service, UpdateStatus::COMPLETED, "update completed", now_ns);
}

}  // namespace

bool under_way(const Service& service) {
  const auto state = service.update_status().state();
  return state == UpdateStatus::UPDATING || state == UpdateStatus::ROLLBACK_STARTED;
}
bool is_paused(const Service& service) {
  const auto state = service.update_status().state();
  return state == UpdateStatus::PAUSED || state == UpdateStatus::ROLLBACK_PAUSED;
}
bool is_rolling(const Service& service) { return under_way(service) || is_paused(service); }

const UpdateConfig& policy_of(const Service& service) {
  static const UpdateConfig defaults = [] {
    UpdateConfig config;
    config.set_parallelism(1);
    return config;
  }();
  const ServiceSpec& spec = service.spec();
  if (rolling_back(service)) return spec.has_rollback() ? spec.rollback() : defaults;
  return spec.has_update() ? spec.update() : defaults;
}

bool is_new(const Service& service, const Task& task) {
  const std::int64_t began = service.update_status().started_at_ns();
  if (began == 0 || task.created_at_ns() < began) return false;
  // A scale or label change during an update sets a new version, so tasks of earlier versions count too. In a rollback
  // or with a canary they do not, because they may have another task spec.
  return task.spec_version() == service.spec_version() ||
         (task.created_at_ns() > began && service.update_status().state() == UpdateStatus::UPDATING &&
          !service.has_canary());
}

// The first group passes its monitor time before more is replaced. So only that group is created within this time.
std::int64_t rest_ns(const Service& service, const Task& task) {
  const UpdateConfig& policy = policy_of(service);
  const bool is_first = task.created_at_ns() < service.update_status().started_at_ns() + monitor_ns(policy);
  const bool is_judged = !rolling_back(service) && policy.failure_action() != UpdateConfig::CONTINUE;
  return std::max(policy.delay_ns(), is_first && is_judged ? monitor_ns(policy) : 0);
}

RollOut roll_out(const Service& service, const std::vector<Slot>& slots, const IsDirty& is_dirty, std::int64_t now_ns) {
  RollOut out;
  if (is_paused(service)) return out;
  std::vector<SlotFacts> seen;
  seen.reserve(slots.size());
  for (const Slot& slot : slots) seen.push_back(look_at(service, slot, is_dirty));
  if (judge_failures(service, seen, now_ns, out)) return out;
  const bool any_dirty = std::any_of(seen.begin(), seen.end(), [](const SlotFacts& s) { return s.dirty; });
  if (any_dirty && !under_way(service)) {
    out.status = changed(service, UpdateStatus::UPDATING, "update in progress", now_ns);
    out.status->set_started_at_ns(now_ns);
    return out;  // the first step waits for this to be in the log, so that its tasks count as this update's
  }
  if (any_dirty) {
    choose(seen, service, now_ns, out);
  } else if (under_way(service)) {
    finish(seen, service, now_ns, out);
  }
  return out;
}

}  // namespace skein::plan
