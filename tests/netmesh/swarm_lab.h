// Several nodes in one test program: each a network namespace with a KernelPlane of its own, joined by one bridge, on
// which a client stands, too. What the leader would say is written here.
//
//   client 10.9.1.100 --+-- bridge --+-- node 1 10.9.1.1
//                                    +-- node 2 10.9.1.2 ...
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/netmesh/lab.h"

namespace skein::mesh {

inline constexpr int kNextLife = 200;
inline constexpr char kClientAddress[] = "10.9.1.100";

class SwarmLab {
 public:
  SwarmLab(Lab& lab, int nodes, std::string balancer, std::chrono::seconds keeps_reading = {});
  ~SwarmLab();

  // "blue" on 10.0.<number>.0/24; number 0 is the ingress network.
  Network& add_network(int number, const std::string& name, bool encrypted = false);
  void add_network_with_ipv6(int number, const std::string& name);  // and on fd00:0:0:<number>::/64
  void forget_network(const std::string& name);                     // its tasks keep running
  void set_keys(const std::vector<std::uint32_t>& numbers);         // of encrypted networks, newest first
  MeshService& add_service(const std::string& name, const std::vector<int>& networks, bool vip = true);
  void publish(const std::string& service, std::uint32_t published, std::uint32_t target,
               PortConfig::Protocol protocol);
  void unpublish(std::uint32_t published);
  // Its addresses end in its number on each of its service's networks; the ingress network comes first if it has ports.
  // A later task has them again if its number is higher by kNextLife.
  void add_task(int node, int number, const std::string& service);
  void remove_task(int number);
  void serve(int number, bool serving);
  MeshTask& task(int number);
  void ask_at(int number, const std::string& nameserver);  // the spec's, of a task
  void born_with(int number, const PortConfig& port) { ports_[number] = port; }
  void send_by(std::uint32_t port) { state_.set_data_path_port(port); }

  void apply();                                 // on every node; demands that all is well
  std::vector<std::string> problems(int node);  // of an apply that need not go well
  void restart(int node);
  std::vector<std::string> last_steps(int node) const;
  std::string netns(int number) const;  // of a task
  std::string address(int number, int network) const;
  std::string node_netns(int node) const;
  std::string overlay_netns(int node, int network) const;
  std::string node_address(int node) const;
  std::size_t objects_left();  // after clear() on every node

 private:
  struct Node;
  void open(Node& node);
  WantedNetwork wanted_by(Node& node);
  std::string six(int network, int last) const;  // CIDR
  std::string node_id(int node) const;
  Lab& lab_;
  std::string balancer_;
  std::chrono::seconds keeps_reading_;
  std::vector<std::unique_ptr<Node>> nodes_;
  NetworkState state_;
  std::map<std::string, std::vector<int>> networks_of_;  // by service
  std::map<int, int> home_;                              // task -> node
  std::set<int> with_ipv6_;                              // networks
  std::map<int, std::string> nameservers_;               // by task
  std::map<int, PortConfig> ports_;                      // by task: its own, if its service has others by now
  std::uint64_t generation_ = 0;
};

// Tests run with each: nftables, and IPVS if SKEIN_TEST_IPVS is set, as tests/guest does.
std::vector<std::string> balancers();

// Asks 127.0.0.11 inside a namespace; answers sorted. "NXDOMAIN", "SERVFAIL", "no answer" stand for themselves.
std::vector<std::string> look_up(Lab& lab, const std::string& netns, const std::string& name, bool tcp = false,
                                 bool pointer = false, bool v6 = false);

}  // namespace skein::mesh
