// KernelPlane: the NetworkPlane of a real node. See actors/ports/network_plane.h for the contract, plan.h for the
// thinking.
//
//   apply: read kernel -> plan -> carry out -> read back -> what is still to be done are problems, retried next time
//
// Everything lives in the network namespace of the thread that calls open() (that thread must also make the other
// calls, or be in the same namespace), in namespaces bound to files under <exec_root>/netns, and in one file
// <data_root>/network.json, network.state. Several daemons with different namespaces and roots share a machine without
// meeting. Needs CAP_NET_ADMIN and CAP_SYS_ADMIN. One thread at a time; blocks for the length of the kernel's work.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/ports/network_plane.h"
#include "events/base/result.h"

namespace skein {

namespace mesh {
class EgressSubnet;
struct NetworkIndex;
struct Plan;
struct Seen;
}  // namespace mesh

class KernelPlane final : public NetworkPlane {
 public:
  struct Options {
    std::string exec_root;
    std::string data_root;
    std::vector<std::string> bridge_subnet_pool;   // CIDRs, first that is free; empty: Docker's default pools
    std::string balancer = {};                     // "ipvs", "nftables"; empty: IPVS where the kernel has it
    std::string resolv_conf = "/etc/resolv.conf";  // who is asked for names the swarm does not know
    bool allows_routing = false;  // between the node's other networks, if ip_forward has to be switched on
    // Runs iptables (mesh::RunProgram); empty: it is not used.
    std::function<Result<std::string>(const std::vector<std::string>&, const std::string&)> run_program = {};
    // Starts the network proxy (mesh::ProxyClient::Start); empty: names and IPv6 ports are served by this process.
    std::function<Result<void>(const std::string&, const std::string&)> start_proxy = {};
    // For so long after it has read everything, apply() reads only those namespaces again that a change concerns.
    // Afterwards, it reads the overlays, and each new generation adds some of the other tasks. 0: it also lists the
    // tables and neighbours that it has edited. Overlays with many tasks are read less often.
    std::chrono::seconds keeps_reading{0};
  };

  static Result<std::unique_ptr<KernelPlane>> open(Options options);
  ~KernelPlane() override;

  Result<NetworkSeen> apply(const WantedNetwork& wanted) override;
  Result<BridgeInfo> bridge() const override;  // known from open() on, also before the bridge is made
  std::shared_ptr<const mesh::EgressSubnet> egress_subnet() const;
  // Those of the node's addresses, and of its routes. Any thread, also while apply() runs.
  Result<std::vector<std::string>> used_subnets() const override;
  static Result<std::vector<std::string>> routed_subnets();
  Result<void> clear() override;

  // Whether apply() should be called although nothing new is wanted: others have changed firewall rules, or the
  // network proxy has ended. Any thread in the node's namespace.
  bool is_sweep_due() const;

  const char* balancer() const;  // "ipvs" or "nftables"

  // Steps the last apply() carried out; none over a right kernel.
  const std::vector<std::string>& last_steps() const;

 private:
  struct State;
  explicit KernelPlane(std::unique_ptr<State> state);
  WantedNetwork with_last_word(WantedNetwork wanted);
  Result<mesh::Seen> read(const WantedNetwork& wanted);
  void leave_sandboxes(const WantedNetwork& wanted, const mesh::Plan& plan);
  std::vector<std::string> update_proxy(const WantedNetwork& wanted, const mesh::NetworkIndex& index,
                                        const mesh::Seen& seen, mesh::Plan& plan);
  NetworkSeen report(const WantedNetwork& wanted, const mesh::Plan& plan, const mesh::Seen& seen) const;
  std::unique_ptr<State> state_;
};

}  // namespace skein
