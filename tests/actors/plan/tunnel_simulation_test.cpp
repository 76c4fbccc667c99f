// Nodes choose their paths while links die, shrink and return, and daemons stop. The simulation knows what carries.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/network/tunnel_paths.h"
#include "events/base/clock.h"
#include "events/base/rng.h"
#include "events/domain/tunnel.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kSimulatedMs = 1'000'000;
constexpr std::uint32_t kFullSize = 1420;

std::string simulated_id(TunnelNumber number) { return "n" + std::to_string(10'000 + number); }

SwarmNetworks simulated_cluster(TunnelNumber nodes, TunnelNumber managers) {
  NetworkState state;
  for (TunnelNumber number = 1; number <= nodes; ++number) {
    MeshNode& node = *state.add_nodes();
    node.set_id(simulated_id(number));
    node.set_addr("10.1." + std::to_string(number / 250) + "." + std::to_string(number % 250 + 1));
    node.mutable_tunnel()->set_address(tunnel::address_of(number));
    node.set_tunnel_key(node.id() + std::string(32 - node.id().size(), 'k'));
    node.set_relay(number <= managers ? MeshNode::AS_MANAGER : MeshNode::NO);
  }
  return SwarmNetworks{std::move(state)};
}

class SimulatedPaths {
 public:
  struct Machine {
    std::optional<TunnelPaths> daemon;
    std::map<TunnelNumber, WantedRoute> routes;  // of its kernel
    PathReport report;
  };
  using Pair = std::pair<TunnelNumber, TunnelNumber>;

  SimulatedPaths(TunnelNumber nodes, TunnelNumber managers) : state_{simulated_cluster(nodes, managers)} {
    relays_ = tunnel_map(state_, simulated_id(1)).relays;
    for (TunnelNumber number = 1; number <= nodes; ++number) start(number);
  }

  void start(TunnelNumber number) {
    machines[number].daemon.emplace().follow(tunnel_map(state_, simulated_id(number)), now_ns);
  }

  // The largest packet that gets there; 0: none.
  std::uint32_t carried(TunnelWay way, TunnelNumber from, TunnelNumber to) const {
    const auto link = [](const std::map<Pair, std::uint32_t>& limits, TunnelNumber a, TunnelNumber b) {
      const auto limit = limits.find({std::min(a, b), std::max(a, b)});
      return a == b || limit == limits.end() ? kFullSize : limit->second;
    };
    if (way == kDirectWay) return link(direct_limits, from, to);
    return std::min(link(relay_limits, from, relays_.at(way)), link(relay_limits, relays_.at(way), to));
  }

  bool has_any_way(TunnelNumber from, TunnelNumber to) const {
    return carried(kDirectWay, from, to) > 0 ||
           std::ranges::any_of(relays_, [&](const auto& relay) { return carried(relay.first, from, to) > 0; });
  }

  void pass(std::int64_t ms) {
    for (const std::int64_t end_ns = now_ns + ms * kSimulatedMs; now_ns < end_ns; now_ns += 10 * kSimulatedMs) {
      for (const auto& [to, datagram] : std::exchange(under_way_, {}))
        if (machines[to].daemon) machines[to].daemon->on_datagram(datagram, now_ns);
      for (auto& [number, machine] : machines)
        if (machine.daemon) step(number, machine, *machine.daemon);
    }
  }

  std::map<TunnelNumber, Machine> machines;
  std::map<Pair, std::uint32_t> direct_limits, relay_limits;
  std::int64_t now_ns = kSecondNs;
  std::size_t sent = 0;

 private:
  void step(TunnelNumber number, Machine& machine, TunnelPaths& daemon) {
    if ((now_ns + std::int64_t{number} * 30 * kSimulatedMs) % kTunnelTick_ns == 0) daemon.tick(now_ns);
    if (const auto wanted = daemon.take_wanted())
      for (const auto& [peer, route] : wanted->routes)
        if (!route.is_guess || !machine.routes.contains(peer)) machine.routes[peer] = route;
    if (auto report = daemon.take_report(now_ns)) machine.report = *std::move(report);
    for (TunnelDatagram& one : daemon.take_datagrams()) {
      ++sent;
      if (one.bytes.size() + 28 <= carried(one.way, number, one.peer))
        under_way_.emplace_back(one.peer, TunnelDatagram{one.way, number, std::move(one.bytes)});
    }
  }

  SwarmNetworks state_;
  std::map<TunnelWay, TunnelNumber> relays_;
  std::vector<std::pair<TunnelNumber, TunnelDatagram>> under_way_;
};

// `check(from, to, route)` for each pair whose daemons run.
template <class Check>
void each_simulated_route(const SimulatedPaths& world, const Check& check) {
  for (const auto& [from, machine] : world.machines)
    for (const auto& [to, route] : machine.routes)
      if (machine.daemon && world.machines.at(to).daemon) check(from, to, route);
}

void strike_paths(SimulatedPaths& world, TunnelNumber nodes, Rng& rng) {
  const auto any = [&] { return static_cast<TunnelNumber>(1 + rng.below(nodes)); };
  for (auto left = 1 + rng.below(4); left > 0; --left) {
    const TunnelNumber a = any(), b = any();
    const std::uint32_t limit = std::vector<std::uint32_t>{0, 0, 1200, kFullSize}[rng.below(4)];
    (rng.below(2) == 0 ? world.direct_limits : world.relay_limits)[{std::min(a, b), std::max(a, b)}] = limit;
  }
  if (const TunnelNumber one = any(); rng.below(3) == 0)
    world.machines[one].daemon ? world.machines[one].daemon.reset() : world.start(one);
}

TEST(TunnelSimulation, TrafficResumesInThreeSecondsWhereverAWayIsLeft) {
  for (std::uint64_t seed = 1; seed <= 12 && !HasFailure(); ++seed) {
    SeededRng rng{seed};
    const auto nodes = static_cast<TunnelNumber>(2 + rng.below(4));
    SimulatedPaths world{nodes, static_cast<TunnelNumber>(1 + rng.below(nodes))};
    for (int round = 0; round < 12; ++round) {
      strike_paths(world, nodes, rng);
      world.pass(2500);
      each_simulated_route(world, [&](TunnelNumber from, TunnelNumber to, const WantedRoute& route) {
        EXPECT_EQ(world.carried(route.way, from, to) > 0, world.has_any_way(from, to)) << "seed " << seed;
      });
    }
    world.pass(40'000);
    each_simulated_route(world, [&](TunnelNumber from, TunnelNumber to, const WantedRoute& route) {
      EXPECT_TRUE(route.way == kDirectWay || world.carried(kDirectWay, from, to) == 0) << "seed " << seed;
      const std::uint32_t size = world.carried(route.way, from, to);
      EXPECT_TRUE(size == 0 || route.mtu == (size == kFullSize ? 0 : size)) << "seed " << seed;
      const auto& paths = world.machines.at(from).report.paths();
      const auto path = std::ranges::find(paths, simulated_id(to), &TunnelPath::node_id);
      EXPECT_EQ(path->state() == TunnelPath::DEAD, size == 0) << "seed " << seed;
    });
  }
}

TEST(TunnelSimulation, RoutesStayWhileADaemonIsStoppedAndWhenItReturns) {
  SimulatedPaths world{4, 2};
  world.direct_limits[{3, 4}] = world.relay_limits[{1, 4}] = 0;
  world.pass(3000);
  const auto before = std::pair{world.machines[3].routes, world.machines[4].routes};
  ASSERT_EQ(before.first.at(4).way, 2);
  world.machines[4].daemon.reset();
  world.pass(20'000);
  world.machines[3].daemon.reset();
  world.start(3);
  world.pass(1000);
  EXPECT_EQ(world.machines[3].routes.at(4), before.first.at(4));
  world.start(4);
  for (int step = 0; step < 300; ++step) {
    world.pass(10);
    EXPECT_EQ(world.machines[4].routes.at(3).way, before.second.at(3).way);
  }
}

// All peers answer by the direct way. -> what the node sends in 30 s, and what it wants
std::pair<std::size_t, std::shared_ptr<const WantedTunnel>> idle_among(TunnelNumber nodes) {
  TunnelPaths paths;
  paths.follow(tunnel_map(simulated_cluster(nodes, 3), simulated_id(500)), kSecondNs);
  std::size_t sent = 0;
  for (std::int64_t now_ns = kSecondNs; now_ns < 61 * kSecondNs; now_ns += kTunnelTick_ns) {
    paths.tick(now_ns);
    for (const TunnelDatagram& one : paths.take_datagrams()) {
      sent += now_ns >= 31 * kSecondNs ? 1 : 0;
      TunnelProbe probe;
      EXPECT_TRUE(probe.ParseFromString(one.bytes));
      probe.set_is_answer(true);
      probe.set_size(static_cast<std::uint32_t>(one.bytes.size() + 28));
      paths.on_datagram({one.way, one.peer, probe.SerializeAsString()}, now_ns);
    }
  }
  return {sent, paths.take_wanted()};
}

TEST(TunnelSimulation, OneMoreOfAThousandNodesCostsOnePeerAndOneRoute) {
  const auto [probes, before] = idle_among(1000);
  const auto [more_probes, after] = idle_among(1001);
  EXPECT_EQ(before->devices.size(), 4U);
  EXPECT_LE(std::max(probes, more_probes), 30 * (kPeersASecond + 2 * kRelaysMax));
  WantedTunnel rest = *after;
  EXPECT_EQ(rest.devices.at(kDirectWay).peers.erase(1001), 1U);
  EXPECT_EQ(rest.routes.erase(1001), 1U);
  EXPECT_EQ(rest.devices, before->devices);
  EXPECT_EQ(rest.routes, before->routes);
}

TEST(TunnelSimulation, ANodeCannotTakeTheKeyOfAnother) {
  NetworkState state;
  ASSERT_TRUE(state.ParseFromString(simulated_cluster(3, 1).encoded_state()));
  state.mutable_nodes(2)->set_tunnel_key(state.nodes(1).tunnel_key());
  const TunnelMap map = tunnel_map(SwarmNetworks{state}, simulated_id(1));
  EXPECT_THAT(map.peers, testing::ElementsAre(testing::Key(2)));
}

TEST(TunnelSimulation, ALabelledRelayComesFirstAndManagersFillTheOtherPlaces) {
  NetworkState state;
  ASSERT_TRUE(state.ParseFromString(simulated_cluster(5, 3).encoded_state()));
  state.mutable_nodes(4)->set_relay(MeshNode::BY_LABEL);
  EXPECT_THAT(tunnel_map(SwarmNetworks{state}, simulated_id(4)).relays,
              testing::ElementsAre(testing::Key(1), testing::Key(2), testing::Key(5)));
}

TEST(TunnelSimulation, AMachineIsAskedByEveryWayBeforeItCountsAsSilent) {
  TunnelMap map = tunnel_map(simulated_cluster(4, 2), simulated_id(3));
  EXPECT_THAT(addresses_of_machine(map, "245.0.0.4"),
              testing::ElementsAre("245.0.0.4", "245.255.0.4", "245.1.0.4", "245.2.0.4", "10.1.0.5"));
  map.peers.at(4).is_behind_nat = true;
  EXPECT_EQ(addresses_of_machine(map, "245.0.0.4").back(), "245.2.0.4");
  EXPECT_THAT(addresses_of_machine(map, "10.1.0.5"), testing::ElementsAre("10.1.0.5"));
}

}  // namespace
}  // namespace skein::plan
