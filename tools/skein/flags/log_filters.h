// Parses the filters of `log tail` (runtime/event_stream/event_filters.h), and adds a suggestion to errors.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein::cli {

// invalid: there is no such type of event; the text names the most similar one.
Result<std::vector<std::string>> log_filters(const std::vector<std::string>& typed);

}  // namespace skein::cli
