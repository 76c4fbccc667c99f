// Whole managers drop their oldest records while they are killed, lag and join. Each has an archive of its own.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <caf/send.hpp>
#include <cstdlib>
#include <filesystem>
#include <map>

#include "actors/manager/past/log_replay.h"
#include "actors/manager/retention/archive_replay.h"
#include "events/domain/erasure.h"
#include "events/store/history_piece.h"
#include "events/store/log_beginning.h"
#include "events/views/digest_sum.h"
#include "tests/actors/test_swarm.h"
#include "tests/support/scratch_directory.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
namespace fs = std::filesystem;

constexpr RetentionRules kSwarmRules{
    .span = 16, .spans_at_once = 3, .spans_per_state = 4, .kept_min = 30, .look = 1s, .patience = 3s};

class RetainingSwarm : public testing::TestWithParam<std::uint64_t> {
 protected:
  explicit RetainingSwarm(std::uint64_t seed = 1)
      : swarm{{.seed = seed, .any_order = true, .prepare = [this](TestHost& host) { prepare(host); }}} {
    swarm.found(3);
    swarm.snapshot_every(25);
  }

  // The setting names one path, which leads to another folder on each machine.
  void prepare(TestHost& host) const {
    host.retention = kSwarmRules;
    fs::create_directories(folder_of(host));
    host.archive_thread = [link = scratch.path("archive"), own = folder_of(host)](const std::function<void()>& job) {
      fs::remove(link);
      fs::create_directory_symlink(own, link);
      job();
    };
  }
  std::string folder_of(const TestHost& host) const { return scratch.path(host.id()); }

  void set(const std::string& name, const std::string& value) {
    Command command;
    command.mutable_change_setting()->set_name(name);
    command.mutable_change_setting()->set_value(value);
    swarm.pass_until("the setting is accepted", [&] { return swarm.done(*swarm.leader(), command).code() == 0; });
  }
  void turn_on() {
    set("log.archive", scratch.path("archive"));
    set("log.keep-age", "1s");
  }
  TestHost& leader() {
    swarm.pass_until("there is a leader", [this] { return swarm.leader() != nullptr; });
    return *swarm.leader();
  }
  TestHost& follower() { return &swarm.host(1) == &leader() ? swarm.host(2) : swarm.host(1); }

  void write(int records) {
    for (int i = 0; i < records; ++i) {
      Command command = create_service("s" + std::to_string(++services));
      command.mutable_create_service()->mutable_spec()->mutable_task()->mutable_container()->add_env("KEY=swordfish");
      swarm.submit(leader(), std::move(command));
      swarm.pass(1ms);
      note_committed();
    }
  }
  // What the test knows to be true: every committed record, and the state after it.
  void note_committed() {
    for (const auto& host : swarm.hosts()) {
      if (!host->manages() || host->log->base().index > truth.index()) continue;
      CHECK(each_record(*host->log, truth.index(), host->manager().signal->index(), [this](const Record& record) {
        truth.apply(record);
        digests[record.index()] = {record.digest(), truth.digest_without_commands()};
      }));
    }
  }
  std::uint64_t decided() const { return truth.cluster()->dropped().last_index(); }
  void wait_until_dropped(const std::vector<TestHost*>& hosts) {
    const auto begins_there = [this](TestHost* host) {
      return host->log->base().index.value() == decided() && beginning_of(*host->log);
    };
    const auto is_done = [&] {
      swarm.pass(20ms);
      note_committed();
      return decided() + kSwarmRules.kept_min + kSwarmRules.span > leader().log->last().value() &&
             std::ranges::all_of(hosts, begins_there);
    };
    swarm.pass_until("the old records are dropped", is_done, 90s);
  }
  void wait_until_all_dropped() {
    std::vector<TestHost*> all;
    for (const auto& host : swarm.hosts()) all.push_back(host.get());
    wait_until_dropped(all);
    swarm.expect_agreement();
    note_committed();
  }

  static std::string trouble_of(TestHost& host) {
    std::string why;
    caf::anon_send(host.manager().retention, AskRetention{[&why](const RetentionTrouble& told) { why = told.why; }});
    host.actors->run();
    return why;
  }
  void expect_true_past(TestHost& host) {
    SCOPED_TRACE(host.id());
    for (std::uint64_t index = decided(); index <= truth.index().value(); index += 7) {
      const Result<View> view = host.manager().past->view_at(LogIndex{index});
      ASSERT_TRUE(view) << index << ": " << view.refusal().text;
      EXPECT_TRUE(view->digest_without_commands() == digests.at(index).second) << index;
    }
    const Result<Replayed> replayed = replay_all(*host.log, truth.index());
    ASSERT_TRUE(replayed) << replayed.refusal().text;
    EXPECT_EQ(replayed->digest, truth.state_digest());
    EXPECT_TRUE(is_beginning_after(**beginning_of(*host.log), truth.cluster()->dropped()));
  }
  // The files of all machines, copied into one folder.
  std::shared_ptr<const ArchivedLog> merged_archive() {
    const std::string merged = scratch.path("merged");
    for (const auto& host : swarm.hosts())
      fs::copy(folder_of(*host), merged, fs::copy_options::recursive | fs::copy_options::skip_existing);
    return *ArchivedLog::open(merged);
  }
  void expect_true_archive(const ArchivedLog& archive) {
    const auto check = [this](const Record& record) {
      EXPECT_EQ(record.digest(), digests.at(record.index()).first);
      EXPECT_THAT(record.SerializeAsString(), testing::Not(HasSubstr("swordfish")));
    };
    const Result<void> read = each_record(archive, {}, LogIndex{decided()}, check);
    ASSERT_TRUE(read) << read.refusal().text;
    for (const ArchivedLog::File& file : archive.files())
      EXPECT_THAT(archive.load(file)->state, testing::Not(HasSubstr("swordfish")));
    EXPECT_EQ(view(archive.verify_all({decided()}, {})->at(decided())), truth.cluster()->dropped().tree_root());
    const Result<ArchiveReplay> replayed = replay_archive(archive, {});
    ASSERT_TRUE(replayed) << replayed.refusal().text;
    EXPECT_GT(replayed->states, 0U);
  }

  const ScratchDirectory scratch;
  TestSwarm swarm;
  View truth;
  std::map<std::uint64_t, std::pair<std::string, DigestSum>> digests;  // of the record and of the state
  int services = 0;
};

TEST_F(RetainingSwarm, AJumpOfTheClocksCountsAsAgeOnlyAfterItHasLasted) {
  set("log.keep-age", "90s");
  write(100);
  for (const auto& host : swarm.hosts()) host->kill();
  for (const auto& host : swarm.hosts()) {
    host->set_clock(24h);
    host->start(TestHost::Start::joins);
  }
  swarm.pass(20s);
  EXPECT_EQ(leader().log->first(), LogIndex{1}) << "after a start with wrong clocks";
  for (const auto& host : swarm.hosts()) host->set_clock(48h);
  swarm.pass(20s);
  EXPECT_EQ(leader().log->first(), LogIndex{1}) << "after a step";
  wait_until_all_dropped();
  EXPECT_GT(leader().log->first(), LogIndex{1});
}

TEST_F(RetainingSwarm, RestartsWhileTheClocksAreAheadDropNothing) {
  set("log.keep-age", "24h");
  write(100);
  for (const auto& host : swarm.hosts()) host->set_clock(1000h);
  swarm.pass(10s);
  for (int restart = 0; restart < 2; ++restart) {
    for (const auto& host : swarm.hosts()) host->kill();
    for (const auto& host : swarm.hosts()) host->start(TestHost::Start::joins);
    swarm.pass(20s);
    EXPECT_EQ(leader().log->first(), LogIndex{1}) << restart;
  }
}

TEST_F(RetainingSwarm, AManagerWhoseArchiveFailsKeepsItsRecordsAndSaysSo) {
  TestHost& failing = follower();
  fs::remove(folder_of(failing));
  turn_on();
  write(150);
  wait_until_dropped({&leader()});
  EXPECT_EQ(failing.log->first(), LogIndex{1});
  EXPECT_THAT(trouble_of(failing), HasSubstr("cannot find the archive"));
  TestHost& newcomer = swarm.add();
  swarm.join(newcomer);
  wait_until_dropped({&newcomer});  // although one manager could give it all records
  fs::create_directory(folder_of(failing));
  wait_until_all_dropped();
  EXPECT_EQ(trouble_of(failing), "");
  expect_true_archive(**ArchivedLog::open(folder_of(failing)));
  expect_true_past(failing);
  expect_true_past(newcomer);
}

TEST_F(RetainingSwarm, ARestartedManagerDoesNotFetchWhatItHasDropped) {
  TestHost& restarted = swarm.host(1);
  TestHost& failing = swarm.host(3);  // it is asked first
  fs::remove(folder_of(failing));
  swarm.snapshot_every(1'000'000);
  turn_on();
  write(150);
  wait_until_dropped({&restarted});
  const LogIndex first = restarted.log->first();
  for (const auto& host : swarm.hosts()) host->kill();
  for (TestHost* host : {&failing, &restarted}) {
    AppendGroup earlier;  // a killed process may not have stored how far the log is committed
    earlier.hard_state = host->log->hard_state();
    earlier.hard_state->commit = prev(first);
    ASSERT_TRUE(host->log->append(earlier));
    host->start(TestHost::Start::joins);
  }
  for (int step = 0; step < 300; ++step) {
    swarm.pass(10ms);
    ASSERT_GE(restarted.log->first(), first) << "after " << step << " steps";
  }
}

TEST_F(RetainingSwarm, AManagerFinishesAnErasureOnlyAfterItHasDroppedTheRecordsWithTheValues) {
  TestHost& failing = follower();
  fs::remove(folder_of(failing));
  turn_on();
  write(100);
  wait_until_dropped({&leader()});
  const Service service = (*beginning_of(*leader().log))->services(0);
  Command remove, erase;
  remove.mutable_remove_service()->set_service_id(service.id());
  ASSERT_EQ(swarm.done(leader(), remove).code(), 0U);
  erase.mutable_erase_values()->set_service_id(service.id());
  erase.mutable_erase_values()->mutable_erased()->add_versions(service.spec_version());
  ASSERT_EQ(swarm.done(leader(), erase).code(), 0U);
  const auto has_finished = [this](const TestHost& host) {
    note_committed();
    return erasure::finished_on(truth.erasures(), host.id()) != 0;
  };
  swarm.pass(5s);
  EXPECT_TRUE(has_finished(leader()));
  EXPECT_FALSE(has_finished(failing));
  fs::create_directory(folder_of(failing));
  swarm.pass_until(
      "it has finished", [&] { return has_finished(failing); }, 90s);
  const std::shared_ptr<const Snapshot> beginning = *beginning_of(*failing.log);
  ASSERT_TRUE(beginning);
  const ServicePtr kept = View::from_snapshot(*beginning).service(service.id());
  ASSERT_TRUE(kept);
  EXPECT_THAT(kept->SerializeAsString(), testing::Not(HasSubstr("swordfish")));
}

TEST_F(RetainingSwarm, ALeaderWhoseArchiveFailsDecidesNothing) {
  fs::remove(folder_of(leader()));
  turn_on();
  write(100);
  swarm.pass_until("the leader has tried", [&] { return !trouble_of(leader()).empty(); });
  swarm.pass(2s);
  note_committed();
  EXPECT_EQ(decided(), 0U);
}

TEST_F(RetainingSwarm, AManagerThatWasAwayGetsTheBeginningAndDestroysRemovedSecrets) {
  set("secrets.keep", "off");
  Command create, remove;
  create.mutable_create_secret()->mutable_spec()->set_name("secret");
  create.mutable_create_secret()->set_data("content");
  const std::string id = swarm.done(leader(), create).object_id();
  swarm.expect_agreement();
  note_committed();
  const std::string payload = truth.secret(id)->spec().payload();
  TestHost& away = follower();
  ASSERT_TRUE(away.log->payload(payload));
  away.kill();
  remove.mutable_remove_secret()->set_secret_id(id);
  ASSERT_EQ(swarm.done(leader(), remove).code(), 0U);
  turn_on();
  write(150);
  wait_until_dropped({&leader()});
  TestHost& old_leader = leader();
  old_leader.kill();  // it has the old records in its memory
  old_leader.start(TestHost::Start::joins);
  swarm.pass(3s);
  away.start(TestHost::Start::joins);
  wait_until_all_dropped();
  expect_true_past(away);
  EXPECT_FALSE(away.log->payload(payload));
}

TEST_F(RetainingSwarm, ATagHoldsItsMomentUntilItIsRemoved) {
  write(60);
  swarm.pass(100ms);
  Command create, remove;
  create.mutable_create_tag()->mutable_tag()->set_name("mark");
  create.mutable_create_tag()->mutable_tag()->set_index(40);
  create.mutable_create_tag()->mutable_tag()->set_at_ns(swarm.true_time().ns);
  ASSERT_EQ(swarm.done(leader(), create).code(), 0U);
  set("log.keep-age", "1s");
  write(100);
  swarm.pass(4s);
  note_committed();
  EXPECT_EQ(decided(), 32U);
  EXPECT_TRUE(follower().manager().past->view_at(LogIndex{40}));
  remove.mutable_remove_tag()->set_name("mark");
  ASSERT_EQ(swarm.done(leader(), remove).code(), 0U);
  wait_until_all_dropped();
  EXPECT_THAT(swarm.done(leader(), create).text(), HasSubstr("the log begins with record"));
}

TEST_F(RetainingSwarm, AnArchiveThatDoesNotRespondIsReportedAndDelaysNothingElse) {
  TestHost& stuck = follower();
  stuck.kill();
  stuck.archive_thread = [](const std::function<void()>&) {};
  stuck.start(TestHost::Start::joins);
  swarm.expect_agreement();
  turn_on();
  write(100);
  wait_until_dropped({&leader()});
  swarm.pass_until("it reports that", [&] { return !trouble_of(stuck).empty(); });
  EXPECT_THAT(trouble_of(stuck), HasSubstr("does not respond"));
  EXPECT_EQ(stuck.log->first(), LogIndex{1});
  swarm.expect_agreement();
}

class TroubledRetention : public RetainingSwarm {
 protected:
  TroubledRetention() : RetainingSwarm{GetParam()} {}
};

TEST_P(TroubledRetention, NoRecordIsLostAndAllManagersTellTheTruePast) {
  SeededRng rng{GetParam()};
  turn_on();
  TestHost* down = nullptr;
  for (int round = 0; round < 24; ++round) {
    write(static_cast<int>(rng.below(30)));
    swarm.pass(milliseconds{rng.below(500)});
    note_committed();
    if (round == 12 && down == nullptr) swarm.join(swarm.add());
    if (down != nullptr && (rng.below(4) == 0 || round == 11 || round == 23)) {
      std::exchange(down, nullptr)->start(TestHost::Start::joins);
    } else if (down == nullptr && round != 11 && round != 23 && rng.below(2) == 0) {
      down = &swarm.host(1 + rng.below(swarm.hosts().size()));
      if (down->manages() && rng.below(2) == 0) down->disk->hang();
      swarm.pass(milliseconds{rng.below(50)});
      down->kill();
    }
  }
  wait_until_all_dropped();
  ASSERT_GT(decided(), 100U);
  for (const auto& host : swarm.hosts()) expect_true_past(*host);
  expect_true_archive(*merged_archive());
}

std::uint64_t retention_seeds() {
  const char* const wanted = std::getenv("SKEIN_SEEDS");
  return wanted == nullptr ? 3 : std::strtoull(wanted, nullptr, 10);
}
INSTANTIATE_TEST_SUITE_P(Seeds, TroubledRetention, testing::Range<std::uint64_t>(1, retention_seeds() + 1));

}  // namespace
}  // namespace skein::test
