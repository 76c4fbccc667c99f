// Conntrack entries of this namespace: deletes those that would keep sending packets where they should no longer go.
//
// Why: an established translation outlives the rule that made it. A UDP client that never pauses would talk to a dead
// task for ever (and to nobody for ever, if it began before its port was published). Over nfnetlink with libnl-3.
// One listing serves all addresses and ports asked for. Entries that end meanwhile are no error.
// All namespaces share one hash table, and a listing locks each of its buckets: 7 ms for 262,144 empty ones.
#pragma once
#include <map>
#include <set>

#include "events/base/result.h"
#include "netmesh/kernel/netlink.h"
#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/memory.h"
#include "netmesh/plan/netns.h"

namespace skein::mesh {

struct FlowChoice {
  std::set<Ipv4> tasks;           // any flow from or translated to one of these
  std::map<PortKey, Ipv4> ports;  // flows to these UDP ports that are untranslated, or translated to the given address
  TasksByVip6 remaining = {};     // flows to one of these virtual IPs that lead to none of its tasks
  std::set<Ipv4> targets = {};    // flows that lead to one of these
};

class Flows {
 public:
  static Result<Flows> open();
  // REQUIRES: the calling thread is in this object's namespace.
  Result<void> forget(const FlowChoice& choice);

 private:
  Result<void> forget(std::uint8_t family, const FlowChoice& choice);
  explicit Flows(Netlink netlink) : netlink_{std::move(netlink)} {}
  Netlink netlink_;
};

}  // namespace skein::mesh
