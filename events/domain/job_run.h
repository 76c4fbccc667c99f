// JobRun: how far the present run of a job has come, by its tasks. Pure.
//
// A slot may have several complete tasks, because a node that was given up can still report one. Its newest task
// decides, as in the planner. Tasks that are to be removed do not count.
#pragma once
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "events/proto/state.pb.h"

namespace skein {

class JobRun {
 public:
  struct Slots {
    std::uint64_t open = 0;  // a task is to run there, or the planner has not seen its end yet
    std::uint64_t completed = 0;
    std::uint64_t failed = 0;  // and not tried again, by the restart policy
  };

  // It refers to the job and to the tasks that are added, which must outlive it.
  explicit JobRun(const Service& job) : job_{job} {}
  void add(const Task& task);
  Slots count() const;

 private:
  const Service& job_;
  std::map<std::pair<std::uint64_t, std::string_view>, const Task*> newest_;  // by slot, or by node
};

}  // namespace skein
