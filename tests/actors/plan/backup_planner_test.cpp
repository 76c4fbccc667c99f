#include "actors/plan/volume/backup_planner.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <ranges>
#include <string>
#include <vector>

#include "events/domain/backup.h"
#include "events/domain/settings.h"
#include "events/domain/volume.h"
#include "events/domain/volume_homes.h"

namespace skein::plan {
namespace {

// A leader's log, and nodes that do at once what they are told.
class BackupPlannerTest : public testing::Test {
 protected:
  BackupPlannerTest() {
    cluster_.set_id("c");
    storage_.set_id("c");
    set("backup.secret", "s");
    set("backup.every", "1h");
    set("backup.keep", "24h");
    secret_.set_digest("digest");
    secret_.set_data("RESTIC_REPOSITORY=/srv/b\nRESTIC_PASSWORD=hunter2\n");
    add_volume("db");
  }

  void set(const char* name, const char* value) {
    SettingChanged changed;
    changed.set_name(name);
    changed.set_value(value);
    settings::evolve(*cluster_.mutable_spec(), changed);
  }

  void add_volume(const std::string& name) {
    volumes_[name].set_id(name);
    volumes_[name].mutable_spec()->set_name(name);
    volumes_[name].set_owner("worker");
    volumes_[name].set_owner_hostname("worker");
    volumes_[name].set_epoch(1);
    held_[name].set_epoch(1);
    held_[name].set_changed_at_ns(1);
  }

  void add_plain(const std::string& name) {
    VolumeHome& home = *storage_.add_volumes();
    home.set_volume(name);
    home.set_node_id("worker");
    home.set_hostname("worker");
  }

  void step() {
    const Result<Payload> secret = has_secret_ ? Result<Payload>{secret_} : Refusal{Errc::not_found, "no secret s"};
    BackupInput input{cluster_, storage_, {}, "leader", secret, reports_, WallTime{now_}};
    for (const auto& [name, state] : volumes_) input.volumes.push_back({&state, &held_[name], is_up_});
    for (const VolumeHome& home : storage_.volumes()) input.plain.push_back({&home, is_up_, false, is_mounted_});
    input.omitted = omitted_;
    last_ = planner_.plan(input);
    EXPECT_LE(std::ranges::count(last_.orders | std::views::values, BackupOrder::PLAIN, &BackupOrder::kind), 1);
    for (const Event& event : last_.storage_events) volume_homes::evolve(storage_, event, {++index_, now_});
    for (const auto& [name, events] : last_.volume_events) {
      ++index_;
      for (const Event& event : events) volume::evolve(volumes_[name], event, {index_, now_});
    }
    take_snapshots();
    std::map<std::string, BackupReport> reports;
    for (const auto& [node, order] : last_.orders)
      reports[order.key()] = reports_.contains(order.key()) ? reports_[order.key()] : carry_out(node, order);
    reports_ = reports;
  }

  void take_snapshots() {
    int snapshots = 0;
    for (auto& [name, state] : volumes_) {
      snapshots += state.snapshots_size();
      if (state.snapshots().empty() || state.snapshots(0).at_ns() != 0 || held_[name].failed_snapshot() != 0) continue;
      state.mutable_snapshots(0)->set_at_ns(now_);
      HeldSnapshot& taken = *held_[name].add_snapshots();
      taken.set_name(volume::snapshot_name(state.snapshots(0)));
      taken.set_changed_at_ns(held_[name].changed_at_ns());
    }
    EXPECT_LE(snapshots, BackupPlanner::kVolumesAtOnce);
  }

  BackupReport carry_out(const std::string& node, const BackupOrder& order) {
    const bool is_volume = order.kind() == BackupOrder::VOLUME || order.kind() == BackupOrder::PLAIN;
    EXPECT_EQ(node, is_volume ? "worker" : "leader");
    done_ += (is_volume ? order.volume() : BackupOrder::Kind_Name(order.kind())) + " ";
    if (order.kind() == BackupOrder::CLUSTER) keep_ns_ = order.keep_ns();
    BackupReport report;
    report.set_error(errors_[order.kind()]);
    report.set_id(order.kind() == BackupOrder::BEGIN ? stored_ : std::string(64, 'a'));
    if (order.volume() == "absent") report.clear_id();
    return report;
  }

  // Lets time pass, and returns the jobs that are carried out then.
  std::string after(std::int64_t seconds) {
    now_ += seconds * kSecondNs;
    done_.clear();
    for (int i = 0; i < 20; ++i) step();
    return done_;
  }

  BackupPlanner planner_;
  Cluster cluster_;
  Storage storage_;
  Payload secret_;
  std::map<std::string, ClusterVolume> volumes_;
  std::map<std::string, VolumeReport> held_;
  std::map<std::string, BackupReport> reports_;
  std::map<BackupOrder::Kind, std::string> errors_;
  BackupPlan last_;
  std::string done_, stored_ = "bbbbbbbb aaaaaaaa";
  std::uint64_t index_ = 10;
  std::int64_t now_ = 1'000'000 * kSecondNs, keep_ns_ = -1;
  std::vector<backup::Omission> omitted_;
  bool is_up_ = true, has_secret_ = true, is_mounted_ = true;
};

TEST_F(BackupPlannerTest, StoresChangedVolumesAndThenTheCluster) {
  EXPECT_EQ(after(0), "BEGIN db CLUSTER ");
  EXPECT_EQ(volumes_["db"].backup().id(), std::string(64, 'a'));
  EXPECT_TRUE(volumes_["db"].snapshots().empty());
  EXPECT_EQ(storage_.backup().succeeded_at_ns(), now_);
  EXPECT_EQ(keep_ns_, 24 * 3600 * kSecondNs);
  EXPECT_EQ(last_.look_again_at_ns, now_ + 3600 * kSecondNs);
  EXPECT_EQ(after(3599), "");
  const std::uint64_t before = index_;
  EXPECT_EQ(after(1), "BEGIN CLUSTER ");
  EXPECT_EQ(index_, before + 2);
  held_["db"].set_changed_at_ns(now_);
  EXPECT_EQ(after(3600), "BEGIN db CLUSTER ");
}

TEST_F(BackupPlannerTest, StoresAnIdleVolumeOnRequestAfterARestoreAndInAnotherRepository) {
  after(0);
  volume_homes::evolve(storage_, backup::begin(cluster_, storage_.backup())->events.at(0), {++index_, now_});
  EXPECT_EQ(after(1), "BEGIN db CLUSTER ");
  volumes_["db"].set_restored_index(++index_);
  EXPECT_EQ(after(3600), "BEGIN db CLUSTER ");
  stored_.clear();
  EXPECT_EQ(after(3600), "BEGIN db CLUSTER ");
}

TEST_F(BackupPlannerTest, RepeatsAFailedRunSooner) {
  errors_[BackupOrder::BEGIN] = "wrong password";
  EXPECT_EQ(after(0), "BEGIN ");
  EXPECT_EQ(storage_.backup().failure(), "wrong password");
  errors_.clear();
  EXPECT_EQ(after(899), "");
  EXPECT_EQ(after(1), "BEGIN db CLUSTER ");
  EXPECT_EQ(storage_.backup().failure(), "");
}

TEST_F(BackupPlannerTest, ReportsARemovedSecretAtOnce) {
  after(0);
  has_secret_ = false;
  const std::uint64_t before = index_;
  EXPECT_EQ(after(1), "");
  EXPECT_EQ(storage_.backup().failure(), "backup.secret cannot be read: no secret s");
  EXPECT_EQ(index_, before + 2);
  has_secret_ = true;
  EXPECT_EQ(after(900), "BEGIN CLUSTER ");
}

TEST_F(BackupPlannerTest, AFailedVolumeIsNamedAndNothingIsForgotten) {
  is_up_ = false;
  EXPECT_EQ(after(0), "BEGIN ");
  EXPECT_EQ(after(15), "CLUSTER ");
  EXPECT_EQ(storage_.backup().failure(), "no backup of volume db: its node worker is down");
  EXPECT_EQ(keep_ns_, 0);
  is_up_ = true;
  held_["db"].set_failed_snapshot(1);
  held_["db"].set_error("full");
  EXPECT_EQ(after(900), "BEGIN CLUSTER ");
  EXPECT_EQ(volumes_["db"].backup().failure(), "no snapshot can be taken: full");
  EXPECT_TRUE(volumes_["db"].snapshots().empty());
}

TEST_F(BackupPlannerTest, ANewLeaderContinuesAtEachStep) {
  for (const char* name : {"v1", "v2", "v3", "v4", "v5"}) add_volume(name);
  for (int steps = 1; steps < 10; ++steps) {
    now_ += 3600 * kSecondNs;
    for (auto& each : held_) each.second.set_changed_at_ns(now_);
    for (int i = 0; i < steps; ++i) step();
    planner_ = BackupPlanner{};
    after(0);
    EXPECT_EQ(storage_.backup().succeeded_at_ns(), now_) << steps;
    for (const auto& each : volumes_) {
      EXPECT_EQ(each.second.backup().data_at_ns(), now_) << steps;
      EXPECT_TRUE(each.second.snapshots().empty());
    }
  }
}

TEST_F(BackupPlannerTest, AnOverdueRunWaitsOnlyIfBothTheLeaderAndTheSettingsAreNew) {
  after(0);
  now_ += 7200 * kSecondNs;
  planner_ = BackupPlanner{};
  cluster_.set_updated_at_ns(now_);
  EXPECT_EQ(after(0), "");
  cluster_.set_updated_at_ns(now_ + 900 * kSecondNs);
  EXPECT_EQ(after(900), "BEGIN CLUSTER ");
  planner_ = BackupPlanner{};
  EXPECT_EQ(after(7200), "BEGIN CLUSTER ");
}

TEST_F(BackupPlannerTest, AClockThatIsSetBackDelaysOnePeriod) {
  after(0);
  EXPECT_EQ(after(-500'000), "");
  EXPECT_EQ(after(3600), "BEGIN db CLUSTER ");
}

TEST_F(BackupPlannerTest, StoresAWriteAfterTheOwnersClockWasSetBack) {
  held_["db"].set_changed_at_ns(now_);
  after(0);
  held_["db"].set_changed_at_ns(now_ - 86'400 * kSecondNs);
  EXPECT_EQ(after(3600), "BEGIN db CLUSTER ");
  EXPECT_EQ(after(3600), "BEGIN CLUSTER ");
}

TEST_F(BackupPlannerTest, StoresAWriteThatCameWhileTheLastBackupRan) {
  for (int i = 0; i < 10 && held_["db"].snapshots().empty(); ++i) step();
  held_["db"].set_changed_at_ns(2);
  after(0);
  EXPECT_EQ(after(3600), "BEGIN db CLUSTER ");
}

TEST_F(BackupPlannerTest, AVolumeThatCannotBeOpenedDoesNotHoldUpTheCluster) {
  volumes_["db"].mutable_opening()->set_reason(VolumeOpening::RESTORED);
  held_["db"].set_error("no such snapshot");
  EXPECT_EQ(after(0), "BEGIN CLUSTER ");
  EXPECT_THAT(storage_.backup().failure(), testing::HasSubstr("cannot open it: no such snapshot"));
}

TEST_F(BackupPlannerTest, OpensTheRepositoryForARestore) {
  set("backup.every", "off");
  volumes_["db"].mutable_opening()->mutable_source()->set_backup("aaaaaaaa");
  EXPECT_EQ(after(0), "");
  EXPECT_THAT(last_.repository, testing::Contains("RESTIC_PASSWORD=hunter2"));
  volumes_["db"].clear_opening();
  EXPECT_EQ(after(10), "");
  EXPECT_TRUE(last_.repository.empty());
}

TEST_F(BackupPlannerTest, StoresThePlainVolumesOfANodeOneAfterTheOther) {
  volumes_.clear();
  for (const char* name : {"one", "two"}) add_plain(name);
  EXPECT_EQ(after(0), "BEGIN one two CLUSTER ");
  EXPECT_EQ(storage_.volumes(1).backup().data_at_ns(), now_);
  is_up_ = false;
  EXPECT_EQ(after(3600), "BEGIN ");
  EXPECT_EQ(after(15), "CLUSTER ");
  EXPECT_THAT(storage_.backup().failure(),
              testing::StartsWith("no backup of volume one, volume two; volume one: its node worker is down"));
  EXPECT_EQ(storage_.volumes(1).backup().id(), std::string(64, 'a'));
  EXPECT_EQ(keep_ns_, 0);
}

TEST_F(BackupPlannerTest, OnlyAVolumeThatNoServiceMountsMayBeAbsent) {
  add_plain("absent");
  after(0);
  EXPECT_THAT(storage_.backup().failure(), testing::StartsWith("no backup of volume absent"));
  is_mounted_ = false;
  after(900);
  EXPECT_EQ(storage_.backup().failure(), "");
}

TEST_F(BackupPlannerTest, AnOmissionFailsTheRunButOldBackupsExpire) {
  omitted_.push_back({"volume cache of web", "why"});
  EXPECT_EQ(after(0), "BEGIN db CLUSTER ");
  EXPECT_THAT(storage_.backup().failure(),
              testing::StartsWith("no backup of volume cache of web: why; if it is disposable"));
  EXPECT_EQ(keep_ns_, 24 * 3600 * kSecondNs);
  EXPECT_EQ(after(900), "") << "another attempt would leave out the same";
  EXPECT_EQ(after(2700), "BEGIN CLUSTER ");
}

TEST_F(BackupPlannerTest, ANewRootIsBackedUpAtOnce) {
  after(0);
  cluster_.set_root_ca_cert_pem("new");
  EXPECT_EQ(after(1), "BEGIN CLUSTER ");
  EXPECT_EQ(after(1), "");
}

}  // namespace
}  // namespace skein::plan
