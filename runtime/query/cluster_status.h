// ClusterStatus: what is wrong in a cluster, at present or at a moment of the past (docs/dev/design/problems.md).
//
// The present comes from the leader's memory, the past from the log; neither scans tasks. Without a leader, the answer
// is what the log last said, and the problem "no-leader". Threads: any but an actor's.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/problems.pb.h"

namespace skein {

struct ClusterStatus {
  std::vector<Problem> problems;  // critical ones first, then by kind, name and code
  std::string note;               // for people: why the list may be incomplete; empty: it is complete
  LogIndex index;                 // of the last record of that moment
  WallTime at;                    // of the past: the time that was asked for, or that of the record
};

ClusterStatus read_status(Gateway& gateway);
// Logged problems that had begun by that time, or were logged by that record; nullopt: read_status().
// Refused: as Gateway::read_at().
Result<ClusterStatus> read_status_at(Gateway& gateway, const std::optional<Moment>& moment);
// The same for a caller that has the View of that moment.
ClusterStatus logged_status(const View& view);

}  // namespace skein
