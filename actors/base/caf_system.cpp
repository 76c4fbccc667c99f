#include "actors/base/caf_system.h"

#include <algorithm>
#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/policy/unprofiled.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/scheduler/coordinator.hpp>
#include <cstddef>

#include "actors/base/run_queue.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kStandbyPatience{2};

unsigned ordinary_workers() { return std::clamp(std::thread::hardware_concurrency(), 2U, 8U); }

// CAF's interface of a scheduling policy, over one RunQueue for all workers.
class RunQueuePolicy : public caf::policy::unprofiled {
 public:
  using Jobs = RunQueue<caf::resumable*>;

  struct coordinator_data {
    explicit coordinator_data(caf::scheduler::abstract_coordinator*) {}
    Jobs jobs{ordinary_workers(), kStandbyPatience};
    std::atomic<caf::actor_id> urgent = caf::invalid_actor_id;
  };
  struct worker_data {
    explicit worker_data(caf::scheduler::abstract_coordinator*) {}
  };

  void central_enqueue(auto* coordinator, caf::resumable* job) {
    Jobs& jobs = coordinator->data().jobs;
    const bool is_urgent = job->subtype() == caf::resumable::scheduled_actor &&
                           static_cast<caf::scheduled_actor*>(job)->id() == coordinator->data().urgent;
    jobs.push(job, served_ == &jobs ? &worker_ : nullptr, is_urgent);
  }
  void external_enqueue(auto* worker, caf::resumable* job) { central_enqueue(worker->parent(), job); }
  void internal_enqueue(auto* worker, caf::resumable* job) { central_enqueue(worker->parent(), job); }
  void resume_job_later(auto* worker, caf::resumable* job) { central_enqueue(worker->parent(), job); }

  caf::resumable* dequeue(auto* worker) {
    served_ = &worker->parent()->data().jobs;
    return served_->pop(worker_);
  }
  void before_shutdown(auto*) { served_->leave(worker_); }

  void foreach_resumable(auto*, auto) {}
  // `release` can make further actors runnable.
  void foreach_central_resumable(auto* coordinator, auto release) {
    Jobs& jobs = coordinator->data().jobs;
    for (auto left = jobs.drain(); !left.empty(); left = jobs.drain()) std::ranges::for_each(left, release);
  }

 private:
  // Not in worker_data, because anon_send() does not tell CAF that it runs on a worker.
  static inline thread_local Jobs* served_ = nullptr;
  static inline thread_local Jobs::Worker worker_;
};

using RunQueueScheduler = caf::scheduler::coordinator<RunQueuePolicy>;

}  // namespace

SystemConfig::SystemConfig() {
  load<RunQueueScheduler>();
  set("scheduler.max-threads", std::size_t{ordinary_workers()} + 1);
  // Actors take turns. Thousands of nodes and tasks each send to leadership in their turn, so it must handle as many
  // messages in its own. Otherwise its mailbox grows until heartbeats in it count as missed.
  set("scheduler.max-throughput", std::size_t{16384});
}

void set_urgent_actor(caf::actor_system& system, caf::actor_id actor) {
  if (auto* scheduler = dynamic_cast<RunQueueScheduler*>(&system.scheduler())) scheduler->data().urgent = actor;
}

}  // namespace skein
