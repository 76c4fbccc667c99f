// NamedTasks: the tasks whose lines this daemon has lately sent with their ids.
//
// Docker's client inspects the task of each line, and fails if there is none. The cluster may have forgotten the task,
// so it is remembered here, for an hour and up to a fixed number. Threads: any; calls wait for the job that owns it.
#pragma once
#include <chrono>
#include <list>
#include <map>
#include <string>

#include "events/views/view.h"
#include "runtime/containers/logs/scope_logs.h"
#include "runtime/system/work_pool.h"

namespace skein {

class NamedTasks {
 public:
  void remember(const std::string& task_id, const TaskSource& source);
  // By its whole id; null: unknown. It has the ids of its service and its node, its slot, and the state "remove".
  TaskPtr recall(const std::string& task_id);

 private:
  struct Entry {
    std::string task_id;
    TaskSource source;
    std::chrono::steady_clock::time_point until;
  };
  void forget_old();

  WorkPool owner_{1};         // of the rest
  std::list<Entry> entries_;  // the oldest first
  std::map<std::string, std::list<Entry>::iterator> by_task_;
  bool has_timer_ = false;
};

// The one of this process. It is created by the first call, and lives until the process exits.
NamedTasks& named_tasks();

}  // namespace skein
