#include "actors/base/caf_system.h"

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/policy/unprofiled.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/scheduler/coordinator.hpp>
#include <cstddef>
#include <utility>

#include "actors/base/run_queue.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kStandbyPatience{2};

unsigned ordinary_workers() { return std::clamp(std::thread::hardware_concurrency(), 2U, 8U); }

// An actor's class is in two bits of its flags, between those that CAF uses.
constexpr int kJobClassShift = 20, kJobClassMask = 3 << kJobClassShift;
static_assert(caf::abstract_actor::is_shutting_down_flag < 1 << kJobClassShift &&
              kJobClassMask < caf::abstract_channel::is_abstract_actor_flag);

JobClass class_of(const caf::resumable& job) {
  if (job.subtype() != caf::resumable::scheduled_actor) return JobClass::ordinary;
  const auto has = [&actor = static_cast<const caf::scheduled_actor&>(job)](JobClass kind) {
    return actor.getf(std::to_underlying(kind) << kJobClassShift);
  };
  return has(JobClass::urgent) ? JobClass::urgent : has(JobClass::bulk) ? JobClass::bulk : JobClass::ordinary;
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

void set_job_class(caf::abstract_actor& self, JobClass kind) { self.setf(std::to_underlying(kind) << kJobClassShift); }

void run_blocking(caf::actor_system& system, const std::function<void()>& work) {
  RunQueuePolicy::Jobs& jobs = dynamic_cast<RunQueueScheduler&>(system.scheduler()).data().jobs;
  jobs.begin_blocking();
  work();
  jobs.end_blocking();
}

}  // namespace skein
