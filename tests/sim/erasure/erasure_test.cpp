// Erasures in a whole swarm: managers that were away or join later, random histories, and what must stay as it is.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/manager/past/log_replay.h"
#include "events/domain/erased_values.h"
#include "events/domain/erasure.h"
#include "events/domain/settings.h"
#include "events/domain/task_state.h"
#include "runtime/history/erasure_plan.h"
#include "runtime/proof/snapshot_check.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class SwarmTail final : public LogTail {
 public:
  SwarmTail(const EventLog& log, LogIndex from) : log_{log}, from_{from} {}
  Result<std::vector<RecordPtr>> next(std::chrono::milliseconds) override {
    auto records = log_.read(from_, {});
    if (records && !records->empty()) from_ = LogIndex{records->back()->index() + 1};
    return records;
  }

 private:
  const EventLog& log_;
  LogIndex from_;
};

// Of the leader.
class SwarmGateway final : public Gateway {
 public:
  explicit SwarmGateway(TestSwarm& swarm) : swarm_{swarm} {}
  TestHost& leader() {
    swarm_.pass_until("a manager leads", [this] { return swarm_.leader() != nullptr; });
    return *swarm_.leader();
  }
  Outcome submit(Command command, const Caller&) override { return swarm_.done(leader(), std::move(command)); }
  Result<void> barrier() override {
    return swarm_.read(leader(), [](const View&) {});
  }
  void read(const std::function<void(const View&)>& reader) override { leader().read(reader); }
  std::unique_ptr<LogTail> tail(LogIndex from) override { return std::make_unique<SwarmTail>(*leader().log, from); }
  std::string node_id() const override { return swarm_.host(1).id(); }

  Result<void> read_at(Moment, const std::function<void(const View&)>&) override { return invalid("not used"); }
  Result<RecordPtr> record(LogIndex) override { return invalid("not used"); }
  Result<std::string> payload(const std::string&) override { return invalid("not used"); }
  Result<std::uint64_t> verify(const LogWatch&) override { return invalid("not used"); }
  Result<ReplayReport> replay(const LogWatch&) override { return invalid("not used"); }
  std::unique_ptr<LogInflow> read_logs(wire::LogOrder) override { return nullptr; }
  std::string leader_id() const override { return {}; }
  std::vector<ManagerSeen> managers() const override { return {}; }

 private:
  TestSwarm& swarm_;
};

class ErasingSwarm {
 public:
  explicit ErasingSwarm(TestSwarm::Plan plan = {}) : swarm{std::move(plan)} {
    swarm.found(3);
    swarm.snapshot_every(25);
  }

  void give(const Command& command) {
    const Outcome outcome = gateway.submit(command, {});
    ASSERT_EQ(outcome.code(), 0U) << outcome.text();
  }
  ServicePtr service(const std::string& name) {
    ServicePtr found;
    gateway.read([&](const View& view) { found = view.service_named(name); });
    return found;
  }
  Command update_of(const std::string& name, const std::function<void(ServiceSpec&)>& edit) {
    Command command;
    const ServicePtr now = service(name);
    command.mutable_update_service()->set_service_id(now->id());
    command.mutable_update_service()->set_expected_revision(now->revision());
    edit(*command.mutable_update_service()->mutable_spec() = now->spec());
    return command;
  }
  Command rollback_of(const std::string& name) {
    Command command = update_of(name, [](ServiceSpec&) {});
    command.mutable_update_service()->set_rollback(true);
    return command;
  }
  void set_password(const std::string& name, const std::string& value) {
    const auto edit = [&](ServiceSpec& spec) {
      spec.mutable_task()->mutable_container()->clear_env();
      spec.mutable_task()->mutable_container()->add_env("PASSWORD=" + value);
    };
    Command creation = create_service(name);
    edit(*creation.mutable_create_service()->mutable_spec());
    creation.mutable_create_service()->mutable_spec()->mutable_replicated()->set_replicas(1);
    give(service(name) ? update_of(name, edit) : creation);
  }
  void remove(const std::string& name) {
    Command command;
    command.mutable_remove_service()->set_service_id(service(name)->id());
    give(command);
  }
  EraseReport erase(const std::string& name) {
    EraseRequest request;
    request.add_services(name);
    const Result<EraseReport> report = log_erasure(gateway, request, {});
    CHECK(report, report ? "" : report.refusal().text);
    return *report;
  }
  void wait_until_finished() {
    swarm.pass_until(
        "all managers have erased",
        [this] {
          const EraseReport report = plan_erasure(gateway, {})->report;
          return std::ranges::all_of(report.managers(),
                                     [&](const auto& one) { return one.finished() >= report.last_erasure(); });
        },
        60s);
    swarm.pass(5s);
  }
  std::set<std::string> running() {
    std::set<std::string> ids;
    gateway.read([&](const View& view) {
      for (const TaskPtr& task : view.tasks())
        if (is_live(*task)) ids.insert(task->id());
    });
    return ids;
  }

  // Records, snapshots and the live state.
  static std::string all_bytes_of(TestHost& host) {
    std::string bytes;
    const std::vector<RecordPtr> records = *host.log->read(host.log->first(), {1'000'000, 1U << 30});
    for (const RecordPtr& record : records) bytes += record->SerializeAsString();
    const std::vector<LogIndex> snapshots = *host.log->snapshots();
    for (const LogIndex index : snapshots) bytes += (*host.log->snapshot_before(index))->SerializeAsString();
    host.read([&](const View& view) { bytes += view.frozen().to_bytes(); });
    return bytes;
  }
  static std::string finding_of(TestHost& host) {
    LogIndex index;
    std::string digest;
    host.read([&](const View& view) { index = view.index(), digest = view.state_digest(); });
    const LogWatch watch;
    LogMeter meter{watch};
    if (const auto checked = check_snapshots(*host.log, index, meter, [](const char*, LogIndex) {}); !checked)
      return checked.refusal().text;
    const Result<Replayed> replayed = replay_all(*host.log, index);
    return !replayed ? replayed.refusal().text : replayed->digest == digest ? "" : "the replay differs";
  }
  void expect_everywhere(const std::vector<std::string>& gone, const std::vector<std::string>& kept) {
    swarm.expect_agreement();
    for (const auto& host : swarm.hosts()) {
      const std::string bytes = all_bytes_of(*host);
      for (const std::string& value : gone)
        EXPECT_EQ(bytes.find(value), std::string::npos) << value << " on " << host->id();
      for (const std::string& value : kept)
        EXPECT_NE(bytes.find(value), std::string::npos) << value << " on " << host->id();
      EXPECT_EQ(finding_of(*host), "") << host->id();
    }
  }

  TestSwarm swarm;
  SwarmGateway gateway{swarm};
};

class ErasureTest : public testing::Test, public ErasingSwarm {};

TEST_F(ErasureTest, TheCurrentSpecAndItsTasksStayAndARollbackToErasedValuesIsRefused) {
  set_password("db", "<old>");
  swarm.pass(5s);
  set_password("db", "<new>");
  swarm.pass(30s);
  const std::set<std::string> before = running();
  const ServiceErasure done = erase("db").services(0);
  EXPECT_EQ(done.specs(), 1U);
  EXPECT_EQ(done.current(), 1U);
  EXPECT_EQ(done.removed_tasks(), 1U);
  EXPECT_TRUE(done.ends_rollback());
  EXPECT_THAT(done.erased_names(), testing::ElementsAre("PASSWORD"));
  wait_until_finished();
  EXPECT_EQ(running(), before);
  EXPECT_EQ(service("db")->previous_spec().task().container().env(0), "PASSWORD=erased");
  EXPECT_THAT(gateway.submit(rollback_of("db"), {}).text(), HasSubstr("were erased"));
  const ServiceSpec erased = service("db")->previous_spec();
  EXPECT_THAT(gateway.submit(update_of("db", [&](ServiceSpec& spec) { spec = erased; }), {}).text(),
              HasSubstr("were erased"));
  EXPECT_EQ(erase("db").services(0).specs(), 0U);
  expect_everywhere({"<old>"}, {"<new>"});
}

TEST_F(ErasureTest, WhatCannotBeErasedIsCountedAndStays) {
  Command setting;
  setting.mutable_change_setting()->set_name(std::string{settings::kValuesHide});
  setting.mutable_change_setting()->set_value("off");
  give(setting);
  set_password("db", "<clear>");
  setting.mutable_change_setting()->set_value("on");
  give(setting);
  set_password("db", "<running>");
  swarm.pass(30s);
  for (const auto& host : swarm.hosts()) host->executor.waits = true;
  set_password("db", "<new>");
  const EraseReport report = erase("db");
  EXPECT_EQ(report.services(0).not_hidden(), 1U);
  EXPECT_EQ(report.services(0).in_use(), 1U);
  EXPECT_EQ(report.services(0).specs(), 0U);
}

TEST_F(ErasureTest, APlanIsRefusedAfterAnUpdateOrARollback) {
  set_password("db", "<old>");
  set_password("db", "<new>");
  swarm.pass(30s);
  EraseRequest request;
  request.add_services("db");
  const ErasurePlan plan = *plan_erasure(gateway, request);
  give(rollback_of("db"));
  Command command;
  *command.mutable_erase_values() = plan.commands.at(0);
  EXPECT_THAT(gateway.submit(command, {}).text(), HasSubstr("was changed"));
  request.set_planned_at(plan.report.index());
  EXPECT_THAT(log_erasure(gateway, request, {}).refusal().text, HasSubstr("nothing was erased"));
}

TEST_F(ErasureTest, TheOutputOfOneTaskIsErased) {
  set_password("db", "<current>");
  std::vector<std::string> failed;
  for (const char* output : {"<first output>", "<second output>"}) {
    swarm.pass(20s);
    failed.push_back(*running().begin());
    auto failure = std::make_shared<TaskFailureDescribed>();
    failure->add_output()->set_text(output);
    for (const auto& host : swarm.hosts()) {
      host->executor.failure = failure;
      if (host->executor.containers.contains(failed.back())) host->executor.exit(failed.back(), 1);
    }
  }
  swarm.pass(20s);
  EraseRequest request;
  request.add_tasks("db.1." + failed[0].substr(0, 12));
  EXPECT_EQ(log_erasure(gateway, request, {})->services(0).outputs(), 1U);
  wait_until_finished();
  expect_everywhere({"<first output>"}, {"<second output>", "<current>"});
  for (const auto& host : swarm.hosts()) EXPECT_FALSE(host->executor.containers.contains(failed[0]));
}

TEST_F(ErasureTest, ErrorsAndLabelsAreErasedFromRecordsSnapshotsAndTheState) {
  for (const auto& host : swarm.hosts()) host->executor.refuse_prepare = "cannot use <error>";
  set_password("db", "<current>");
  give(update_of("db", [](ServiceSpec& spec) {
    spec.add_labels()->set_key("url");
    spec.mutable_labels()->rbegin()->set_value("<label>");
  }));
  swarm.pass(60s);
  for (const auto& host : swarm.hosts()) host->executor.refuse_prepare.clear();
  give(update_of("db", [](ServiceSpec& spec) {
    spec.clear_labels();
    spec.mutable_task()->set_force_update(1);
  }));
  swarm.pass(60s);
  expect_everywhere({}, {"<error>", "<label>"});
  EXPECT_GT(erase("db").services(0).errors(), 1U);
  wait_until_finished();
  expect_everywhere({"<error>", "<label>"}, {"<current>"});
}

TEST_F(ErasureTest, ASnapshotThatLacksOtherValuesOrHasWrongOnesIsAFinding) {
  set_password("web", "<other>");
  set_password("db", "<old>");
  for (int round = 0; round < 4; ++round) swarm.pass(10s), set_password("web", "<other>");
  set_password("db", "<new>");
  swarm.pass(30s);
  const std::uint64_t erasure = erase("db").logged(0);
  wait_until_finished();
  TestHost& host = swarm.host(2);
  const Snapshot stored = **host.log->snapshot_before(LogIndex{erasure - 1});
  ASSERT_TRUE(View::from_snapshot(stored).lacks_values());
  const auto finding_after = [&](const std::function<void(ServiceSpec&)>& change) {
    Snapshot changed = stored;
    for (Service& each : *changed.mutable_services())
      if (each.spec().name() == "web") change(*each.mutable_spec());
    for (SpecVersion& each : *changed.mutable_specs())
      if (each.spec().name() == "web") change(*each.mutable_spec());
    CHECK(save_snapshot(*host.log, changed));
    return finding_of(host);
  };
  EXPECT_EQ(finding_after([](ServiceSpec&) {}), "");
  EXPECT_THAT(
      finding_after([](ServiceSpec& spec) { spec.mutable_task()->mutable_container()->set_env(0, "PASSWORD=x"); }),
      HasSubstr("it was changed"));
  EXPECT_THAT(finding_after([&](ServiceSpec& spec) { erase_values(spec, erasure); }),
              HasSubstr("no erasure that names it"));
}

// Returns the values that service "db" has had.
std::vector<std::string> change_at_random(ErasingSwarm& rig, Rng& rng, const std::string& round) {
  std::vector<std::string> values;
  for (int step = 0; step < 10; ++step) {
    const std::uint64_t choice = rig.service("db") ? rng.below(8) : 0;
    if (choice < 3) rig.set_password("db", values.emplace_back("<" + round + std::to_string(step) + ">"));
    if (choice == 3) rig.give(rig.update_of("db", [](ServiceSpec&) {}));
    if (choice == 4)
      rig.give(rig.update_of("db", [&](ServiceSpec& spec) { spec.mutable_replicated()->set_replicas(rng.below(3)); }));
    if (choice == 5 || choice == 6) rig.gateway.submit(rig.rollback_of("db"), {});
    if (choice == 7) rig.remove("db");
    rig.swarm.pass(milliseconds{rng.below(3000)});
  }
  return values;
}

// With few records for a snapshot, the others get a snapshot and the older records; else each record by Raft.
TEST(RandomErasureTest, AllButTheCurrentValuesGoFromEveryManagerAlsoOneThatWasAwayOrJoinsLater) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    SeededRng rng{seed};
    ErasingSwarm rig{{.seed = seed, .any_order = true, .records_for_snapshot = seed % 2 == 0 ? 30U : 50'000U}};
    rig.set_password("other", "<other 1>");
    rig.set_password("other", "<other 2>");
    std::vector<std::string> values = change_at_random(rig, rng, "a");
    TestHost& away = rig.swarm.host(3);
    // Its tasks would not end while it is away.
    rig.swarm.update(away.id(), [](NodeSpec& spec) { spec.set_availability(NodeSpec::DRAIN); });
    rig.swarm.pass(20s);
    away.kill();
    for (const char* round : {"b", "c"}) {
      std::ranges::copy(change_at_random(rig, rng, round), std::back_inserter(values));
      rig.swarm.pass(40s);
      const std::set<std::string> before = rig.running();
      rig.erase("db");
      TestHost& crashed = rig.swarm.host(1 + rng.below(2));
      if (seed % 3 == 0) crashed.kill(), crashed.start(TestHost::Start::joins);
      rig.swarm.pass(10s);
      EXPECT_EQ(rig.running(), before);
    }
    away.start(TestHost::Start::joins);
    TestHost& late = rig.swarm.add();
    late.records_for_snapshot = away.records_for_snapshot;
    rig.swarm.join(late);
    rig.swarm.pass_until("it votes", [&] { return rig.swarm.voters().size() == 4; });
    rig.wait_until_finished();
    if (const ServicePtr db = rig.service("db"))
      std::erase(values, db->spec().task().container().env(0).substr(sizeof "PASSWORD"));
    rig.expect_everywhere(values, {"<other 1>", "<other 2>"});
  }
}

}  // namespace
}  // namespace skein::test
