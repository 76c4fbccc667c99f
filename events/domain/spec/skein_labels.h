// Own labels: what Skein does for a service beyond what the docker client has flags for, asked for by service labels.
//
//   skein.cron            "0 3 * * *"    a job runs at these times (UTC) instead of when it is created or updated
//   skein.depends-on      "db,cache"     its first tasks wait until these services run (jobs: are complete)
//   skein.rebalance       "true"         running tasks move, one after the other, to nodes that have fewer
//   skein.volumes         "disposable"   its tasks do not stay with their volumes (owned_volumes.h)
//   skein.failover-after  "2m"           its tasks are replaced when their node has been down for this long
//   skein.http.*                         its HTTP routes (route_labels.h)
//
// A name in depends-on is first looked for in the service's own stack. Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/domain/spec/cron.h"
#include "events/proto/types.pb.h"

namespace skein::service {

// Refused: a value that means nothing; a schedule on what is not a job; rebalancing of what is not replicated.
Result<void> validate_skein_labels(const ServiceSpec& spec);

// Of a valid spec.
std::optional<CronSchedule> cron_of(const ServiceSpec& spec);
std::vector<std::string> depends_on(const ServiceSpec& spec);  // as typed
bool is_rebalanced(const ServiceSpec& spec);
bool has_disposable_volumes(const ServiceSpec& spec);
std::optional<std::int64_t> failover_after_ns(const ServiceSpec& spec);
bool has_same_schedule(const ServiceSpec& a, const ServiceSpec& b);

// The name of `spec`'s stack and an underscore; empty: it is in none.
std::string stack_prefix(const ServiceSpec& spec);

}  // namespace skein::service
