// WorkPool: runs jobs in order of arrival, at most n at a time. Lanes: on top of it, one job at a time for each key.
//
// Threads start on demand and end after a few idle seconds, so an unused pool has none. The event loop starts and joins
// them: they do not inherit the namespaces, priority or signal mask of a thread that posts. A thread stays while a
// program that it has spawned has not been waited for, because the program would die with it (process.h).
// WorkPool{1} runs its jobs one after the other, and can own state that blocking work changes.
//
// Jobs that can wait (cleaning up) let the others go first, but get every eighth turn. An exception ends only its job,
// and is logged; a job that owes an answer catches its own (runtime/attempts/caught.h).
// Threads: post from any, also from inside a job. The event loop may post, but must not wait for a job.
#pragma once
#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <future>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <vector>

#include "runtime/system/mutex.h"
#include "runtime/system/watcher.h"

namespace skein {

class WorkPool {
 public:
  using Job = std::function<void()>;
  enum class Urgency : unsigned char { now, can_wait };
  // With `replaced`, a job that has been asleep for long (stall_detector.h) gives up its place to a job that waits.
  enum class Stalls : unsigned char { kept, replaced };
  struct Threads {
    std::chrono::milliseconds idle_time{3000};
    std::size_t stack_bytes = 0;  // 0: the system's default
  };

  explicit WorkPool(std::size_t places, Stalls stalls = Stalls::kept);
  WorkPool(std::size_t places, Stalls stalls, const Threads& threads);
  ~WorkPool();
  WorkPool(const WorkPool&) = delete;
  WorkPool& operator=(const WorkPool&) = delete;

  // Drops the job if close() has finished.
  void post(Job job, Urgency urgency = Urgency::now);
  // Drops the job if close() is called before it is due.
  void post_after(std::chrono::nanoseconds delay, Job job);
  // Posts `work`, waits, and returns its result or throws its exception. Inside a job of this pool it runs at once.
  // Throws std::future_error if close() has finished.
  template <class Work>
  std::invoke_result_t<Work&> call(Work&& work) {
    if (is_current()) return work();
    auto task = std::make_shared<std::packaged_task<std::invoke_result_t<Work&>()>>(std::ref(work));
    auto result = task->get_future();
    post([task = std::move(task)] { (*task)(); });
    return result.get();
  }
  // Whether the caller is a job of this pool.
  bool is_current() const;
  // Runs what is queued and what those jobs post, then joins the threads. May be called repeatedly, but not by a job.
  void close();

 private:
  struct Worker;
  enum class Phase : unsigned char { open, closing, closed };

  int start_thread(Worker& worker);  // returns an error number
  void serve(Worker& worker);
  Job next_job(Worker& worker);
  Job take() REQUIRES(mutex_);
  std::size_t startable_jobs() const REQUIRES(mutex_);
  void dispatch() REQUIRES(mutex_);
  // These three run on the event loop.
  void start_threads();
  void join_ended();
  void find_stalls();

  const std::size_t places_;
  const Stalls stalls_;
  const Threads threads_;
  Watcher watcher_;

  Mutex mutex_;
  CondVar drained_;
  Phase phase_ GUARDED_BY(mutex_) = Phase::open;
  std::deque<Job> jobs_ GUARDED_BY(mutex_), can_wait_ GUARDED_BY(mutex_);
  std::size_t passed_over_ GUARDED_BY(mutex_) = 0;  // turns that the first job in can_wait_ has given up
  std::list<Worker> workers_ GUARDED_BY(mutex_), ended_ GUARDED_BY(mutex_);
  std::vector<Worker*> idle_ GUARDED_BY(mutex_);   // the last one is woken first, so that spare threads end
  std::size_t running_ GUARDED_BY(mutex_) = 0;     // jobs that use a place
  std::size_t on_the_way_ GUARDED_BY(mutex_) = 0;  // threads that were woken or started and have not looked for a job
  bool start_posted_ GUARDED_BY(mutex_) = false;
  bool stall_check_posted_ GUARDED_BY(mutex_) = false;
  std::chrono::steady_clock::time_point last_progress_ GUARDED_BY(mutex_);
};

// Runs work(0) to work(count - 1), each on a thread of its own, and waits for all. Then throws the first exception.
void run_in_parallel(std::size_t count, const std::function<void(std::size_t)>& work);

namespace detail {
void run_on_new_thread(const std::function<void()>& work);
}

// Runs `work` on a new thread that ends with it, and returns its result or throws its exception. For work that changes
// its thread for good (setns, unshare, chroot, priority). The thread begins in the caller's namespaces.
template <class Work>
std::invoke_result_t<Work&> on_scratch_thread(Work&& work) {
  std::packaged_task<std::invoke_result_t<Work&>()> task{std::ref(work)};
  auto result = task.get_future();
  detail::run_on_new_thread(std::ref(task));
  return result.get();
}

// A lane's turn is a token: the next job of that key begins when the last copy of the token has gone. So a job may hand
// its work on (to a pull, to another pool) and keep its turn.
class Lanes {
 public:
  using Turn = std::shared_ptr<void>;
  using Job = std::function<void(Turn)>;
  explicit Lanes(WorkPool& pool) : pool_{pool} {}

  void post(const std::string& key, Job job, WorkPool::Urgency urgency = WorkPool::Urgency::now);
  // Returns once no lane has a job, waiting or under way.
  void wait_until_idle();

 private:
  struct Waiting {
    Job job;
    WorkPool::Urgency urgency;
  };
  void run_next(const std::string& key);
  void finished(const std::string& key);

  WorkPool& pool_;
  Mutex mutex_;
  CondVar idle_;
  std::map<std::string, std::deque<Waiting>> lanes_ GUARDED_BY(mutex_);  // a lane is there while it is busy
};

}  // namespace skein
