// Converts filters of the event log, as users type them, to the form that RecordFilter compares. Used by both the
// engine API and `skein log tail`, so that filters mean the same in both. Pure.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein {

// "TYPE=taskobserved" -> "type=TaskObserved". invalid: there is no such type of event, or no "=".
Result<std::vector<std::string>> event_filters(const std::vector<std::string>& typed);

}  // namespace skein
