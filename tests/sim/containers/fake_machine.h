// FakeMachine: a ContainerDriver over made-up containers, which survive a kill of the daemon as real ones do.
//
// Steps wait until the simulation runs them. It reports each step that makes no sense for the container's true state.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "actors/ports/engine.h"

namespace skein::sim {

struct FakeContainer {
  LifecycleFacts facts;  // as stored
  bool ignores_stop_signal = false;
  bool has_network = false;
  bool hangs = false;               // its steps do not end
  std::optional<int> exited;        // its process has ended, and nobody has noticed yet
  bool has_unfinished_end = false;  // an end was reported, which may have crossed a step
  int starts = 0, ends = 0;
  std::optional<ContainerStep> step;  // in progress
  std::function<void(StepResult)> done;
};

class FakeMachine final : public ContainerDriver {
 public:
  void run(const std::string& key, const ContainerStep& step, std::function<void(StepResult)> done) override;
  void check_health(const std::string& key, const HealthConfig& check, std::function<void(Result<int>)> done) override;
  void show_health(const std::string&, Health, std::uint64_t) override {}

  // Carries out the container's step and reports it. `fails` applies to prepare and start.
  void complete_step(const std::string& key, bool fails);
  // Reports the end of a process that has exited. Null `engine`: a starting daemon finds it.
  static void notice_exit(FakeContainer& container, Engine* engine);

  std::map<std::string, FakeContainer> containers;
  std::function<void(const std::string& key, const ContainerStep&)> on_step;
  std::vector<std::string> violations;
  int health_checks = 0;

 private:
  StepResult carry_out(FakeContainer& container, const ContainerStep& step, bool fails);
};

}  // namespace skein::sim
