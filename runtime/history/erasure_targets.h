// Finds the services and tasks that `skein log erase` names, also those that were removed.
//
// Threads: one; calls block. Errors: not_found, invalid (ambiguous, or too many); unavailable if the asker has gone.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/erasure.pb.h"

namespace skein {

inline constexpr int kErasureNamesMax = 1000;  // in one request

// The log up to the state from which a plan is made.
struct ErasureSource {
  Gateway& gateway;
  std::function<bool()> gone;
  LogIndex first, last;

  // Visits at least the records that match, in order.
  Result<void> each_record(const TermQuery& query, const std::function<void(const Record&)>& visit) const;
  // The state before `first`. Does not call `reader` if the log has all its records.
  Result<void> read_beginning(const std::function<void(const View&)>& reader) const;
};

struct ErasureTarget {
  bool specs = false;
  bool all_output = false;
  std::set<std::string> tasks;  // ids of those whose output is chosen
};
using ErasureTargets = std::map<std::string, ErasureTarget>;  // by service id

Result<ErasureTargets> find_erasure_targets(const ErasureSource& source, const EraseRequest& request);

}  // namespace skein
