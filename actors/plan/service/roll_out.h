// Roll-out: which slots of a service get the new spec next, and when an update is over, paused or rolled back.
//
// The progress of an update is not kept anywhere: it is read off the tasks (which spec each was created with, when it
// began to run, how it ended), so that a new leader goes on at the same step; retention.h keeps those that are needed.
// Source: swarmkit manager/orchestrator/update. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/plan/service/slots.h"

namespace skein::plan {

inline constexpr std::int64_t kMonitorDefault_ns = 5'000'000'000;

struct RollOut {
  std::vector<const Slot*> replace;        // to be given a new task now
  std::optional<UpdateStatus> status;      // to be logged, when it changed
  bool roll_back = false;                  // the failure action asks for the previous spec
  const Task* failed = nullptr;            // the task because of which it is paused or rolled back
  std::int64_t look_again_at_ns = 0;       // 0: nothing to wait for but events
  std::set<std::string> needs_reports_of;  // as in ReconcilePlan
};

// Was the task created with another task or endpoint spec than the service's?
using IsDirty = std::function<bool(const TaskWithSpec&)>;

// `slots`: those that stay, also those whose task failed and may not be restarted.
RollOut roll_out(const Service& service, const std::vector<Slot>& slots, const IsDirty& is_dirty, std::int64_t now_ns);

// An update or a rollback is
bool under_way(const Service& service);
bool is_paused(const Service& service);
bool is_rolling(const Service& service);  // either
// Was the task created in the service's last roll-out?
bool is_new(const Service& service, const Task& task);
// For how long after its start such a task keeps the next slot from being replaced.
std::int64_t rest_ns(const Service& service, const Task& task);
// The policy in force: the rollback's while rolling back.
const UpdateConfig& policy_of(const Service& service);

}  // namespace skein::plan
