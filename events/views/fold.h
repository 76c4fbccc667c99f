// Fold: one record's way into the tables of a View. Private to events/views.
//
// Each event goes to its aggregate's evolve (events/domain); this class finds the state, makes it writable, keeps the
// names, groups and specs in step and collects what changed. All but tasks are folded first, so that a task may be born
// in the same record as its spec, in whatever order the events stand.
#pragma once
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "events/domain/decision.h"
#include "events/proto/record.pb.h"
#include "events/views/string_hash.h"
#include "events/views/upcasters.h"
#include "events/views/view_state.h"

namespace skein {

class Fold {
 public:
  Fold(ViewTables& tables, const Record& record, const Upcasters& upcasters = Upcasters::released());
  std::vector<Change> run();
  void run_without_changes();

 private:
  void fold_all_but_tasks();
  void finish();
  void fold(Aggregate kind, const Event& event);
  void fold_log(const Event& event);
  void fold_erasure(const Event& event);
  void fold_clock_step(const ClockStepped& stepped);  // REQUIRES: the only event of its record
  void fold_node(const Event& event);
  void fold_cluster(const Event& event);
  void fold_singleton(Aggregate kind, const Event& event);
  void split_cluster(Cluster joined);
  void fold_service(const Event& event);
  void fold_task_with_change(const Event& event);
  // Takes and returns the number of the event's task, or kNone if it does not exist.
  TaskTable::Number fold_task(const Event& event, TaskTable::Number number);
  void fold_object(Aggregate kind, const Event& event);  // REQUIRES: the kind has a table
  template <class State>
  void fold_in(AggregateTable<State>& table, const AggregateRow& row, const Event& event);
  Change& change_of(Aggregate kind, const std::string& id);

  ViewTables& tables_;
  const std::optional<Record> lifted_;  // if it holds old kinds, or is erased
  const Record& record_;
  RecordHead head_;
  std::vector<Change> changes_;
  StringMap<std::size_t> places_;  // in changes_, of aggregates that are not tasks
  std::vector<TaskTable::Number> marked_;
};

}  // namespace skein
