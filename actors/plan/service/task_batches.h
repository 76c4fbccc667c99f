// Task batches: the new tasks of a plan, divided into records. A record has one cause.
//
// Tasks share a record if the same record caused them. The records of a service are written one after the other, so
// with many causes at once (a thousand tasks fail) the tasks share a record if the kind of their cause is the same.
// Such a record names no object and no index: each task's cause is about its predecessor or its node. Pure.
#pragma once
#include <cstddef>
#include <vector>

#include "actors/plan/service/reconcile.h"
#include "events/proto/events.pb.h"

namespace skein::plan {

inline constexpr std::size_t kTasksPerRecord = 1000;
inline constexpr std::size_t kCausesPerPlan = 32;  // more are not logged one by one

struct TaskBatch {
  DecisionCause cause;
  std::vector<NewTask> tasks;  // in the order of the plan
};

std::vector<TaskBatch> in_batches(std::vector<NewTask> tasks);
TaskCreated creation_of(const Service& service, const NewTask& task);

}  // namespace skein::plan
