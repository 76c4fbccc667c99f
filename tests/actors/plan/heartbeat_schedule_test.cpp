#include "actors/plan/node/heartbeat_schedule.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>

namespace skein::plan {
namespace {

constexpr std::int64_t kBeatStep_ns = kSecondNs / 10;
constexpr int kBeatStepsOfPeriod = kHeartbeatDefault_ns / kBeatStep_ns;

// An agent with a leader that answers each heartbeat.
struct BeatingAgent {
  explicit BeatingAgent(std::uint64_t seed) : rng{seed}, due_ns{schedule.draw({}, rng)} {}

  void step(bool sends, bool receives, std::int64_t answer_delay_ns = 0) {
    now_ns += kBeatStep_ns;
    const WallTime now{now_ns};
    if (now_ns >= due_ns) due_ns = now_ns + schedule.postpone(now, now_ns);
    const bool beats = now_ns >= due_ns;
    if (beats) {
      due_ns = now_ns + schedule.after_heartbeat(now);
      answers_ns.insert(now_ns + answer_delay_ns);
    }
    longest_silence_ns = std::max(longest_silence_ns, now_ns - sent_ns);
    if (sends || beats) schedule.note_sent(sent_ns = now_ns);
    const bool is_answered = answers_ns.erase(now_ns) > 0;
    if (receives || is_answered) schedule.note_received(now_ns);
    if (is_answered && schedule.draws_after_answer(now)) due_ns = now_ns + schedule.draw(now, rng);
  }

  SeededRng rng;
  HeartbeatSchedule schedule;
  std::int64_t due_ns, now_ns = 0, sent_ns = 0, longest_silence_ns = 0;
  std::set<std::int64_t> answers_ns;
};

TEST(HeartbeatScheduleTest, AnAgentIsNeverSilentForMoreThanAPeriod) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    BeatingAgent agent{seed};
    SeededRng traffic{seed + 1000};
    const std::uint64_t sends_every = 1 + traffic.below(100), receives_every = 1 + traffic.below(100);
    for (int step = 0; step < 50 * kBeatStepsOfPeriod; ++step) {
      const bool sends = traffic.below(sends_every) == 0, receives = traffic.below(receives_every) == 0;
      agent.step(sends, receives, kBeatStep_ns * static_cast<std::int64_t>(traffic.below(seed)));
    }
    ASSERT_LE(agent.longest_silence_ns, kHeartbeatDefault_ns) << "seed " << seed;
  }
}

TEST(HeartbeatScheduleTest, NodesSpreadOverThePeriodAgainAfterCommonMessages) {
  std::map<std::int64_t, int> nodes_by_tick;
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    BeatingAgent agent{seed};
    for (const bool is_busy : {true, false})
      for (int step = 0; step < 3 * kBeatStepsOfPeriod; ++step) agent.step(is_busy, is_busy);
    ++nodes_by_tick[agent.due_ns % kHeartbeatDefault_ns];
  }
  for (const auto& [tick, nodes] : nodes_by_tick) EXPECT_LT(nodes, 250) << tick;
}

}  // namespace
}  // namespace skein::plan
