// A backup is restored at the address of its manager, where the other nodes keep calling. The other managers are out
// of reach or off, and come back. Unless the operator has said "replace", they keep everything.
#include <gtest/gtest.h>

#include <algorithm>
#include <caf/typed_event_based_actor.hpp>
#include <map>

#include "actors/manager/restored_manager.h"
#include "actors/plan/node/restore_rules.h"
#include "events/base/epoch.h"
#include "events/domain/payload_refs.h"
#include "events/store/memory_log.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;
using plan::RestoreMode;

constexpr milliseconds kRestoreSettles{300'000};

std::unique_ptr<MemoryLog> backup_of(const EventLog& log) {
  AppendGroup all;
  all.records = *log.read(LogIndex{1}, {100'000, std::size_t{1} << 30});
  all.hard_state = log.hard_state();
  for (const RecordPtr& record : all.records)
    for (const std::string& digest : payloads_in(*record))
      if (Result<Payload> payload = log.payload(digest)) all.payloads.push_back(*payload);
  auto copy = std::make_unique<MemoryLog>();
  CHECK(copy->append(all));
  return copy;
}

// What the wire's server does with a CallerFilter: it asks for each call, and for each message of a session.
class FilteredEndpoint final : public ManagerEndpoint {
 public:
  using Filter = std::function<Result<void>(const std::string& node)>;
  FilteredEndpoint(std::shared_ptr<ManagerEndpoint> inner, Filter filter)
      : inner_{std::move(inner)}, filter_{std::move(filter)} {}

  void deliver(std::vector<raft::Message> messages) override {
    if (filter_(messages.front().from())) inner_->deliver(std::move(messages));
  }
  void hung_up(const std::string& node_id) override { inner_->hung_up(node_id); }
  void take_forwarded(Command command, const Caller&, std::function<void(const Outcome&)> reply) override {
    Outcome refused;  // only managers forward, and none has joined
    refused.set_command_id(command.id());
    refused.set_code(static_cast<std::uint32_t>(Errc::unavailable));
    reply(refused);
  }
  FromAgentSink attend(const std::string& node_id, ToAgentSink answers) override {
    auto session = std::make_shared<Session>();
    session->may = [filter = filter_, node_id] { return filter(node_id); };
    session->answers = answers;
    if (session->may()) session->inner = inner_->attend(node_id, std::move(answers));
    return session;
  }

 private:
  struct Session final : Sink<wire::FromAgent> {
    void put(std::shared_ptr<const wire::FromAgent> message) override {
      const Result<void> allowed = may();
      if (allowed && inner) return inner->put(std::move(message));
      if (!allowed) answers->end(allowed.refusal());
    }
    void end(const Refusal& why) override {
      if (inner) inner->end(why);
    }
    std::function<Result<void>()> may;
    ToAgentSink answers;
    FromAgentSink inner;
  };
  const std::shared_ptr<ManagerEndpoint> inner_;
  const Filter filter_;
};

struct RestoreStory {
  explicit RestoreStory(std::uint64_t seed) : swarm{{seed, true}}, rng{seed} {
    const std::size_t managers = seed % 4 == 0 ? 5 : 3;
    swarm.found(managers);
    swarm.join(swarm.add(), WORKER);
    worker = swarm.hosts().back().get();
    spare = &swarm.host(1 + rng.below(managers));
    for (const auto& host : swarm.hosts())
      if (host.get() != spare && host.get() != worker) others.push_back(host.get());
    create("before");
    backup = backup_of(*spare->log);
    create("after");
    for (std::uint64_t elections = rng.below(3); elections > 0; --elections) {
      TestHost& leader = *swarm.leader();
      leader.kill();
      leader.start(TestHost::Start::joins);
      swarm.pass_until("one leads", [&] { return swarm.leader() != nullptr; });
    }
    swarm.pass(2s);
  }
  ~RestoreStory() { spare->kill(); }  // its endpoint refers to this

  void create(const std::string& name) {
    Command command = create_service(name);
    ServiceSpec& spec = *command.mutable_create_service()->mutable_spec();
    spec.mutable_replicated()->set_replicas(1);
    spec.mutable_task()->mutable_placement()->add_constraints("node.role==worker");
    const Outcome outcome = swarm.done(*swarm.leader(), std::move(command));
    EXPECT_EQ(outcome.code(), 0U) << outcome.text();
    swarm.pass_until("it runs", [&] { return running().contains(name); });
    swarm.pass(200ms);
  }

  std::map<std::string, std::string> running() const {  // on the worker: task by service
    std::map<std::string, std::string> tasks;
    for (const auto& [task, container] : worker->executor.containers)
      if (container.running) tasks[container.task->service_name()] = task;
    return tasks;
  }

  void restore(RestoreMode mode) {
    spare->kill();
    spare->log = std::make_shared<FaultyLog>(std::move(backup));
    former = spare->managers;
    spare->managers.clear();
    if (mode == RestoreMode::replace) return replace();
    status = {mode, *continue_apart(*spare->log, spare->id(), spare->addr(), swarm.true_time()), false};
    for (const TestHost* other : others) spare->ignored_managers.push_back(other->id());
    spare->guard_endpoint = [this](std::shared_ptr<ManagerEndpoint> endpoint) {
      const auto filter = [this](const std::string& node) {  // all certificates are from the first term
        return plan::may_call_restored(status, node != worker->id(), Term{1});
      };
      return std::make_shared<FilteredEndpoint>(
          unconfirmed_endpoint(std::move(endpoint), [this] { return status.gives_way(); }), filter);
    };
    spare->start(TestHost::Start::joins);
  }

  void replace() {
    spare->kill();
    spare->guard_endpoint = {};
    spare->ignored_managers.clear();
    CHECK(prepare_replacement(*spare->log, former, swarm.true_time()));
    spare->start(TestHost::Start::goes_on_alone);
  }

  void kill_others() {
    for (TestHost* other : others) other->kill();
  }
  void start_others() {
    for (TestHost* other : others) other->start(TestHost::Start::joins);
  }
  TestHost* old_leader() {
    const auto leads = [](TestHost* host) { return host->manages() && host->peers()->leader == host->id(); };
    const auto found = std::ranges::find_if(others, leads);
    return found == others.end() ? nullptr : *found;
  }
  bool is_ready_at(TestHost* manager, const TestHost& node) {
    bool ready = false;
    if (manager != nullptr)
      manager->read([&](const View& view) {
        const NodePtr found = view.node(node.id());
        ready = found && found->status().state() == NodeStatus::READY;
      });
    return ready;
  }

  void expect_old_cluster_whole() {
    swarm.pass_until("the old managers have a leader", [&] { return old_leader() != nullptr; });
    const Outcome outcome = swarm.done(*old_leader(), create_service("later"));
    EXPECT_EQ(outcome.code(), 0U) << outcome.text();
    old_leader()->read([](const View& view) { EXPECT_TRUE(view.service_named("after")); });
    for (TestHost* other : others) {
      ASSERT_TRUE(other->manages() && other->given_up.empty());
      EXPECT_LT(other->peers()->term, status.since) << "it has taken a message of the restored manager";
    }
    spare->read([](const View& view) { EXPECT_FALSE(view.service_named("after") || view.service_named("later")); });
  }

  TestSwarm swarm;
  SeededRng rng;
  TestHost* worker = nullptr;
  TestHost* spare = nullptr;
  std::vector<TestHost*> others;
  std::unique_ptr<MemoryLog> backup;
  std::vector<wire::ManagerAddress> former;
  plan::RestoreStatus status;
};

TEST(Restore, OutOfReachOfAWorkingMajorityStopsNoContainerOfIt) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RestoreStory story{seed};
    const auto before = story.running();
    for (const TestHost* other : story.others) {
      story.swarm.net.cut_link(other->id(), story.spare->id());
      story.swarm.net.cut_link(story.spare->id(), other->id());
    }
    story.restore(seed % 2 == 0 ? RestoreMode::drill : RestoreMode::unconfirmed);
    for (int round = 0; round < 3; ++round) {  // the worker has to look for its leader, and may ask the restored one
      story.swarm.pass_until("the old managers have a leader", [&] { return story.old_leader() != nullptr; });
      story.swarm.pass(milliseconds{1'000 + story.rng.below(2'000)});
      TestHost& victim = story.rng.below(2) == 0 || story.old_leader() == nullptr ? *story.worker : *story.old_leader();
      victim.kill();
      victim.start(TestHost::Start::joins);
    }
    story.swarm.net.mend();
    story.swarm.pass(12s);
    story.expect_old_cluster_whole();
    EXPECT_EQ(story.running(), before);
  }
}

TEST(Restore, UnconfirmedServesWorkersAndReturnsThemToAMajorityThatComesBack) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RestoreStory story{seed};
    story.kill_others();
    story.restore(RestoreMode::unconfirmed);
    story.swarm.pass_until(
        "the worker follows the backup", [&] { return !story.running().contains("after"); }, 60s);
    story.start_others();
    story.swarm.pass(milliseconds{story.rng.below(3'000)});
    story.expect_old_cluster_whole();
    story.status.mode = RestoreMode::drill;  // as the daemon does when it finds the majority
    story.swarm.pass_until(
        "the worker is back", [&] { return story.running().contains("after"); }, kRestoreSettles);
    EXPECT_TRUE(story.is_ready_at(story.old_leader(), *story.worker));
  }
}

TEST(Restore, ADrillNeverServesAWorkerEvenWhileNobodyElseDoes) {
  RestoreStory story{1};
  const auto before = story.running();
  story.kill_others();
  story.restore(RestoreMode::drill);
  story.swarm.pass(30s);
  EXPECT_EQ(story.running(), before);
  story.start_others();
  story.expect_old_cluster_whole();
}

TEST(Restore, ThatReplacesMakesWorkersOfTheManagersThatComeBack) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RestoreStory story{seed};
    story.kill_others();
    story.restore(seed % 2 == 0 ? RestoreMode::replace : RestoreMode::unconfirmed);
    story.swarm.pass(milliseconds{1'000 + story.rng.below(15'000)});
    if (seed % 2 != 0) story.replace();  // confirmed later
    story.start_others();
    const auto has_joined = [&](TestHost* host) { return !host->manages() && story.is_ready_at(story.spare, *host); };
    story.swarm.pass_until(
        "all are its workers",
        [&] { return std::ranges::all_of(story.others, has_joined) && !story.running().contains("after"); },
        kRestoreSettles);
    EXPECT_GT(epoch_of(story.spare->peers()->term), 0U);
  }
}

}  // namespace
}  // namespace skein::test
