// Why: how an object came to be as it is: one sentence, and the records that made it so, back to the command and who
// gave it. Design: docs/dev/design/causes.md.
//
// The steps start from the records that changed the object: for a task all of its life and the record of its spec, for
// other objects their creation and their last changes. From each, Origin.cause_index is followed. Creation is found by
// time (records' times never go back), so the cost is O(log of the log's length) reads. A task's life is read from end
// to end only while it is short; of a longer one, the records around its creation, its start and its last change. Of
// each record only the events are kept that are about the object, what it belongs to, or the causes themselves; the
// rest is counted. At most kStepsMax records, the newest; then cut_short, as when the chain reaches dropped records.
//
// What is gone from the cluster is looked for in the log (last_seen.h) and explained up to its removal.
// Errors: Docker's not_found texts; fault when the log cannot be read. Threads: any; blocks.
#pragma once
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/control.pb.h"

namespace skein {

inline constexpr std::size_t kStepsMax = 256;

struct Reasons {
  std::string id, name;                 // of the object; a stack has no id
  std::vector<control::WhyStep> steps;  // newest last
  bool cut_short = false;
  control::Explanation explanation = {};
};

// Any kind but CLUSTER. `gone`: the asker is no longer there, stop.
Result<Reasons> why(Gateway& gateway, control::Kind kind, const std::string& typed, std::optional<Moment> at,
                    const std::function<bool()>& gone);
Result<Reasons> why_stack(Gateway& gateway, const std::string& name, std::optional<Moment> at,
                          const std::function<bool()>& gone);

}  // namespace skein
