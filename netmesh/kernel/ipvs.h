// IPVS adapter: the kernel's table of virtual services in one network namespace, over generic netlink.
//
// Round robin, with masquerading. Bound to the namespace of the thread that opened it. Source: linux/ip_vs.h.
#pragma once
#include <set>

#include "events/base/result.h"
#include "netmesh/kernel/netlink.h"
#include "netmesh/plan/balancer.h"

namespace skein::mesh {

class Ipvs {
 public:
  static Result<Ipvs> open();  // Errc::not_found: this kernel has no IPVS

  Result<VirtualServices> read();
  // Reads the backends of the `fresh` services only, and writes those that differ.
  Result<void> edit(const VirtualServices& fresh, const std::set<VirtualService>& gone);

 private:
  Ipvs(Netlink netlink, int family) : netlink_{std::move(netlink)}, family_{family} {}
  Result<std::set<VirtualService>> list();
  Result<Weights> read_backends(const VirtualService& service);
  Result<void> adapt(const VirtualService& service, const Weights& wanted, const Weights& seen);
  Message message(int command, int flags) const;
  Netlink netlink_;
  int family_;
};

// What this kernel can do: IPVS where it is there, or can be loaded; else nftables.
Balancer probe_balancer();

}  // namespace skein::mesh
