// The part of the node's table `ip skein` that concerns the tunnel, and who may send to overlays. Pure.
//
// A key of the tunnel opens only what nodes need of each other, and no other port of the machine. Neither tasks nor
// other machines can send into the tunnel, and nothing for a tunnel address leaves by another interface.
#pragma once
#include <cstdint>
#include <map>
#include <set>

#include "netmesh/plan/overlay_ends.h"
#include "netmesh/plan/rules/rules.h"

namespace skein::mesh {

struct DataPath {
  std::uint16_t plain_port = 0, encrypted_port = 0;
  std::set<std::uint32_t> plain = {}, encrypted = {};  // VXLAN numbers; others on those ports are not ours
};

void add_tunnel_rules(RuleSet& rules, const OverlayEnds& ends, const DataPath& data_path);  // to node_rules()

}  // namespace skein::mesh
