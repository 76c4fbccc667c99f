// Findings of `skein doctor` about volumes and backups, and about the programs that they need on this machine. A
// program counts as needed only if the cluster uses it. A worker knows only of the pools that it has.
#pragma once
#include <vector>

#include "tools/skein/doctor/diagnosis.h"
#include "tools/skein/session.h"

namespace skein::cli {

std::vector<Finding> volume_findings(Session& session);  // none if there is no daemon

}  // namespace skein::cli
