// CanaryWorld: a service with a canary on three nodes whose tasks do as they are told, and entry nodes that divide
// requests among them by the canary's share.
#pragma once
#include <cstdint>
#include <string>

#include "events/base/rng.h"
#include "tests/actors/plan/service_world.h"

namespace skein::plan {

class CanaryWorld : public ServiceWorld {
 public:
  // Its tasks of the image "v1" are running. `replicas` 0: it is global.
  CanaryWorld(const std::string& steps, std::uint64_t replicas, std::uint64_t seed = 1);

  void set_label(const std::string& key, const std::string& value);  // an update; empty: removes it
  void deploy(const std::string& image);
  void scale(std::uint64_t replicas);
  void lose_lead();

  bool move_tasks();  // each by one state; true if any did
  void rest();        // plans and moves tasks until nothing happens at this time
  // One second with so many requests, of which each fails with the chance of its task's image.
  void second(std::uint64_t requests);

  const Canary& canary() const { return service()->canary(); }
  std::string image_of(const Task& task) const { return spec_of(task).spec().task().container().image(); }
  const Task* running_task(const std::string& image) const;
  std::size_t count_running(const std::string& image) const;

  SeededRng rng;
  std::map<std::string, double> failure_chance;  // by image
  std::map<std::string, std::uint64_t> served;   // likewise
};

}  // namespace skein::plan
