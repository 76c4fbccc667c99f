// Canary labels: how the updates of a service are tried before its tasks are replaced (docs/user/canary.md).
//
//   skein.canary              "10%:2m,50%:manual"  steps: a share of the requests, and how long; "manual" is one step
//   skein.canary.max-errors   "1%"                 by how much the new tasks' share of errors may exceed the old ones'
//   skein.canary.max-slowdown "3" | "off"          how many times as long their answers may take
//   skein.canary.low-traffic  "continue" | "wait"  after a step that has had too few requests to show that
// Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "events/base/result.h"
#include "events/proto/types.pb.h"

namespace skein::canary {

inline constexpr std::size_t kStepsMax = 10;

struct Step {
  std::uint32_t percent = 0;  // 0 to 99
  std::int64_t time_ns = 0;   // 0: until a user promotes it
};
struct Policy {
  std::vector<Step> steps;  // at least one
  double max_errors = 0.01;
  bool waits_for_traffic = false;
  double max_slowdown = 3;  // 0: any
};

// Refused: a malformed value; an unknown key; a service whose old and new task cannot run side by side.
Result<void> validate_labels(const ServiceSpec& spec);
std::optional<Policy> policy_of(const ServiceSpec& spec);  // nullopt: it has no valid label skein.canary

}  // namespace skein::canary
