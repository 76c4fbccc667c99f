// The filters of `log tail` and `log report`, checked against the cluster (runtime/history/filter_check.h).
#pragma once
#include <string>
#include <vector>

#include "tools/skein/session.h"

namespace skein::cli {

// Parses them (runtime/event_stream/event_filters.h); the hostname of a node also stands for its principal, as on a
// terminal. invalid: no log can match a filter; or this log lacks a name, unless the caller `follows`.
Result<std::vector<std::string>> checked_filters(Session& session, const std::vector<std::string>& typed, bool follows);

}  // namespace skein::cli
