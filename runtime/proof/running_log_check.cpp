#include "runtime/proof/running_log_check.h"

#include <string>
#include <vector>

namespace skein {

Result<LogCheckReport> check_running_log(JournaledLog& log, const LogCheckOrder& order, const DataKey& key,
                                         const LogWatch& watch) {
  if (!order.deep) return check_log(order, key, watch);
  const Result<std::vector<LogIndex>> snapshots = log.snapshots();
  if (!snapshots) return snapshots.refusal();
  LogIndex newest;
  for (const LogIndex index : *snapshots)
    if (index <= order.last) newest = index;
  if (newest > log.store().last()) {
    // Check the store before writing to it, because a damaged page could crash the daemon.
    LogCheckOrder records = order;
    records.deep = false;
    if (Result<LogCheckReport> report = check_log(records, key, watch); !report) return report;
    log.settle();
  }
  Result<LogCheckReport> report = check_log(order, key, watch);
  if (!report || newest <= report->last) return report;
  return Refusal{Errc::unavailable, "the snapshot at " + std::to_string(newest.value()) +
                                        " was not checked: the journal cannot be moved into the database; "
                                        "check that the disk has free space"};
}

}  // namespace skein
