// Parses the filters of `log tail` (runtime/event_stream/event_filters.h), and refuses those that no log can match.
// Pure, except for the machine's list of users.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein::cli {

// For daemons of 0.2, which compare whole principals, "principal=root" also gives "principal=root (uid 0)".
// invalid: see check_filter_forms().
Result<std::vector<std::string>> log_filters(const std::vector<std::string>& typed);

}  // namespace skein::cli
