// Tries TCP connections through this machine's firewalls, between network namespaces that exist only meanwhile.
//
// One namespace is on each of the daemon's two default bridges, with the last free address, in place of a container.
// Two others are behind links of their own, in 198.19.255.248/29, in place of other machines. A table `skein_doctor`
// publishes a port for one of these links. No packet leaves the machine, so rules that name one of its real interfaces
// or clients are not tried. Needs root. Blocks; 3 s if a connection fails.
#pragma once
#include <string>

#include "tools/skein/doctor/machine_facts.h"

namespace skein::cli {

Forwarding try_forwarding(const std::string& data_root);

}  // namespace skein::cli
