// Reconciler: one run of the planner for one service (reconcile.h). Its parts:
//
//   reconcile.cpp        replaces tasks that ended or are outdated; leaves one task in each slot
//   reconcile_slots.cpp  which slots the service needs: by number, or by node
//   reconcile_causes.cpp the cause of each decision
//   reconcile_steady.cpp which slots the next plans need not look at
// Included by these files only. Pure; holds references to its input.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/placement/place_filter.h"
#include "actors/plan/service/cause_memory.h"
#include "actors/plan/service/dirty.h"
#include "actors/plan/service/failover.h"
#include "actors/plan/service/reconcile.h"
#include "actors/plan/service/restart.h"
#include "actors/plan/service/roll_out.h"
#include "events/domain/service.h"
#include "events/domain/spec/cron.h"
#include "events/domain/spec/owned_volumes.h"
#include "events/domain/spec/skein_labels.h"

namespace skein::plan {

// The task whose end or move has left the slot empty; nullptr if the slot was removed. REQUIRES that it is empty.
const Task* last_holder(const Slot& slot);

class Reconciler {
 public:
  Reconciler(const ReconcileInput& input, const CauseMemory& memory)
      : in_{input},
        memory_{memory},
        spec_{input.service->spec()},
        failover_{spec_, input.find_node, input.now_ns},
        find_node_{[this](std::string_view id) { return failover_.find(id); }},
        dirty_{*input.service, input.find_node, input.verdicts},
        cron_{service::cron_of(spec_)},
        owns_volumes_{service::owns_volumes(spec_)} {
    if (job()) let_go_of_earlier_runs();
    slots_ = group_by_slot(*input.service, job() ? of_this_run_ : input.tasks);
  }

  ReconcilePlan run();

 private:
  bool job() const { return service::is_job(spec_); }
  bool replicated() const { return service::is_replicated(spec_); }
  // The desired state of a task that is to run.
  TaskState up() const { return job() ? TASK_COMPLETE : TASK_RUNNING; }

  void desire(const Task& task, TaskState desired, const DecisionCause& cause, const char* why = "");
  void look_again(std::int64_t at_ns);
  bool is_new(const SlotKey& key) const { return new_keys_.contains(key); }
  void create(const SlotKey& key, TaskState desired, std::int64_t not_before_ns, const Task* replaces,
              DecisionCause cause);
  const Slot* find_slot(const SlotKey& key) const;
  void let_go_of_earlier_runs();
  bool is_calm() const;
  void keep_time();

  void mend(Slot& slot);
  void withdraw_needless_attempt(Slot& slot);
  bool succeeds(const TaskWithSpec& other, const TaskWithSpec& gone) const;
  bool done(const Task& task) const { return job() && task.status().state() == TASK_COMPLETE; }
  bool too_early(const Slot& slot, const TaskWithSpec& entry);
  bool astray(const TaskWithSpec& entry) const;
  bool displaced(const TaskWithSpec& entry) const;
  bool replace(const Slot& slot, const TaskWithSpec& entry);
  bool may_come_back(const Slot& slot, const TaskWithSpec& entry) const;

  // A slot counts while it has a live or new task, or one that has ended for good under the current spec.
  bool counts(const Slot& slot) const { return active(slot) || done_for_good(slot); }
  bool active(const Slot& slot) const;
  bool done_for_good(const Slot& slot) const;

  void fit_replicas();
  std::uint64_t slots_wanted() const;
  void forget_dead_slots();
  std::uint64_t room_for_new(const std::vector<Slot*>& counted) const;
  void add_slots(std::uint64_t filled, std::uint64_t missing);
  void fill(const SlotKey& key, DecisionCause cause);
  const Task* still_there(const Slot& slot) const;

  void drop_slots(const std::vector<Slot*>& counted, std::size_t surplus);
  void remove_slot(Slot& slot, const DecisionCause& cause);
  static bool runs(const Slot& slot);
  static std::string node_of(const Slot& slot);

  bool node_fits(const std::string& id) const;
  void fit_nodes();
  void leave_node(Slot& slot);

  void roll();
  bool deserted(const Slot& slot) const;
  bool is_on_paused_node(const Slot& slot) const;
  bool starts_first() const;
  void renew(const Slot& slot, bool start_first);

  void rebalance();

  void settle(const Slot& slot);
  const TaskWithSpec* best_of(const Slot& slot, bool dirty) const;
  static bool better(const Task& a, const Task& b);
  static bool comes_after(const Task& other, const Task& best);
  bool waits_for_image(const TaskWithSpec& old, const TaskWithSpec& next) const;
  bool waits_for_others(const TaskWithSpec& old, const TaskWithSpec& next) const;
  bool outlived(const TaskWithSpec& other, const TaskWithSpec& best);
  bool makes_room(const TaskWithSpec& old, const TaskWithSpec& waiting);
  bool takes_its_place(const TaskWithSpec& old, const TaskWithSpec& waiting);
  std::uint64_t live_on(const std::string& node);
  void promote(const Slot& slot, const Task& held);

  std::uint64_t slots_left_out() const { return in_.left_out ? in_.left_out->count : 0; }
  // Must precede a decision that looks at steady slots. If some are left out: marks the plan, returns false.
  bool require_all_slots() { return !(plan_.needs_all_slots = slots_left_out() > 0); }
  void find_steady_slots();
  bool has_completed(const Slot& slot, const TaskWithSpec& holder) const;
  bool runs_steadily(const Slot& slot, const TaskWithSpec& holder) const;

  const DecisionCause& because(Cause::Kind kind, const std::string& node = {});
  DecisionCause why_lost(const TaskWithSpec& entry);  // REQUIRES that it has ended or is astray
  DecisionCause why_outdated(const TaskWithSpec& entry);
  DecisionCause why_outlived(const TaskWithSpec& other, const TaskWithSpec& best);
  DecisionCause why_vacant(const Slot& slot);
  DecisionCause why_wanted_on(const std::string& node, const Slot* slot);
  DecisionCause why_progress(const RollOut& out);

  const ReconcileInput& in_;
  const CauseMemory& memory_;
  std::map<std::pair<Cause::Kind, std::string>, DecisionCause> cause_;  // by because()
  const ServiceSpec& spec_;
  FailoverView failover_;
  FindNode find_node_;  // by failover_
  Dirty dirty_;
  std::optional<CronSchedule> cron_;  // of a job that runs by a schedule
  bool owns_volumes_;
  bool ends_tasks_outside_slots_ = false;
  std::vector<TaskWithSpec> of_this_run_;  // a job's tasks of its current iteration
  std::vector<Slot> slots_;
  std::set<SlotKey> new_keys_;                    // of plan_.new_tasks
  std::set<SlotKey> resting_;                     // slots whose restart delay is not over
  std::optional<Filters> filters_;                // of the current spec; set on first use
  std::map<std::string, std::uint64_t> live_on_;  // tasks of this service by node; filled on first use
  ReconcilePlan plan_;
};

}  // namespace skein::plan
