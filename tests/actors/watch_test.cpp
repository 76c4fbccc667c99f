// Machines watched by other machines, on virtual time: what each node asks (NodeWatch), what the leader concludes
// (LivenessWatch), with packets lost, daemons stopped or starved, and cables cut, all from one seed.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/agent/node_watch.h"
#include "actors/plan/node/liveness_watch.h"
#include "events/base/clock.h"
#include "events/base/rng.h"

namespace skein::test {
namespace {

constexpr std::int64_t kMs = kSecondNs / 1000;
constexpr std::int64_t kStep = 10 * kMs;

using plan::LivenessWatch;
using State = plan::Suspect::State;

// The first node leads. Whoever is stopped does nothing until then; its kernel answers on.
class Machines {
 public:
  explicit Machines(std::size_t count, std::uint64_t seed = 1) : rng_{seed} {
    for (std::size_t i = 0; i < count; ++i) {
      Machine& machine = *machines_.emplace_back(std::make_unique<Machine>(*this, "node" + std::to_string(i)));
      leader_.set_node(machine.id, {machine.id + ":2377", false, true, true});
    }
    carry_out();
  }

  void pass(std::int64_t time) {
    for (const std::int64_t end = now_ + time; now_ < end;) {
      now_ += kStep;
      if (each_step) each_step();
      for (const auto& machine : machines_) step(*machine);
    }
  }
  void stop(std::size_t node, std::int64_t time) { machines_[node]->stopped_until = now_ + time; }
  void cut(std::size_t node) { machines_[node]->cabled = false; }
  void mend(std::size_t node) { machines_[node]->cabled = true; }
  bool stopped(std::size_t node) const { return now_ < machines_[node]->stopped_until; }

  // When the newest verdict about it came; -1: there is none of that kind.
  std::int64_t when(std::size_t node, State state) const {
    std::int64_t at = -1;
    for (const auto& [time, verdict] : verdicts)
      if (verdict.node_id == machines_[node]->id && verdict.state == state) at = time;
    return at;
  }

  std::int64_t now_ = kSecondNs;
  unsigned loss_percent = 0;    // of packets, each way
  std::int64_t starved_ns = 0;  // a daemon runs late by up to this
  std::set<std::string> shut;   // whose firewalls drop what asks for a connection
  std::function<void()> each_step;
  std::vector<std::pair<std::int64_t, LivenessWatch::Verdict>> verdicts;

 private:
  struct Machine;
  struct Probe final : MachineProbe {
    Probe(Machines& its_all, bool arrives) : all{its_all}, at{arrives ? all.now_ + kMs : -1} {}
    Answer look() override { return at >= 0 && all.now_ >= at ? Answer::there : Answer::none; }
    Machines& all;
    const std::int64_t at;
  };
  struct Machine final : MachineProber {
    Machine(Machines& its_all, std::string its_id) : all{its_all}, id{std::move(its_id)}, watch{this} {}
    std::unique_ptr<MachineProbe> ask(const std::string& addr) override {
      return std::make_unique<Probe>(all, all.arrives(*this, addr) && all.arrives(*this, addr));
    }
    Machines& all;
    const std::string id;
    NodeWatch watch;
    bool cabled = true;
    std::int64_t stopped_until = 0;
    std::int64_t next_ns = 0;
    std::vector<std::pair<std::int64_t, wire::WatchNodes>> orders;  // under way, and when they arrive
    std::vector<std::pair<std::int64_t, wire::NodesSeen>> said;     // to the leader
  };

  bool arrives(const Machine& from, const std::string& addr) {
    const std::string to = addr.substr(0, addr.find(':'));
    const auto machine = std::ranges::find(machines_, to, [](const auto& one) { return one->id; });
    return from.cabled && (*machine)->cabled && !shut.contains(to) && rng_.below(100) >= loss_percent;
  }
  // TCP sends again what was lost.
  std::int64_t arrival() {
    std::int64_t at = now_ + kMs;
    for (std::int64_t again = 200 * kMs; rng_.below(100) < loss_percent; again *= 2) at += again;
    return at;
  }
  // A session stands still while one end has no cable.
  bool connected(const Machine& machine) const {
    return &machine == machines_[0].get() || (machine.cabled && machines_[0]->cabled);
  }

  template <class Message>
  std::vector<Message> take(std::vector<std::pair<std::int64_t, Message>>& queue) {
    std::vector<Message> arrived;
    while (!queue.empty() && queue.front().first <= now_) {
      arrived.push_back(std::move(queue.front().second));
      queue.erase(queue.begin());
    }
    return arrived;
  }

  void step(Machine& machine) {
    if (now_ < machine.stopped_until) return;
    if (starved_ns > 0 && rng_.below(20) == 0)
      machine.stopped_until = now_ + static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(starved_ns)));
    if (connected(machine)) {
      for (const wire::WatchNodes& order : take(machine.orders)) {
        machine.watch.follow(order, now_);
        if (order.answer_now()) machine.said.emplace_back(arrival(), wire::NodesSeen{});
      }
    }
    if (machine.watch.next_ns() != 0 && machine.watch.next_ns() <= now_)
      if (wire::NodesSeen seen = machine.watch.look(now_); !seen.nodes().empty())
        machine.said.emplace_back(arrival(), std::move(seen));
    if (&machine == machines_[0].get()) lead();
  }

  void lead() {
    for (const auto& machine : machines_)
      if (connected(*machine))
        for (const wire::NodesSeen& seen : take(machine->said)) {
          leader_.found(machine->id, seen, now_);
          leader_.look(now_);
          carry_out();
        }
    if (leader_.look_at_ns() == 0 || leader_.look_at_ns() > now_) return;
    leader_.look(now_);
    carry_out();
  }
  void carry_out() {
    for (LivenessWatch::Order& order : leader_.take_orders())
      (*std::ranges::find(machines_, order.node_id, [](const auto& one) {
        return one->id;
      }))->orders.emplace_back(arrival(), std::move(order.watch));
    for (LivenessWatch::Verdict& verdict : leader_.take_verdicts()) {
      if (verdict.state == State::gone)
        leader_.set_node(verdict.node_id, {verdict.node_id + ":2377", true, true, false});
      verdicts.emplace_back(now_, std::move(verdict));
    }
  }

  SeededRng rng_;
  std::vector<std::unique_ptr<Machine>> machines_;
  LivenessWatch leader_{"node0"};
};

class WatchTest : public testing::TestWithParam<std::uint64_t> {};

TEST_P(WatchTest, NobodyIsSilentInAnHourOfLostPacketsBusyCoresAndStoppedDaemons) {
  Machines machines{5, GetParam()};
  SeededRng rng{GetParam() + 1000};
  machines.loss_percent = 20;
  machines.starved_ns = 300 * kMs;
  machines.each_step = [&] {
    if (rng.below(1000) == 0) machines.stop(rng.below(5), 2 * kSecondNs);
  };
  machines.pass(3600 * kSecondNs);
  EXPECT_TRUE(machines.verdicts.empty()) << machines.verdicts.front().second.node_id << " after "
                                         << machines.verdicts.front().first / kMs << " ms";
}

TEST_P(WatchTest, AMachineWithoutPowerIsSilentWithinASecondAndGoneAfterAboutTwo) {
  for (const std::size_t count : {2U, 3U, 4U, 40U}) {
    SCOPED_TRACE(std::to_string(count) + " machines");
    Machines machines{count, GetParam()};
    machines.pass(10 * kSecondNs + static_cast<std::int64_t>(GetParam()) * 17 * kStep);
    const std::int64_t begin = machines.now_;
    machines.cut(1);
    machines.pass(3 * kSecondNs);
    const std::int64_t silent = machines.when(1, State::silent);
    ASSERT_GT(silent, 0);
    EXPECT_LE(silent - begin, 1000 * kMs);
    EXPECT_LE(machines.when(1, State::gone) - begin, 2200 * kMs);
    EXPECT_GT(machines.when(1, State::gone), silent);
    EXPECT_EQ(machines.verdicts.size(), 2U) << "about nobody else";
  }
}

TEST_P(WatchTest, ALossyNetworkDelaysThatByALittle) {
  Machines machines{5, GetParam()};
  machines.loss_percent = 20;
  machines.pass(10 * kSecondNs);
  const std::int64_t begin = machines.now_;
  machines.cut(3);
  machines.pass(5 * kSecondNs);
  ASSERT_GT(machines.when(3, State::silent), 0);
  EXPECT_LE(machines.when(3, State::silent) - begin, 1700 * kMs);
  EXPECT_GT(machines.when(3, State::gone), 0);
}
INSTANTIATE_TEST_SUITE_P(Seeds, WatchTest, testing::Range<std::uint64_t>(1, 9));

TEST(WatchOnceTest, ACableThatIsBackSoonTakesNothingAway) {
  Machines machines{4};
  machines.pass(5 * kSecondNs);
  machines.cut(2);
  machines.pass(1200 * kMs);
  machines.mend(2);
  machines.pass(5 * kSecondNs);
  EXPECT_GT(machines.when(2, State::silent), 0);
  EXPECT_GT(machines.when(2, State::well), machines.when(2, State::silent));
  EXPECT_EQ(machines.when(2, State::gone), -1);
}

TEST(WatchOnceTest, ALeaderThatLostItsOwnCableAccusesNobody) {
  Machines machines{5};
  machines.pass(5 * kSecondNs);
  machines.cut(0);
  machines.pass(30 * kSecondNs);
  EXPECT_TRUE(machines.verdicts.empty());
}

TEST(WatchOnceTest, WhileMostMachinesAreSilentNoneIsGone) {
  Machines machines{7};
  machines.pass(5 * kSecondNs);
  for (std::size_t i = 3; i < 7; ++i) machines.cut(i);
  machines.pass(10 * kSecondNs);
  for (std::size_t i = 3; i < 7; ++i) {
    EXPECT_GT(machines.when(i, State::silent), 0);
    EXPECT_EQ(machines.when(i, State::gone), -1);
  }
  machines.mend(3);
  machines.pass(2 * kSecondNs);
  EXPECT_GT(machines.when(3, State::well), 0);
  EXPECT_GT(machines.when(4, State::gone), 0) << "three of seven are few enough";
}

TEST(WatchOnceTest, AFirewallIsNoPowerCut) {
  Machines machines{5};
  machines.shut = {"node1"};
  machines.pass(5 * kSecondNs);
  machines.shut = {"node1", "node2"};  // this one answered before, and its daemon speaks on
  machines.pass(60 * kSecondNs);
  EXPECT_TRUE(machines.verdicts.empty());
  machines.cut(2);
  machines.pass(60 * kSecondNs);
  EXPECT_GT(machines.when(2, State::gone), 0) << "found when its daemon is asked the next time";
}

// ---- who watches whom ----------------------------------------------------------------------------------------------

TEST(WatchOnceTest, EachMachineHasTwoWatchersWhoeverComesAndGoes) {
  LivenessWatch leader{"n0"};
  SeededRng rng{5};
  std::map<std::string, std::set<std::string>> lists;  // by watcher
  std::set<std::string> there;
  for (int step = 0; step < 2000; ++step) {
    const std::string id = "n" + std::to_string(rng.below(40));
    const bool comes = rng.below(3) != 0;
    leader.set_node(id, {id + ":1", !comes, true, comes});
    comes ? void(there.insert(id)) : void(there.erase(id));
    if (!comes) lists.erase(id);
    std::vector<LivenessWatch::Order> orders = leader.take_orders();
    EXPECT_LE(orders.size(), LivenessWatch::kWatchers + 2) << "whatever the size of the swarm";
    for (const LivenessWatch::Order& order : orders) {
      std::set<std::string>& list = lists[order.node_id];
      list.clear();
      for (const wire::WatchedNode& node : order.watch.nodes()) list.insert(node.node_id());
    }
    for (const std::string& machine : there) {
      const auto watchers = std::ranges::count_if(lists, [&](const auto& one) { return one.second.contains(machine); });
      ASSERT_EQ(watchers, std::min<std::ptrdiff_t>(LivenessWatch::kWatchers, std::ssize(there) - 1)) << machine;
    }
  }
}

TEST(WatchOnceTest, NodesOfOlderReleasesNeitherWatchNorAreWatched) {
  LivenessWatch leader{"a"};
  leader.set_node("a", {"a:1", false, true, true});
  leader.set_node("b", {"b:1", false, false, false});
  leader.set_node("c", {"c:1", false, true, true});
  for (const LivenessWatch::Order& order : leader.take_orders())
    for (const wire::WatchedNode& node : order.watch.nodes()) EXPECT_NE(node.node_id(), "b");
}

TEST(WatchOnceTest, TheLeadersKernelGetsAThousandQuestionsASecondHoweverManyAsk) {
  LivenessWatch leader{"n0"};
  std::map<std::string, std::int64_t> periods;
  for (int i = 0; i < 3000; ++i) {
    const std::string id = "n" + std::to_string(i);
    leader.set_node(id, {id + ":1", false, true, true});
    for (const LivenessWatch::Order& order : leader.take_orders())
      periods[order.node_id] = order.watch.leader_period_ns();
  }
  double questions = 0;
  for (const auto& [id, period] : periods) questions += 1e9 / static_cast<double>(period);
  EXPECT_LE(questions, 1000);
}

TEST(WatchOnceTest, OrdersAreShortAndDoNotDependOnTheOrderOfArrivals) {
  using Orders = std::map<std::string, std::string>;
  const auto follow = [](LivenessWatch& watch, Orders& orders) {
    for (const LivenessWatch::Order& order : watch.take_orders()) {
      EXPECT_LE(order.watch.nodes_size(), 8);
      orders[order.node_id] = order.watch.ShortDebugString();
    }
  };
  SeededRng rng{1};
  LivenessWatch watch{"0"};
  std::map<std::string, plan::WatchedNode> nodes;
  Orders told;
  for (int step = 0; step < 1000; ++step) {
    const std::string id = std::to_string(rng.below(40));
    const std::uint64_t choice = rng.below(6);
    watch.set_node(id, nodes[id] = {id + ":2377", choice == 0, true, choice == 1});
    if (choice != 1) told.erase(id);
    follow(watch, told);
    LivenessWatch anew{"0"};
    for (const auto& [each, node] : nodes) anew.set_node(each, node);
    Orders expected;
    follow(anew, expected);
    ASSERT_EQ(told, expected) << "step " << step;
  }
}

TEST(WatchOnceTest, AWorkersKernelIsAskedOnAPortThatNeedNotBeOpen) {
  Node node;
  node.mutable_status()->set_addr("10.0.0.7");
  EXPECT_EQ(plan::watch_address(node), "10.0.0.7:2377");
  node.mutable_status()->set_addr("10.0.0.7:4000");
  EXPECT_EQ(plan::watch_address(node), "10.0.0.7:2377");
  node.mutable_status()->set_addr("fd00::7");
  EXPECT_EQ(plan::watch_address(node), "[fd00::7]:2377");
  node.mutable_manager()->set_addr("10.0.0.7:5000");
  EXPECT_EQ(plan::watch_address(node), "10.0.0.7:5000");
  EXPECT_EQ(plan::watch_address(Node{}), "");
}

}  // namespace
}  // namespace skein::test
