// caf_system: how this process's actor systems are set up and torn down. For those that make one: node_system.cpp and
// rehearsal.cpp.
#pragma once
#include <algorithm>
#include <caf/actor_system_config.hpp>
#include <caf/atom.hpp>
#include <cstddef>
#include <thread>
#include <utility>

namespace skein {

struct SystemConfig : caf::actor_system_config {
  SystemConfig() {
    set("scheduler.policy", caf::atom("sharing"));  // no idle wake-ups (caf-0.17 notes, section 8)
    set("scheduler.max-threads", std::clamp<std::size_t>(std::thread::hardware_concurrency(), 2, 8));
    set("scheduler.max-throughput", std::size_t{64});
  }
};

// CAF leaves a reference to the system's logger in every thread that spawns, and the system's destructor waits until
// the last such thread has ended or is the one that destroys it. So whoever spawns does it on a thread of its own.
template <class Work>
void on_own_thread(Work work) {
  std::thread{std::move(work)}.join();
}

}  // namespace skein
