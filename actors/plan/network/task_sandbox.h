// What a task needs of its node's network, from its assignment. Pure.
#pragma once
#include "actors/ports/network_plane.h"
#include "events/proto/session.pb.h"

namespace skein::plan {

WantedSandbox task_sandbox(const AssignedTask& task);
void set_chosen_addresses(const std::vector<TaskNetwork>& chosen, AssignedTask& task);  // of SandboxSeen
// Gives each host-mode port without a number the one that the node has chosen.
void set_chosen_ports(const std::vector<PortConfig>& granted, AssignedTask& task);

}  // namespace skein::plan
