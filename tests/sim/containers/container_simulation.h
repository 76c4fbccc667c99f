// ContainerSimulation: the real engine and container actors over a FakeMachine, on CAF's test scheduler.
//
// A seed decides commands, exits, failing and hanging steps, the order of messages, the passing of time, and kills of
// the daemon. The checks compare the machine's true state with what users were answered; they do not read the
// lifecycle's state. docs/dev/design/simulation.md lists them.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/engine/engine_client.h"
#include "tests/sim/containers/fake_machine.h"
#include "tests/support/actor_fixture.h"

namespace skein::sim {

class ContainerSimulation {
 public:
  explicit ContainerSimulation(std::uint64_t seed);
  ~ContainerSimulation() { stop_daemon(); }
  ContainerSimulation(const ContainerSimulation&) = delete;
  ContainerSimulation& operator=(const ContainerSimulation&) = delete;

  // Returns the first violation, or an empty text.
  std::string run(int actions);
  std::map<std::string, int> counts;  // of what has happened, so that a test can see that the runs were not trivial

 private:
  using Kind = ContainerCommand::Kind;
  struct Asked {
    std::string key;
    ContainerCommand command;
    int starts = 0, ends = 0;   // of the container when it was submitted
    bool is_contested = false;  // a command with the opposite effect was open at the same time
  };
  // What follows from the answers that users have got.
  struct Promises {
    bool stays_stopped = false, keeps_running = false;
    bool has_turn = false;
    bool may_be_forced = false;
  };

  void act();
  void create();
  void submit(const std::string& key, const ContainerCommand& command);
  ContainerCommand random_command();
  void check_answer(const Asked& asked, const Result<ContainerOutcome>& outcome);
  void check_step(const std::string& key, const ContainerStep& step);
  void end_turn(const std::string& key, bool may_change);
  void start_daemon();
  void stop_daemon();
  void settle();
  void check_settled();
  bool is_open(const std::string& key, bool (*is_of_kind)(const ContainerCommand&)) const;
  void require(bool holds, const std::string& key, const char* otherwise);

  SeededRng rng_;
  // Each seed has a mix of its own, so that rare sequences become frequent in some runs.
  const std::uint64_t kinds_in_use_ = rng_.next();  // one bit for each entry of the table of commands
  const std::uint64_t actions_between_kills_ = std::uint64_t{20} << rng_.below(5);
  test::ActorFixture actors_;
  FakeMachine machine_;
  EngineActor actor_;
  std::unique_ptr<EngineClient> engine_;
  std::map<int, Asked> open_;
  std::map<std::string, Promises> promises_;
  int life_ = 0, commands_ = 0;
};

}  // namespace skein::sim
