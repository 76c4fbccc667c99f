// HeartbeatSchedule: when an agent sends its heartbeats.
//
// They are sent at whole ticks of the wall clock, which all nodes share, so the leader wakes once for those of many
// nodes. Each node draws its tick, so that nodes which come to a new leader together spread over the period.
//
// Both ends take any message as a sign of life. So a heartbeat is postponed while other messages pass in both
// directions, and a busy leader need not answer it. The agent is never silent for more than a period. Pure.
#pragma once
#include <algorithm>
#include <cstdint>

#include "actors/plan/node/liveness.h"
#include "events/base/clock.h"
#include "events/base/rng.h"

namespace skein::plan {

class HeartbeatSchedule {
 public:
  void set_period(std::int64_t period_ns) { period_ns_ = std::max(kPeriodMin_ns, period_ns); }
  void note_sent(std::int64_t steady_ns) { sent_ns_ = steady_ns; }
  void note_received(std::int64_t steady_ns) { received_ns_ = steady_ns; }

  // The next three return the time until a heartbeat is due. The one after draw() is not postponed.
  std::int64_t draw(WallTime now, Rng& rng) {
    may_postpone_ = has_postponed_ = false;
    return until_tick(now, static_cast<std::int64_t>(rng.below(static_cast<std::uint64_t>(period_ns_))));
  }
  std::int64_t after_heartbeat(WallTime now) {
    may_postpone_ = true;
    heartbeat_tick_ = now.ns / tick_ns();
    return until_tick(now, period_ns_);
  }
  // For a heartbeat that is due. 0: it is to be sent.
  std::int64_t postpone(WallTime now, std::int64_t steady_ns) {
    const std::int64_t left_ns = std::min(sent_ns_, received_ns_) + period_ns_ - steady_ns;
    if (!may_postpone_ || left_ns <= tick_ns()) return 0;
    has_postponed_ = true;
    return until_tick(now, left_ns);
  }

  // Nodes that have postponed for the same round of messages have the same tick. They draw again when a heartbeat is
  // answered within its tick. Earlier, the leader would get less time to answer; later, the pause could be too long.
  bool draws_after_answer(WallTime now) const { return has_postponed_ && now.ns / tick_ns() == heartbeat_tick_; }

 private:
  static constexpr std::int64_t kTicks = 10;  // in a period
  static constexpr std::int64_t kPeriodMin_ns = 1'000'000;

  std::int64_t tick_ns() const { return period_ns_ / kTicks; }
  std::int64_t until_tick(WallTime now, std::int64_t wait_ns) const {
    const std::int64_t due = (now.ns + wait_ns) / tick_ns() * tick_ns();
    return due > now.ns ? due - now.ns : tick_ns();
  }

  std::int64_t period_ns_ = kHeartbeatDefault_ns;
  std::int64_t sent_ns_ = 0, received_ns_ = 0;  // steady; of the last messages
  std::int64_t heartbeat_tick_ = 0;             // of the last heartbeat
  bool may_postpone_ = false;
  bool has_postponed_ = false;
};

}  // namespace skein::plan
