// Findings of `skein doctor` about the certificates of routes.
#pragma once
#include <vector>

#include "tools/skein/doctor/diagnosis.h"
#include "tools/skein/session.h"

namespace skein::cli {

std::vector<Finding> certificate_findings(Session& session);  // none unless the daemon is a manager

}  // namespace skein::cli
