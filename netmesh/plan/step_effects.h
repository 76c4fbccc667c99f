// Which namespaces a plan's steps change, and what need not be read back after them. Pure.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "netmesh/plan/plan.h"
#include "netmesh/plan/seen.h"

namespace skein::mesh {

std::set<std::string> touched_spaces(const std::vector<Step>& steps);

// Notes in `seen` the peers and IPVS services of those overlays that are known to be as planned. read_again() lists
// those of the other touched ones.
// `is_certain`: all steps have been carried out, and have succeeded.
void expect_peers(const Plan& plan, bool is_certain, Seen& seen);

}  // namespace skein::mesh
