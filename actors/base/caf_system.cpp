#include "actors/base/caf_system.h"

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/policy/unprofiled.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/scheduler/coordinator.hpp>
#include <cstddef>

#include "actors/base/run_queue.h"
#include "actors/base/spawn_in_class.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kStandbyPatience{2};

unsigned ordinary_workers() { return std::clamp(std::thread::hardware_concurrency(), 2U, 8U); }

JobClass class_of(const caf::resumable& job) {
  if (job.subtype() != caf::resumable::scheduled_actor) return JobClass::ordinary;
  const auto& actor = static_cast<const caf::scheduled_actor&>(job);
  if (actor.getf(flag_of(JobClass::urgent))) return JobClass::urgent;
  return actor.getf(flag_of(JobClass::bulk)) ? JobClass::bulk : JobClass::ordinary;
}

// CAF's interface of a scheduling policy, over one RunQueue for all workers.
class RunQueuePolicy : public caf::policy::unprofiled {
 public:
  using Jobs = RunQueue<caf::resumable*>;

  struct coordinator_data {
    explicit coordinator_data(caf::scheduler::abstract_coordinator*) {}
    Jobs jobs{ordinary_workers(), kStandbyPatience};
  };
  struct worker_data {
    explicit worker_data(caf::scheduler::abstract_coordinator*) {}
    Jobs::Worker own;
  };

  void central_enqueue(auto* coordinator, caf::resumable* job) { coordinator->data().jobs.push(job, class_of(*job)); }
  void external_enqueue(auto* worker, caf::resumable* job) { central_enqueue(worker->parent(), job); }
  void internal_enqueue(auto* worker, caf::resumable* job) { central_enqueue(worker->parent(), job); }
  void resume_job_later(auto* worker, caf::resumable* job) { central_enqueue(worker->parent(), job); }

  caf::resumable* dequeue(auto* worker) { return worker->parent()->data().jobs.pop(worker->data().own); }
  void before_shutdown(auto* worker) { worker->parent()->data().jobs.leave(worker->data().own); }

  void foreach_resumable(auto*, auto) {}
  // `release` can make further actors runnable.
  void foreach_central_resumable(auto* coordinator, auto release) {
    Jobs& jobs = coordinator->data().jobs;
    for (auto left = jobs.drain(); !left.empty(); left = jobs.drain()) std::ranges::for_each(left, release);
  }
};

using RunQueueScheduler = caf::scheduler::coordinator<RunQueuePolicy>;

}  // namespace

SystemConfig::SystemConfig() {
  load<RunQueueScheduler>();
  set("scheduler.max-threads", std::size_t{ordinary_workers()} + 2);  // for an urgent job, and for the disk
  // Actors take turns. Thousands of nodes and tasks each send to leadership in their turn, so it must handle as many
  // messages in its own. Otherwise its mailbox grows until heartbeats in it count as missed.
  set("scheduler.max-throughput", std::size_t{16384});
}

void run_blocking(caf::actor_system& system, const std::function<void()>& work) {
  RunQueuePolicy::Jobs& jobs = dynamic_cast<RunQueueScheduler&>(system.scheduler()).data().jobs;
  jobs.begin_blocking();
  work();
  jobs.end_blocking();
}

}  // namespace skein
