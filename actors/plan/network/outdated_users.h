// The tasks that keep a network in use although their service has left it, as during an update. Pure.
#pragma once
#include <string>
#include <vector>

#include "events/views/view.h"

namespace skein::plan {

// The ids of tasks that are to run, unless their node is lost. Those of removed services do not count, so that a
// stack's networks can be removed right after its services. It reads all specs, but only those services' tasks.
std::vector<std::string> outdated_users_of_network(const View& view, const std::string& network_id);

}  // namespace skein::plan
