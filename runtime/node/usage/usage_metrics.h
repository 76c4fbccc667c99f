// The metrics of this machine and its containers, under the names of node_exporter and cAdvisor (docs/user/metrics.md).
//
// Reads pressure, load and disk space, which a sample does not have. Threads: any.
#pragma once
#include <string>

#include "runtime/node/usage/usage_sampler.h"

namespace skein {

std::string usage_metrics_text(const NodeSample& sample, const std::string& data_root);

// The folder of a container's control group (v2), from the text of /proc/PID/cgroup; empty: it is not there. Pure.
std::string unified_cgroup_folder(const std::string& text, const std::string& container_id);

}  // namespace skein
