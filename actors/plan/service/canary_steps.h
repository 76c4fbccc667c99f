// Canary steps: when a canary takes its next step, waits, passes or fails, and the words for it. Pure.
#pragma once
#include <cstdint>
#include <optional>

#include "actors/plan/service/canary_watch.h"
#include "actors/plan/service/decision_cause.h"
#include "events/domain/spec/canary_labels.h"

namespace skein::plan {

struct CanaryProgress {
  std::optional<Canary> next;  // to be logged
  DecisionCause cause = {};
  std::int64_t look_again_at_ns = 0;
};

struct CanaryTasks {
  bool all_run = false;               // that the step needs
  std::int64_t running_since_ns = 0;  // of the one that has been running longest; 0: none runs
};

// A step lasts until one new task has run for all of its time.
// REQUIRES that the canary is active and has not failed.
CanaryProgress next_canary_step(const Service& service, const canary::Policy& policy, const CanaryWatch& watch,
                                CanaryTasks tasks, std::int64_t now_ns);

// `canary` with its verdict. One that has failed stays active, without requests, until the service is rolled back.
Canary concluded(Canary canary, Canary::Phase phase, const std::string& message);

}  // namespace skein::plan
