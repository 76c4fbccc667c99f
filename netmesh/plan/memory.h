// What this node must remember about its network across a restart or reboot: the bridge's subnet, which address and
// host ports each task was given, and which bridges are ours. Everything else is read from the kernel.
//
// An entry stays until the task's objects and flows are gone from the kernel, so an address is never handed out while
// something may still answer for its last owner. Kept as one small JSON file in the data root, replaced atomically.
#pragma once
#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "events/base/ids.h"
#include "events/base/result.h"
#include "events/proto/mesh.pb.h"
#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/port_key.h"

namespace skein::mesh {

// Where a connection is sent. Port 0: the one it was made to.
struct Backend {
  Ipv4 address;
  std::uint16_t port = 0;
  auto operator<=>(const Backend&) const = default;
};

// A host-mode port as it became: published port -> target port of the task.
struct HostPort {
  PortKey published;
  std::uint16_t target = 0;
  auto operator<=>(const HostPort&) const = default;
};

struct Allocation {
  Ipv4 address;                      // on docker_gwbridge; none: no leg there
  std::vector<HostPort> host_ports;  // sorted
  Ipv4 bridged = {};                 // on the node's own bridge network that published ports use instead
  Ipv4 outside() const { return bridged.none() ? address : bridged; }
  bool operator==(const Allocation&) const = default;
};

struct Memory {
  Subnet subnet;
  std::map<TaskId, Allocation> allocations;
  std::set<std::string> bridges = {};  // of the node's own networks, by link name: ours to remove
  bool operator==(const Memory&) const = default;
};

std::string encode(const Memory& memory);
Result<Memory> decode_memory(const std::string& text);

// Absent file: an empty Memory. Writing is all or nothing (temporary file, fsync, rename).
Result<Memory> load_memory(const std::string& path);
Result<void> save_memory(const std::string& path, const Memory& memory);

}  // namespace skein::mesh
