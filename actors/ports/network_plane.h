// NetworkPlane: what the mesh actor needs to make this node's network state true in the kernel. A port: no CAF here.
//
// Wanted, seen, plan, apply: apply() reads what the kernel has, computes the difference to what is wanted, carries it
// out in batches and reads back. Calling it over a right kernel writes nothing; after a crash one call makes it right.
// All objects made are known as ours by name (sk...) or mark, and only ours are ever removed.
// Threads: call from one thread (the mesh actor's, which is detached because this blocks).
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "events/base/ids.h"
#include "events/base/result.h"
#include "events/proto/mesh.pb.h"
#include "events/proto/types.pb.h"

namespace skein {

class SwarmNetworks;  // actors/plan/network/swarm_networks.h

// What a user asks of a container's interface on one network.
struct InterfaceSettings {
  std::string name;                    // empty: eth0, eth1 and so on
  std::vector<Label> sysctls;          // "net.ipv4.conf.IFNAME.log_martians" -> value
  std::vector<std::string> addresses;  // more than the network gives, with prefix length
  std::int64_t gateway_priority = 0;   // the highest one has the default route
};

// One task's network namespace on this node.
struct WantedSandbox {
  TaskId task;
  bool egress = true;                 // a leg on docker_gwbridge with NAT to the outside
  bool serving = false;               // balanced to: running (and healthy), not draining
  std::vector<Label> sysctls;         // net.* settings inside the namespace
  std::vector<PortConfig> ports;      // the service's published ports
  std::vector<TaskNetwork> networks;  // in the order of its interfaces; facts about overlays are in the state
  DnsConfig dns;                      // who is asked for names the swarm does not know; empty: the node's resolvers
  std::uint64_t since = 0;            // log index of its assignment: an older state need not name the task yet
  std::vector<std::string> names{};   // on networks of the node alone, beside its aliases there
  std::vector<Label> links{};         // alias -> name: what only this sandbox may call another one
  std::map<std::string, InterfaceSettings> interfaces{};  // by network; most have none
  std::vector<Network> node_networks{};  // networks of the swarm on which this node chooses the addresses
};

struct WantedNetwork {
  std::uint64_t generation = 0;                  // grows with every change of what is wanted
  std::vector<WantedSandbox> sandboxes;          // sorted by task id
  std::shared_ptr<const SwarmNetworks> state{};  // overlays, services and tasks everywhere; null: not heard yet
  std::string node_id{};                         // this node, as the state knows it
  std::vector<Network> own{};                    // networks of this node alone, sorted by id
  std::set<std::string> dead_paths{};            // ids of nodes that the tunnel does not reach
};

struct SandboxSeen {
  TaskId task;
  std::string netns_path;
  std::string address;                 // on the bridge that leads outside, without prefix length; empty: none
  std::vector<PortConfig> host_ports;  // host-mode ports as they became (published_port set)
  std::vector<std::string> missing;    // networks it is not on yet
  std::string refused = {};            // why it cannot have all it asks for, however long it waits
  std::vector<TaskNetwork> chosen{};   // its addresses on WantedSandbox.node_networks
};

struct NetworkSeen {
  std::uint64_t generation = 0;        // the kernel is true up to this wanted generation
  std::vector<SandboxSeen> sandboxes;  // sorted by task id
  std::vector<std::string> problems;   // what could not be made true, naming object and reason; retried next time
  std::uint64_t index = 0;             // of the log: nothing leads to what has ended or stops since up to here
  std::shared_ptr<const SwarmNetworks> state{};  // that was applied: the wanted one, or else the stored one
};

// The local bridge, for `network inspect docker_gwbridge`.
struct BridgeInfo {
  std::string name;
  std::string subnet;  // CIDR
  std::string gateway;
};

class NetworkPlane {
 public:
  virtual ~NetworkPlane() = default;
  virtual Result<NetworkSeen> apply(const WantedNetwork& wanted) = 0;
  virtual Result<BridgeInfo> bridge() const = 0;
  // CIDRs that this node has routes or addresses in: a new network of its own must not overlap them.
  virtual Result<std::vector<std::string>> used_subnets() const { return std::vector<std::string>{}; }
  virtual Result<void> clear() = 0;  // removes every object of ours (leaving the swarm)
};

}  // namespace skein
