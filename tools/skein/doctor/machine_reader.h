// Reads what a machine can do, by trying it: links are made in a network namespace that ends at once.
//
// Needs root. Writes a small file in `data_root` and removes it. Blocks, less than a second.
#pragma once
#include <string>
#include <vector>

#include "tools/skein/doctor/machine_facts.h"

namespace skein::cli {

MachineFacts read_machine(const std::string& data_root);

// Of `nft -j list chains`: base chains that see forwarded packets, but Skein's and those that jump to SKEIN-FORWARD.
OtherFirewalls other_firewalls(const std::string& json);
// Cgroup controllers that limits of containers need, but for those that are `there`: names with white space between.
std::vector<std::string> missing_controllers(const std::string& there);
// Of `ss -Hlntup`: who listens on the ports of a swarm, but skeind.
std::vector<TakenPort> taken_ports(const std::string& lines);

}  // namespace skein::cli
