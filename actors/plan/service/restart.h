// Restart: whether and when a slot whose task ended gets another one.
//
// Source: swarmkit manager/orchestrator/restart. Difference: attempts are counted from the tasks the log still shows
// (retention keeps those of latest_restarts()), so a new leader goes on counting where the last one stopped.
// Pure.
#pragma once
#include <cstdint>
#include <vector>

#include "actors/plan/service/slots.h"

namespace skein::plan {

inline constexpr std::int64_t kOldTaskWait_ns = 60'000'000'000;  // a replacement waits no longer for its predecessor

// A task that has ended by itself, and the one that has replaced it.
struct SlotRestart {
  const Task* ended = nullptr;
  const Task* next = nullptr;
};
// Those to the current spec (of a job: all), newest first; at most max_attempts.
std::vector<SlotRestart> latest_restarts(const Service& service, const Slot& slot);

// May `ended` be replaced in `slot`, by the current spec's restart policy?
bool may_restart(const Service& service, const Slot& slot, const Task& ended, std::int64_t now_ns);

// A task held back at READY: may it run now, or when to look again (0: when something changes).
struct Promotion {
  bool now = false;
  std::int64_t look_again_at_ns = 0;
};
Promotion promotion(const Slot& slot, const Task& held, const FindNode& find_node, std::int64_t now_ns);
// The same in a slot that owns volumes: it never runs beside another task of the slot on its node, however long that
// one takes to stop.
Promotion promotion_with_volumes(const Slot& slot, const Task& held, const FindNode& find_node, std::int64_t now_ns);

}  // namespace skein::plan
