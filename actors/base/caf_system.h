// caf_system: how this process's actor systems are set up and torn down.
#pragma once
#include <caf/actor_system_config.hpp>
#include <functional>
#include <thread>
#include <utility>

namespace skein {

struct SystemConfig : caf::actor_system_config {
  SystemConfig();  // schedules the actors by a RunQueue
};

// Runs `work` in a step of the disk actor, and leaves all other actors to other workers meanwhile. The system has one
// worker for that, so no second actor may block. REQUIRES: `system` has a SystemConfig.
void run_blocking(caf::actor_system& system, const std::function<void()>& work);

// CAF leaves a reference to the system's logger in every thread that spawns, and the system's destructor waits until
// the last such thread has ended or is the one that destroys it. So whoever spawns does it on a thread of its own.
template <class Work>
void on_own_thread(Work work) {
  std::thread{std::move(work)}.join();
}

}  // namespace skein
