// SlotPlanner: makes the same plans as reconcile(), but passes it only the slots in which something is under way.
//
// A slot is steady if a plan only counts it: its one task runs on a good node, or has completed its part of a job. Such
// a slot is left out until one of its tasks or their nodes changes, or a roll-out is about to reach it.
// A SlotPlanner is valid for one revision of the service.
// Pure. It points to the owner's tasks and specs.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/plan/service/reconcile.h"

namespace skein::plan {

class SlotPlanner {
 public:
  static bool suits(const Service& service);
  // `nodes`: all of them for a global service, otherwise none.
  SlotPlanner(const Service& service, const std::vector<TaskWithSpec>& tasks, const std::vector<const Node*>& nodes);

  // When a task changes, remove its old state before that is freed, and add the new one.
  void add(const TaskWithSpec& entry);
  void remove(const Task& task);
  // When a node joins, changes or leaves. For a replicated service, the next plan() then scans all tasks once.
  void node_changed(const std::string& id);

  // Fills in the tasks, and the nodes for a global service. nullopt: this decision depends on all slots, so call
  // reconcile() with all tasks and nodes.
  std::optional<ReconcilePlan> plan(ReconcileInput& input);

 private:
  bool is_of_past_run(const Task& task) const;
  SlotKey key_of(const Task& task) const { return is_global_ ? SlotKey{0, task.node_id()} : SlotKey{task.slot(), {}}; }
  void forget_unfit_nodes(const ReconcileInput& input, const ReconcilePlan& plan);
  void open_slots_on_changed_nodes();
  void open(const SlotKey& key);
  void close(const SteadySlot& steady);

  const bool is_global_;
  const std::uint64_t run_;                             // of a job
  const TaskState past_desired_;                        // for the ended tasks of its earlier runs
  std::map<SlotKey, std::vector<TaskWithSpec>> tasks_;  // by slot; never empty
  std::set<SlotKey> open_;                              // the slots that are not steady
  std::set<SlotKey> outdated_;                          // steady ones whose task a roll-out has to replace
  std::set<std::string> vacant_;                        // nodes without a task of the global service that may need one
  std::set<std::string> changed_nodes_;                 // since the last plan of a replicated service
  std::string is_steady_;                               // as LeftOutSlots::is_steady
};

}  // namespace skein::plan
