// Links and addresses of one network namespace, over rtnetlink. Carries out single operations.
//
// All writes can be repeated (replace, or "already so" is fine). Bound to the namespace of the thread that opened it.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "netmesh/kernel/netlink.h"
#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/netns.h"

namespace skein::mesh {

struct VethPair {
  std::string outside;    // made in this namespace
  std::string inside;     // made in the other one
  int inside_netns = -1;  // file descriptor, borrowed
  std::string inside_mac;
  std::string alias;  // shown by `ip link`: whose it is
};

class Links {
 public:
  static Result<Links> open();

  // Names -> links with their IPv4 addresses.
  Result<std::map<std::string, SeenLink>> links();
  Result<bool> is_forwarding(const std::string& name);  // as a port of a bridge

  // udev may replace an address that the kernel has chosen. So a bridge gets `mac`, if given, from the start.
  Result<void> make_bridge(const std::string& name, const std::string& mac = {});
  // In the namespace `netns`, with ARP answered from its neighbour entries, and nothing learned.
  Result<void> make_vxlan(const std::string& name, const Vxlan& vxlan, int netns);
  Result<void> make_plain(const std::string& name, const char* kind);  // a kind without options
  Result<void> make_veth(const VethPair& pair);
  // A macvlan or ipvlan, in the namespace `netns`, on its parent in this one.
  Result<void> make_child(const std::string& name, const Link& link, int netns);
  Result<void> remove(const std::string& name);  // absent is fine
  // All at once: removing a link waits for every CPU to have forgotten it, some 20 ms however many they are.
  Result<void> remove_all(const std::vector<std::string>& names);
  Result<void> set_up(const std::string& name);
  Result<void> set_mac(const std::string& name, const std::string& mac);
  // MAC (if one is wanted), MTU, its place in a bridge, the source of a VXLAN, and up.
  // Addresses are not touched.
  Result<void> dress(const std::string& name, const Link& link);
  Result<void> add_address(int index, const std::string& cidr);  // "172.18.0.2/16"
  Result<void> remove_address(int index, const std::string& cidr);
  Result<int> index_of(const std::string& name) const { return netlink_.index_of(name); }

 private:
  explicit Links(Netlink netlink) : netlink_{std::move(netlink)} {}
  Netlink netlink_;
};

}  // namespace skein::mesh
