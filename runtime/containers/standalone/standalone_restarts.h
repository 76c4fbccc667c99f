// StandaloneRestarts: restarts containers according to their restart policies (runtime/containers/restart_rule.h),
// after a delay that doubles while they end quickly.
//
// If a start fails, it is tried again in the same way: the container's network may belong to a swarm that is not
// available yet. Threads: any; one of its own for the delays, some for starts. Invariant: nothing begins after close().
#pragma once
#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "runtime/containers/crun_executor.h"
#include "runtime/system/work_pool.h"

namespace skein {

class StandaloneRestarts {
 public:
  struct Steps {  // both block
    std::function<std::shared_ptr<void>(const TaskId&)> lock;
    std::function<Result<void>(const ContainerRecord&)> start;  // called with the container's lock
  };
  StandaloneRestarts(CrunExecutor& executor, Steps steps);
  ~StandaloneRestarts() { close(); }

  void begin_again(const ContainerRecord& ended);  // after its delay; a repeated call for the same end has no effect
  // Call it with the container's lock when a user starts or stops it. True: a restart was pending.
  bool forget(const TaskId& container);
  void close();

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Waiting {
    std::int64_t delay_ms = 0;
    Time due = Time::max();  // max: not waiting, because it was started
  };
  void wait(const std::string& task, std::int64_t ran_ns);
  void run();
  void start(const std::string& task);
  void begin(const std::string& task);

  CrunExecutor& executor_;
  const Steps steps_;
  std::mutex mutex_;  // guards what follows
  std::condition_variable changed_;
  std::map<std::string, Waiting> containers_;  // by task id
  bool closed_ = false;
  WorkPool starts_{2};
  std::thread thread_;
};

}  // namespace skein
