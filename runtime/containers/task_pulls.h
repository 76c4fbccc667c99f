// TaskPulls: the pulls that tasks wait for. Tasks that need the same image share one pull, which is cancelled when the
// last of them stops waiting.
//
// Each `done` is called exactly once. A cancelled task is answered at once, whatever its pull is doing.
// Threads: any. `done` runs on the thread of the pull or of a caller, and must not block.
#pragma once
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>

#include "events/base/result.h"
#include "runtime/system/mutex.h"
#include "runtime/system/work_pool.h"

namespace skein {

class TaskPulls {
 public:
  using Pull = std::function<Result<void>(const std::stop_token& stop)>;
  using Outcome = std::optional<Result<void>>;  // nullopt: the task is cancelled
  using Done = std::function<void(const Outcome&)>;

  explicit TaskPulls(std::size_t threads) : pullers_{threads, WorkPool::Stalls::replaced} {}

  // Starts `pull`, unless one with this key is in progress. REQUIRES that the task is not waiting.
  void join(const std::string& task, const std::string& key, Pull pull, Done done);
  // Answers the task if it waits, and each of its join() calls until the matching end_cancel().
  void begin_cancel(const std::string& task);
  void end_cancel(const std::string& task);
  // Stops all pulls, and answers the waiting tasks as cancelled.
  void cancel_waiting();
  // Stops all pulls and starts no more. Their tasks get no answer, so that none fails because the daemon ends.
  void suspend();
  // As cancel_waiting(), also for all later tasks.
  void cancel_all();
  // Waits for all pulls, including those that are cancelled.
  void close() { pullers_.close(); }

 private:
  struct Shared {
    std::stop_source stop;
    std::map<std::string, Done> waiting;  // by task
  };
  void run(const std::string& key, const Pull& pull, const std::stop_token& stop);

  Mutex mutex_;
  std::map<std::string, Shared> pulls_ GUARDED_BY(mutex_);  // by key
  std::multiset<std::string> cancelled_ GUARDED_BY(mutex_);
  bool is_suspended_ GUARDED_BY(mutex_) = false;
  bool cancels_all_ GUARDED_BY(mutex_) = false;
  WorkPool pullers_;
};

}  // namespace skein
