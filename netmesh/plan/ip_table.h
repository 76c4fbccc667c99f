// IpTable: the table `ip skein` of a namespace. Pure.
//
// Writing and comparing the rules for all virtual IPs or published ports takes long, and most sweeps change one. So a
// table that the mesh has made is kept as the values from which its rules follow. One that was listed has only `rules`.
#pragma once
#include <memory>
#include <vector>

#include "netmesh/plan/balancer.h"
#include "netmesh/plan/port_key.h"
#include "netmesh/plan/rules/rules.h"

namespace skein::mesh {

struct SandboxRules;

struct IpTable {
  RuleSet rules;
  // If set, a task's table is sandbox_rules() of this, and `rules` is empty.
  std::shared_ptr<const SandboxRules> task_rules;
  // If set, the ingress network's table also has add_published_ports() of these. No key has an address.
  std::shared_ptr<const BackendsByPort> ingress_ports;

  bool has_only_rules() const { return !task_rules && !ingress_ports; }
  bool publishes(const PortKey& port) const;  // false if it refuses the port
};

std::vector<RuleEdit> ip_edits(const IpTable& want, const IpTable& have, Balancer balancer);

}  // namespace skein::mesh
