// The metrics of the driver `skein` and of backups (docs/user/metrics.md). Pure.
#pragma once
#include <string>

#include "runtime/api/cluster_volumes.h"

namespace skein {

std::string volume_metrics_text(const VolumeSurvey& survey);  // empty if the cluster uses neither

}  // namespace skein
