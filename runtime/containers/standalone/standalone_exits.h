// StandaloneExits: handles the end of a standalone container: releases its network sandbox, and removes it (--rm) or
// restarts it by its restart policy.
//
// A caller that prepares or starts a container holds it meanwhile; its state after that decides what to do. Threads:
// any. The executor reports ends on threads that must not block, so the work is done on threads of this object.
// Invariant: nothing begins after close(); the next start of the daemon does what is left.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "runtime/containers/crun_executor.h"
#include "runtime/system/work_pool.h"

namespace skein {

class StandaloneExits : public std::enable_shared_from_this<StandaloneExits> {
 public:
  struct Steps {
    std::function<void(const TaskId&)> leave_sandbox;
    std::function<void(const ContainerRecord&)> remove;
    std::function<void(const ContainerRecord&)> begin_again;
  };
  StandaloneExits(CrunExecutor& executor, Steps steps) : executor_{executor}, steps_{std::move(steps)} {}

  void follow(const TaskId& container);  // handles its next end
  std::shared_ptr<void> hold(const TaskId& container);
  void close();  // waits for work in progress

 private:
  void look_later(const TaskId& container);
  void look(const TaskId& container);

  CrunExecutor& executor_;
  const Steps steps_;
  std::mutex mutex_;  // also held while a sandbox is released, so that hold() waits for that
  std::map<std::string, int> held_;
  std::mutex closing_;  // guards closed_ and posting
  bool closed_ = false;
  WorkPool work_{2};
};

}  // namespace skein
