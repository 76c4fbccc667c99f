// The filters of `log tail` and `log report`, checked against the cluster (runtime/history/filter_check.h).
#pragma once
#include <string>
#include <vector>

#include "tools/skein/session.h"

namespace skein::cli {

// As log_filters(); the hostname of a node also stands for its principal, as on a terminal. Unless the caller
// `follows`, and so may wait for it, a name that the log does not have is invalid.
// failed_precondition: the daemon is of an earlier release, and would not find what a filter means.
Result<std::vector<std::string>> checked_filters(Session& session, const std::vector<std::string>& typed, bool follows);

}  // namespace skein::cli
