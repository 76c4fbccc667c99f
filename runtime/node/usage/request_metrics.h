// The metrics of the requests that this entry node has served (docs/user/metrics.md). Pure.
#pragma once
#include <string>
#include <vector>

#include "runtime/entry/request_log.h"

namespace skein {

std::string request_metrics_text(const std::vector<entry::RouteTotals>& routes);

}  // namespace skein
