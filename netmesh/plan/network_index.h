// A network state made ready for questions: who is on which network, and who serves. Pure; points into the state.
//
// Addresses that cannot be read are left out and named as problems. "Serves" joins what the log says with what this
// node knows sooner: a task of its own that stops is not balanced to from the moment its runner says so.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/plan/network/swarm_networks.h"
#include "actors/ports/network_plane.h"
#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/netns.h"
#include "netmesh/plan/overlay_ends.h"
#include "netmesh/plan/task_groups.h"

namespace skein::mesh {

struct OverlaySubnet {
  Subnet subnet;
  Ipv4 gateway;
};

// May have several IPv4 subnets; they are one link all the same.
struct Overlay {
  const OverlaySubnet& around(Ipv4 address) const;  // the subnet it lies in
  // True if the log gives the address to this task, or is not known as far as `since` and gives it to nobody.
  bool is_held_by(const std::string& task_id, Ipv4 address, std::uint64_t since) const;

  const Network* network = nullptr;
  std::vector<OverlaySubnet> subnets;  // of IPv4; one at least
  std::uint32_t mtu = 0;
  bool encrypted = false;
  bool uses_ipsec = false;  // until an upgraded cluster uses the tunnel
  std::uint64_t index = 0;  // of the state
  const NetworkTasks* tasks = nullptr;
  std::vector<const MeshService*> members;  // the services with a task or a virtual IP here, in the order of the state
};

struct NetworkIndex {
  NetworkIndex() = default;
  explicit NetworkIndex(const WantedNetwork& wanted);
  NetworkIndex(const NetworkIndex&) = delete;
  NetworkIndex& operator=(const NetworkIndex&) = delete;

  // Makes only those groups again whose tasks, or their sandboxes or nodes, have changed since the last call.
  void update(const WantedNetwork& wanted);

  const Overlay* ingress() const;
  std::size_t task_count() const { return groups_.size(); }
  TasksByVip6 in_ipv6(const std::map<Ipv4, Weights>& vips) const;  // those that have IPv6 addresses

  Ipv4 node;  // this one's router address
  OverlayEnds ends;
  std::map<std::string, Overlay> overlays;  // by id
  std::map<Ipv4, std::string> sixes;        // an endpoint's IPv6 address (no prefix length) beside its IPv4 one
  std::vector<std::string> problems;

 private:
  void add_overlay(const Network& network, std::uint64_t index);
  void add_members(const SwarmNetworks& state);
  void add_virtual_ips(const MeshService& service);

  TaskGroups groups_;
};

// "10.0.1.5/24" -> 10.0.1.5; none if it is not an address.
Ipv4 address_in(const std::string& cidr);
Ipv4 first_address(const TaskNetwork& attachment);                                      // none if it has none
const TaskNetwork& attachment_to(const std::string& network_id, const MeshTask& task);  // empty if it is not there
Subnet subnet_of(const TaskNetwork& attachment);  // of its IPv4 address; none if it has no such address
// The one IPv6 address with its prefix length; empty if there is none.
std::string six_in(const google::protobuf::RepeatedPtrField<std::string>& addresses);

}  // namespace skein::mesh
