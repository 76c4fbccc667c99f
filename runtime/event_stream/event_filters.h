// Converts filters of the event log, as users type them, to the form that RecordFilter compares. Used by both the
// engine API and `skein log tail`, so that filters mean the same in both. Pure, except for the machine's list of users.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein {

std::vector<std::string> event_types();  // of all events, for example "TaskObserved"

// "TYPE=taskobserved" -> "type=TaskObserved"; "principal=root" also matches "root (uid 0)". invalid: there is no such
// type of event, or no "=".
Result<std::vector<std::string>> event_filters(const std::vector<std::string>& typed);

}  // namespace skein
