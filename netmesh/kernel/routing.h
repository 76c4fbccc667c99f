// Routes, routing rules, neighbours and forwarding entries of one network namespace, over rtnetlink.
//
// All writes can be repeated. Bound to the namespace of the thread that opened it. Only permanent neighbours and static
// forwarding entries are listed, not those that the kernel learns.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "netmesh/kernel/netlink.h"
#include "netmesh/plan/netns.h"

namespace skein::mesh {

class Routing {
 public:
  static Result<Routing> open();

  Result<std::set<Route>> routes();  // IPv4, of all tables but the kernel's own
  Result<std::set<MarkRule>> mark_rules();
  Result<Neighbours> neighbours();

  Result<void> add_route(const Route& route);  // replaces one to the same destination
  Result<void> add_mark_rule(const MarkRule& rule);
  Result<void> add(const Neighbours& entries);  // replaces those of the same key
  Result<void> remove(const Neighbours& entries);

 private:
  explicit Routing(Netlink netlink) : netlink_{std::move(netlink)} {}
  Result<void> each(const Neighbours& entries, int type, int flags);
  Netlink netlink_;
};

}  // namespace skein::mesh
