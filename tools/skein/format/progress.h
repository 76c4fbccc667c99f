// Progress: how far a service is from what was asked of it, and when it may be called converged.
//
// Fed with what is seen now and then; gives the line to print and whether it is over. Converged: every wanted task runs
// with a spec that is not outdated, no update is under way, and those tasks have run for the monitoring time.
// A job is over when it has completed or failed, or is not to run before its schedule says so. An update that was
// rolled back has failed, and so has a service that waits for a failed job, or whose restart policy has given a task
// up. Time is handed in.
// Source: docker/cli cli/command/service/progress. Pure.
#pragma once
#include <optional>
#include <string>

#include "events/base/clock.h"
#include "events/proto/control.pb.h"

namespace skein::cli {

struct Seen {
  Service service;
  control::ServiceCounts counts;
  control::Answer tasks;   // its tasks with their specs
  std::int64_t at_ns = 0;  // by the cluster's clock; 0: unknown
};

struct ProgressLine {
  std::string text;
  bool over = false;
  std::optional<std::string> failure;  // why it will not converge by itself
};

class Progress {
 public:
  Progress(std::string service, std::int64_t monitor_ns) : service_{std::move(service)}, monitor_ns_{monitor_ns} {}
  ProgressLine look(const Seen& seen, WallTime now);

 private:
  ProgressLine look_at_job(const Seen& seen);
  std::optional<std::string> blocked_by_failed_job(const Seen& seen, WallTime now);
  std::optional<ProgressLine> look_at_ended_slots(const Seen& seen, WallTime now);
  bool was_rolled_back_by_user(const Service& service);
  const std::string service_;  // as typed
  const std::int64_t monitor_ns_;
  std::optional<WallTime> since_;  // all well since then
  std::optional<WallTime> blocked_since_, ended_since_;
  std::optional<ServiceSpec> first_spec_;  // at the first look
  bool saw_canary_ = false;                // active, at the last look
  std::int64_t canary_started_ns_ = 0;     // the start of its update
  std::uint64_t told_canary_ = 0;          // Canary.index
};

bool outdated(const Seen& seen, const Task& task);  // it is to be replaced

// Tasks that run and are up to date, of how many.
struct Settled {
  std::uint64_t running = 0, wanted = 0;
};
Settled count_settled(const Seen& seen);
// The newest reason why a wanted task does not run: "web.1: no suitable node (...)"; empty: none is known.
std::string newest_trouble(const Seen& seen);
// Empty unless a global service runs an older spec on paused nodes.
std::string warning_of_paused_nodes(const Seen& seen);

}  // namespace skein::cli
