#include "netmesh/plan/sysctl_name.h"

#include "events/base/text.h"

namespace skein::mesh {

bool is_network_sysctl(const std::string& key) {
  return key.starts_with("net.") && key.find('/') == std::string::npos && key.find("..") == std::string::npos;
}

std::string single_spaced(const std::string& value) { return join_text(split_items(value, kAsciiSpaces), " "); }

}  // namespace skein::mesh
