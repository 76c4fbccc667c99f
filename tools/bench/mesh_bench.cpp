// What the mesh costs, over a real kernel: programming a large table of services, and the way of a connection. Needs
// root. A program of its own, so that tests/guest can run it where there is IPVS: docs/dev/design/mesh.md.
#include <benchmark/benchmark.h>
#include <fmt/format.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <string>

#include "netmesh/kernel/ipvs.h"
#include "netmesh/kernel/sandboxes.h"
#include "netmesh/plan/names.h"
#include "tests/netmesh/echo.h"
#include "tests/netmesh/network_steps.h"
#include "tests/netmesh/swarm_lab.h"

namespace skein::mesh {
namespace {

constexpr int kServices = 1000;
constexpr int kBackends = 10;
constexpr char kNetwork[] = "n00000000000large";

double seconds(const std::function<void()>& work) {
  const auto begin = std::chrono::steady_clock::now();
  work();
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
}

std::string address(int number) { return fmt::format("10.10.{}.{}/16", number / 250, number % 250 + 2); }

void add_service(NetworkState& state, int number) {
  MeshService& service = *state.add_services();
  service.set_id(fmt::format("s{:04}", number));
  service.set_name(service.id());
  VirtualIp& vip = *service.add_virtual_ips();
  vip.set_network_id(kNetwork);
  vip.set_addr(address(number));
  for (int i = 0; i < kBackends; ++i) {
    MeshTask& task = *state.add_tasks();
    task.set_id(fmt::format("t{:04}{}", number, i));
    task.set_service_id(service.id());
    task.set_node_id("other");
    task.set_serving(true);
    TaskNetwork& network = *task.add_networks();
    network.set_network_id(kNetwork);
    network.add_addresses(address(kServices + number * kBackends + i));
  }
}

// One task here, which reaches a thousand services elsewhere.
WantedNetwork large_network() {
  auto state = std::make_shared<NetworkState>();
  state->set_index(1);
  for (const char* id : {"this", "other"}) {
    MeshNode& node = *state->add_nodes();
    node.set_id(id);
    node.set_addr(id == std::string{"this"} ? kNodeAddress : kOutsideAddress);
  }
  Network& network = *state->add_networks();
  network.set_id(kNetwork);
  network.set_vni(4097);
  network.add_ipam()->set_subnet("10.10.0.0/16");
  network.mutable_ipam(0)->set_gateway("10.10.0.1");
  for (int i = 0; i < kServices; ++i) add_service(*state, i);
  WantedNetwork wanted{1, {sandbox(1)}, NetworkSteps{}.next(*state), "this"};
  TaskNetwork& own = wanted.sandboxes[0].networks.emplace_back();
  own.set_network_id(kNetwork);
  own.add_addresses("10.10.200.2/16");
  return wanted;
}

void apply(KernelPlane& plane, const WantedNetwork& wanted) {
  const auto seen = plane.apply(wanted);
  CHECK(seen && seen->problems.empty(),
        seen ? fmt::format("{}", fmt::join(seen->problems, "; ")) : seen.refusal().text);
}

WantedNetwork without_one_backend(const WantedNetwork& wanted) {
  const auto changes = std::make_shared<NetworkChanges>();
  changes->set_index(2);
  wanted.state->tasks().by_id().front()->unpack(*changes->add_tasks());
  changes->mutable_tasks(0)->set_serving(false);
  return {2, wanted.sandboxes, std::make_shared<const SwarmNetworks>(wanted.state->with({changes})), wanted.node_id};
}

void thousand_services(benchmark::State& state, const std::string& balancer) {
  if (balancer == "ipvs" && probe_balancer() != Balancer::ipvs) return state.SkipWithError("this kernel has no IPVS");
  for (auto _ : state) {
    in_lab([&](Lab& lab) {
      auto plane = KernelPlane::open({lab.root() + "/exec", lab.root() + "/data", {}, balancer});
      const WantedNetwork wanted = large_network();
      state.SetIterationTime(seconds([&] { apply(**plane, wanted); }));
      const WantedNetwork changed = without_one_backend(wanted);
      state.counters["one_change_s"] = seconds([&] { apply(**plane, changed); });
      state.counters["sweep_s"] = seconds([&] { apply(**plane, changed); });
      CHECK((*plane)->last_steps().empty());
      CHECK(static_cast<bool>((*plane)->clear()));
    });
  }
}

void shell(Lab& lab, const std::string& netns, const std::string& commands) {
  lab.in(netns, [&] { CHECK(std::system(("set -e; " + commands).c_str()) == 0, commands); });
}

// What somebody would set up without a mesh: a container on each of two nodes, joined by a VXLAN of its own, and port
// 8081 of node 1 led to the one on node 2. -> the containers' namespaces, 10.7.0.1 and 10.7.0.2
std::array<std::string, 2> wire_by_hand(Lab& lab, const SwarmLab& swarm) {
  const Sandboxes rooms{lab.root() + "/hosts"};
  std::array<std::string, 2> made;
  for (int node = 1; node <= 2; ++node) {
    const std::string name = fmt::format("hand{}", node);
    std::string& room = made[static_cast<std::size_t>(node - 1)];
    CHECK(static_cast<bool>(rooms.make(name)));
    room = rooms.path_of(name);
    shell(lab, swarm.node_netns(node),
          fmt::format("ip link add hbr type bridge; ip addr add 10.7.0.10{0}/24 dev hbr; ip link set hbr up;"
                      "ip link add hvx type vxlan id 77 dstport 4790 local {1} remote {2};"
                      "ip link add hport type veth peer name eth0 netns {3};"
                      "for link in hvx hport; do ip link set $link master hbr; ip link set $link up; done",
                      node, swarm.node_address(node), swarm.node_address(3 - node), room));
    shell(lab, room,
          fmt::format("ip addr add 10.7.0.{}/24 dev eth0; ip link set eth0 mtu 1450; ip link set eth0 up", node));
  }
  shell(lab, swarm.node_netns(1),
        "sysctl -qw net.ipv4.ip_forward=1; nft 'table ip hand {"
        "chain in { type nat hook prerouting priority -100; tcp dport 8081 dnat to 10.7.0.2:80; };"
        "chain out { type nat hook postrouting priority 100; oifname hbr masquerade; }; }'");
  return made;
}

// Connections one after the other, each with a question and an answer.
void connections(benchmark::State& state, const std::string& balancer, const std::string& way) {
  if (balancer == "ipvs" && probe_balancer() != Balancer::ipvs) return state.SkipWithError("this kernel has no IPVS");
  in_lab([&](Lab& lab) {
    SwarmLab swarm{lab, 2, balancer};
    swarm.add_network(0, "ingress");
    swarm.add_network(1, "back");
    swarm.add_service("web", {0, 1});
    swarm.publish("web", 8080, 80, PortConfig::TCP);
    swarm.add_service("cli", {1});
    swarm.add_task(2, 11, "web");
    swarm.add_task(1, 21, "cli");
    swarm.apply();
    const EchoServer task{lab, swarm.netns(11), "task", 80};
    const EchoServer bare{lab, swarm.node_netns(2), "bare", 80};
    const std::string inside = swarm.netns(21);
    const auto hand = wire_by_hand(lab, swarm);
    const EchoServer wired{lab, hand[1], "wired", 80};
    const auto ask = [&] {
      if (way == "by_hand") return ask_once(lab, hand[0], "10.7.0.2", 80);
      if (way == "by_hand_port") return ask_once(lab, "", swarm.node_address(1), 8081);
      if (way == "task_address") return ask_once(lab, inside, swarm.address(11, 1), 80);
      if (way == "virtual_ip") return ask_once(lab, inside, "10.0.1.201", 80);
      if (way == "ingress_local") return ask_once(lab, "", swarm.node_address(2), 8080);
      if (way == "ingress_remote") return ask_once(lab, "", swarm.node_address(1), 8080);
      return ask_once(lab, "", swarm.node_address(2), 80);
    };
    for (auto _ : state) CHECK(!ask().empty());
  });
  state.SetItemsProcessed(state.iterations());
}

void add_all() {
  for (const std::string balancer : {"nftables", "ipvs"}) {
    benchmark::RegisterBenchmark(("ThousandServices/" + balancer).c_str(), thousand_services, balancer)
        ->UseManualTime()
        ->Iterations(1)
        ->Unit(benchmark::kMillisecond);
    for (const char* way :
         {"node_itself", "by_hand", "task_address", "virtual_ip", "by_hand_port", "ingress_local", "ingress_remote"}) {
      benchmark::RegisterBenchmark(("Connections/" + balancer + "/" + way).c_str(), connections, balancer, way)
          ->UseRealTime()
          ->Unit(benchmark::kMicrosecond);
    }
  }
}

}  // namespace
}  // namespace skein::mesh

int main(int argc, char** argv) {
  benchmark::Initialize(&argc, argv);
  skein::mesh::add_all();
  benchmark::RunSpecifiedBenchmarks();
  return 0;
}
