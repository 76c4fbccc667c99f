// Restart order: what a task waits for that replaces another (start_order.h is about first tasks).
//
// Most replacements start at once, or a dependency's short illness would hold up every restart. Two kinds wait:
//   lost      the former task was killed or vanished, as by a power cut, or its node is down. It waits while a
//             dependency has tasks that are to run, and none that runs. Jobs do not run again, so their own
//             dependencies take their place. Services that depend on each other do not wait for each other.
//   updated   its spec differs from that of the former task, whether or not that was lost. It waits for dependencies
//             with the option `restart` until these are updated and up. Except in a rollback, it also waits for jobs
//             without a schedule.
// After a power cut the log shows tasks as running until their nodes report. So a task counts only if its node has
// opened a session with this leader, and has had time to report. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "actors/plan/node/open_sessions.h"
#include "events/domain/reasons.h"
#include "events/views/view.h"

namespace skein::plan {

using SessionTimes = std::map<std::string, std::int64_t>;  // by node: when its last session with this leader began

// For one state of the View. Both references outlive it.
class RestartOrder {
 public:
  static constexpr std::int64_t kReportNs = OpenSessions::kFirstReports_ns;

  RestartOrder(const View& view, const SessionTimes& sessions, std::int64_t now_ns)
      : view_{view}, sessions_{sessions}, now_ns_{now_ns} {}

  // "waits for service db"; no text: for nothing. No value: reports may be under way; ask again shortly.
  std::optional<TaskError> waits_for(const Task& task, const ServiceSpec& spec);

 private:
  std::optional<TaskError> waits_after_loss(const Task& task, const ServiceSpec& spec, bool is_reported) const;
  std::optional<bool> is_back(const Service& service, bool started, bool is_reported) const;

  const View& view_;
  const SessionTimes& sessions_;
  const std::int64_t now_ns_;
  // By service, spec version and whether the node has reported the loss.
  std::map<std::tuple<std::string, std::uint64_t, bool>, std::optional<TaskError>> known_;
};

}  // namespace skein::plan
