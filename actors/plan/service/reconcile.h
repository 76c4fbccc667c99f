// Reconcile: what a service wants done next, from its spec and its tasks. The orchestrators' one policy.
//
// plan(wanted = service, seen = its tasks and the nodes) -> new tasks, changes of desired states, progress. Run again
// after every change: it keeps nothing, so a new leader that looks at the same state decides the same. What it asks for
// is done when the log shows it; the caller does not ask again for what is already under way.
//
// Source: swarmkit manager/orchestrator/{replicated,global,jobs,update,restart,constraintenforcer}.
// Invariants: at most one new task a slot in one plan; a task makes way for its successor only when the log has that
// one; a change never lowers a desired state; a slot whose task ended and may not be restarted stays ended until the
// service's spec changes; a job's tasks are of its current iteration, or to be removed. Pure: no clock, no chance.
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "actors/plan/service/decision_cause.h"
#include "actors/plan/service/slots.h"

namespace skein::plan {

class CanaryWatch;
class CauseMemory;
struct SpecVerdicts;

struct NewTask {
  SlotKey key;
  TaskState desired = TASK_RUNNING;
  std::int64_t start_not_before_ns = 0;
  std::string replaces;
  DecisionCause cause = {};
  bool implies_cause = false;      // the object of `cause` is its node, its predecessor, or the node of that one
  std::uint64_t spec_version = 0;  // 0: the service's
};
struct DesiredChange {
  std::string task_id;
  TaskState desired = TASK_SHUTDOWN;
  std::string why;  // for people, of an eviction; else empty
  DecisionCause cause = {};
};

// For slot_planner.h.
struct SteadySlot {
  SlotKey key;
  bool is_outdated = false;
};
struct LeftOutSlots {
  std::uint64_t count = 0;     // steady slots whose tasks are not in the input
  std::string_view is_steady;  // a byte for each slot number: 1 or 0; those past its end are not
};

struct ReconcileInput {
  const Service* service = nullptr;  // nullptr: the service was removed, its tasks must go
  std::vector<TaskWithSpec> tasks;
  FindNode find_node;
  std::vector<const Node*> nodes;  // in id order, for global and rebalanced services; SlotPlanner omits some
  std::int64_t now_ns = 0;
  const CauseMemory* memory = nullptr;  // only for the causes; it changes no decision
  const CanaryWatch* watch = nullptr;   // nullptr: nothing was counted, and no time has passed
  std::optional<LeftOutSlots> left_out = {};
  SpecVerdicts* verdicts = nullptr;  // saves comparisons; it changes no decision
};

struct ReconcilePlan {
  std::vector<NewTask> new_tasks;
  std::vector<DesiredChange> desired_changes;
  std::optional<UpdateStatus> progress;
  std::optional<Canary> canary;  // never together with `progress`
  DecisionCause progress_cause;
  std::set<std::string> needs_reports_of;  // nodes: `progress` or `canary` relies on their new tasks still running
  bool roll_back = false;
  std::int64_t job_due_at_ns = 0;     // set: a job's schedule says that it runs once more
  std::int64_t look_again_at_ns = 0;  // 0: only when something changes
  bool calm = false;                  // nor then, as long as tasks do nothing but come up (only_came_up)
  std::vector<SteadySlot> steady;     // only if the input has `left_out`
  bool needs_all_slots = false;       // slots were left out, and so only `steady` is valid
};

ReconcilePlan reconcile(const ReconcileInput& input);

// The task is where it was and as it was to be, and has got further, at most to running.
bool only_came_up(const Task& before, const Task& now);

}  // namespace skein::plan
