#include "tests/actors/test_swarm.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <caf/typed_event_based_actor.hpp>
#include <cstdlib>

#include "actors/plan/node/swarm_news.h"
#include "events/domain/cluster.h"
#include "events/domain/node.h"
#include "events/views/certified_role.h"

namespace skein::test {
namespace {

constexpr milliseconds kSlice{1};
constexpr milliseconds kAnswerTime{60'000};

Command founding(const TestHost& host) {
  Command command;
  FoundCluster& founding = *command.mutable_found_cluster();
  founding.set_cluster_id("cluster1");
  *founding.mutable_spec() = cluster::default_spec();
  founding.set_root_ca_key("the key of the root");
  founding.set_worker_token("worker token");
  founding.set_manager_token("manager token");
  founding.set_node_id(host.id());
  founding.mutable_node_spec()->set_role(MANAGER);
  *founding.mutable_node_description() = description_of(host.id());
  founding.set_node_addr("127.0.0.1");
  founding.set_manager_addr(host.id() + ":2377");
  return command;
}

}  // namespace

Command create_service(const std::string& name) {
  Command command;
  ServiceSpec& spec = *command.mutable_create_service()->mutable_spec();
  spec.set_name(name);
  spec.mutable_task()->mutable_container()->set_image("bb:1");
  spec.mutable_replicated()->set_replicas(0);
  return command;
}

Command joining(const TestHost& host, NodeRole role) {
  Command command;
  command.mutable_join_node()->set_node_id(host.id());
  command.mutable_join_node()->set_role(role);
  command.mutable_join_node()->set_addr("127.0.0.1");
  *command.mutable_join_node()->mutable_description() = description_of(host.id());
  return command;
}

WallTime TestSwarm::SwarmClock::now() const {
  return {1'700'000'000'000'000'000 + std::chrono::nanoseconds{passed_}.count()};
}

TestSwarm::TestSwarm(Plan plan) : net{plan.seed}, plan_{std::move(plan)} {}

TestSwarm::~TestSwarm() {
  for (const auto& host : hosts_) host->kill();
}

TestHost& TestSwarm::add() {
  const std::uint64_t seed = plan_.seed * 100 + machines_;
  std::string id = "node" + std::to_string(++machines_);
  id.resize(25, 'x');  // as long as ids are
  const auto find = [this](const TestHost& asks, Rng& rng) { return find_manager(asks, rng); };
  TestHost& host =
      *hosts_.emplace_back(std::make_unique<TestHost>(TestHost::Parts{id, net, clock_, seed, plan_.any_order, find}));
  host.records_for_snapshot = plan_.records_for_snapshot;
  if (plan_.prepare) plan_.prepare(host);
  return host;
}

void TestSwarm::lose(TestHost& host) {
  std::erase_if(hosts_, [&](const auto& each) { return each.get() == &host; });
}

void TestSwarm::found(std::size_t managers) {
  TestHost& first = add();
  first.start(TestHost::Start::founds);
  const Outcome outcome = done(first, founding(first));
  CHECK(outcome.code() == 0, outcome.text());
  while (hosts_.size() < managers) join(add());
  const auto all_know = [&] {
    return std::ranges::all_of(hosts_, [&](const auto& host) {
      const PeersPtr now = host->peers();
      const auto votes = [](const PeerNow& peer) { return peer.voter && peer.reachable; };
      return now->peers.size() == managers && std::ranges::all_of(now->peers, votes) && !now->leader.empty();
    });
  };
  pass_until("every manager votes, and all know it", all_know);
}

void TestSwarm::join(TestHost& host, NodeRole role) {
  TestHost& by = *leader();
  const Outcome outcome = done(by, joining(host, role));
  CHECK(outcome.code() == 0, outcome.text());
  let_in(host, by);
}

void TestSwarm::let_in(TestHost& host, TestHost& by) {
  by.read([&](const View& view) {
    const wire::SwarmNews news = plan::news_of_managers(view.nodes(), {});
    host.managers.assign(news.managers().begin(), news.managers().end());
    host.role = certified_role(view, *view.node(host.id()));
    host.certified_term = view.term();
  });
  host.start(TestHost::Start::joins);
}

void TestSwarm::update(const std::string& node, const std::function<void(NodeSpec&)>& edit) {
  Command command;
  command.mutable_update_node()->set_node_id(node);
  leader()->read([&](const View& view) {
    command.mutable_update_node()->set_expected_revision(view.node(node)->revision());
    *command.mutable_update_node()->mutable_spec() = view.node(node)->spec();
  });
  edit(*command.mutable_update_node()->mutable_spec());
  const Outcome outcome = done(*leader(), std::move(command));
  EXPECT_EQ(outcome.code(), 0U) << outcome.text();
}

void TestSwarm::snapshot_every(std::uint64_t records) {
  Command command;
  UpdateCluster& update = *command.mutable_update_cluster();
  leader()->read([&](const View& view) {
    update.set_expected_revision(view.cluster()->revision());
    *update.mutable_spec() = view.cluster()->spec();
  });
  update.mutable_spec()->set_snapshot_interval(records);
  CHECK(done(*leader(), std::move(command)).code() == 0);
}

// ---- time ----------------------------------------------------------------------------------------------------------

void TestSwarm::pass(milliseconds time) {
  static const bool loud = std::getenv("SKEIN_LOUD") != nullptr;  // what the actors log, for who looks for a fault
  if (loud) spdlog::set_level(spdlog::level::trace);
  for (; time.count() > 0; time -= kSlice) {
    now_ += kSlice;
    net.deliver(now_);
    for (const auto& host : hosts_)
      if (host->up()) host->pass(kSlice);
    for (const auto& host : hosts_) host->follow_role(now_);
  }
}

milliseconds TestSwarm::pass_until(const std::string& what, const std::function<bool()>& so, milliseconds at_most) {
  const milliseconds begin = now_;
  while (!so()) {
    CHECK(now_ - begin < at_most, "it never came about that " + what);
    pass(kSlice);
  }
  return now_ - begin;
}

// ---- who leads -----------------------------------------------------------------------------------------------------

TestHost* TestSwarm::leader() {
  TestHost* leader = nullptr;
  for (const auto& host : hosts_) {
    if (!host->manages() || host->peers()->leader != host->id()) continue;
    if (leader == nullptr || host->peers()->term > leader->peers()->term) leader = host.get();
  }
  return leader;
}

std::vector<std::string> TestSwarm::voters() {
  std::vector<std::string> voters;
  if (TestHost* host = leader())
    for (const PeerNow& peer : host->peers()->peers)
      if (peer.voter) voters.push_back(peer.id);
  return voters;
}

// The daemon asks itself first, if it is one; but who of them answers makes no difference.
TestHost* TestSwarm::find_manager(const TestHost& asks, Rng& rng) {
  std::vector<TestHost*> answer;
  for (const auto& host : hosts_) {
    const bool in_reach = net.reaches(asks.id(), host->id()) && net.reaches(host->id(), asks.id());
    if (host->manages() && !host->stopped() && in_reach) answer.push_back(host.get());
  }
  return answer.empty() ? nullptr : answer[rng.below(answer.size())];
}

// ---- asking --------------------------------------------------------------------------------------------------------

Told TestSwarm::submit(TestHost& at, Command command) {
  if (command.id().empty()) command.set_id("command " + std::to_string(++commands_));
  auto told = std::make_shared<std::optional<Outcome>>();
  caf::anon_send(at.manager().forwarder, Submit{std::make_shared<const Command>(std::move(command)),
                                                Caller{"root", "test"}, [told](const Outcome& outcome) {
                                                  CHECK(!told->has_value(), "answered twice");
                                                  *told = outcome;
                                                }});
  return told;
}

Outcome TestSwarm::done(TestHost& at, Command command) {
  const Told told = submit(at, std::move(command));
  pass_until(
      "the command is answered", [&] { return told->has_value(); }, kAnswerTime);
  return **told;
}

Result<void> TestSwarm::read(TestHost& at, const std::function<void(const View&)>& reader) {
  std::optional<Result<void>> told;
  caf::anon_send(at.manager().log_actor, AskBarrier{[&](const Result<void>& answer) { told = answer; }});
  pass_until(
      "the barrier is answered", [&] { return told.has_value(); }, kAnswerTime);
  if (*told) at.read(reader);
  return *told;
}

void TestSwarm::expect_agreement() {
  std::vector<std::string> digests;
  const auto look = [&] {
    digests.clear();
    std::vector<LogIndex> indexes;
    for (const auto& host : hosts_) {
      if (!host->manages()) continue;
      host->read([&](const View& view) {
        indexes.push_back(view.index());
        digests.push_back(view.state_digest() + view.record_digest());
      });
      indexes.push_back(host->log->last());
    }
    return std::ranges::adjacent_find(indexes, std::not_equal_to{}) == indexes.end();
  };
  pass_until("all managers have folded all", look);
  EXPECT_EQ(std::ranges::adjacent_find(digests, std::not_equal_to{}), digests.end()) << "the states differ";
  for (const auto& host : hosts_)
    for (const Refusal& refusal : host->given_up) ADD_FAILURE() << host->id() << " gave up: " << refusal.text;
}

}  // namespace skein::test
