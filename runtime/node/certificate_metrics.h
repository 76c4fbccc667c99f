// The metrics of the certificates of routes (docs/user/metrics.md). Pure.
#pragma once
#include <string>
#include <vector>

#include "events/views/view.h"

namespace skein {

// Empty if the cluster has neither certificates nor an authority.
std::string certificate_metrics_text(const std::vector<Object>& certificates, const Cluster& cluster, WallTime now);

}  // namespace skein
