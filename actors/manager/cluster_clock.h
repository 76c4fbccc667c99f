// ClusterClock: the clock of a manager's actors. It shows the cluster's time (actors/plan/node/cluster_time.h), which
// it keeps by Raft's messages, and logs the steps of that time.
//
// Threads: now(), steady_ns() and jump_before() from any; the rest belongs to the log actor.
#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "actors/plan/node/cluster_time.h"
#include "actors/plan/node/jump_watch.h"
#include "events/base/clock.h"
#include "events/raft/raft.h"

namespace skein {

class ClusterClock final : public Clock {
 public:
  using ReachLevel = std::function<bool(std::uint32_t log_level)>;  // false: the log cannot have that level now

  // `machine` outlives this. The time since `trusted` counts as a jump, because it may be one.
  explicit ClusterClock(const Clock& machine, std::optional<WallTime> trusted = {});

  WallTime now() const override { return {machine_.steady_ns() + offset_ns_.load(std::memory_order_relaxed)}; }
  std::int64_t steady_ns() const override { return machine_.steady_ns(); }
  ClockJump jump_before(WallTime reading) const;  // `reading`: what now() has just returned

  std::vector<raft::Message> stamp(std::vector<raft::Message> outgoing) const;
  void on_message(const RaftMessage& message, raft::Raft& raft);  // before Raft takes it
  void begin_leading(const raft::Raft& raft);
  // May propose a step and open the next term, whose actors start from the state with the new time.
  void tick(raft::Raft& raft, const ReachLevel& reach_level);

 private:
  struct WaitingStep {
    std::int64_t by_ns = 0;
    std::int64_t due_ns = 0;  // monotonic
  };

  plan::ClockReading read() const { return {machine_.now().ns, machine_.steady_ns()}; }
  void publish();
  void note_jump();
  bool must_wait(const raft::Raft& raft, std::int64_t by_ns);
  void step(raft::Raft& raft, std::int64_t by_ns, const ReachLevel& reach_level);

  const Clock& machine_;
  plan::ClusterTime time_;
  std::atomic<std::int64_t> offset_ns_;  // of time_, for other threads
  std::atomic<std::shared_ptr<const plan::JumpWatch>> jumps_;
  std::optional<WaitingStep> step_back_;
};

}  // namespace skein
