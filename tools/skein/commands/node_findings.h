// Findings of `skein doctor` about nodes of the cluster: wrong clocks, two machines with one identity, a restore that
// is a drill or not confirmed, a worker without a leader. A manager reports all nodes, a worker only itself.
#pragma once
#include <vector>

#include "tools/skein/doctor/diagnosis.h"
#include "tools/skein/session.h"

namespace skein::cli {

std::vector<Finding> node_findings(Session& session);  // none if there is no daemon

}  // namespace skein::cli
