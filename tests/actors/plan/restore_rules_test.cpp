#include "actors/plan/node/restore_rules.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

#include "actors/plan/node/drill.h"
#include "events/base/epoch.h"

namespace skein::plan {
namespace {

TEST(RestoreRules, NoClockMakesARestoreStartAnEpoch) {
  const Term backup{next_epoch(Term{}).value() + 7};
  Term before = backup;
  for (const std::int64_t year : {1970, 2027, 2035, 2200}) {
    const Term term = term_after_restore(backup, WallTime{(year - 1970) * 365 * 86'400 * kSecondNs});
    EXPECT_EQ(epoch_of(term), epoch_of(backup)) << year;
    EXPECT_GT(term, before) << year;
    before = term;
  }
}

TEST(RestoreRules, OnlyWorkersOfTheBackupsEpochAreServedAndOnlyOutsideADrill) {
  const Term old{5}, since{70'000}, own{70'001}, later = next_epoch(since);
  const RestoreStatus unconfirmed{RestoreMode::unconfirmed, since, false}, drill{RestoreMode::drill, since, false};
  EXPECT_TRUE(may_call_restored(unconfirmed, false, old));
  EXPECT_TRUE(may_call_restored(unconfirmed, false, Term{})) << "a certificate of release 0.1";
  EXPECT_FALSE(may_call_restored(unconfirmed, true, old));
  for (const bool is_manager : {false, true}) {
    EXPECT_FALSE(may_call_restored(unconfirmed, is_manager, later));
    EXPECT_FALSE(may_call_restored(drill, is_manager, later));
    EXPECT_EQ(may_call_restored(drill, is_manager, old).refusal().code, Errc::unavailable) << "not: removed";
    EXPECT_TRUE(may_call_restored(drill, is_manager, own));
    EXPECT_TRUE(may_call_restored(unconfirmed, is_manager, own));
  }
}

AssignedTask assigned_task_of(const std::string& text) {
  AssignedTask task;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &task));
  return task;
}

TEST(Drill, ATaskKeepsOnlyWhatStaysInsideTheCluster) {
  AssignedTask task = assigned_task_of(R"(
    networks { network_id: 'host' } networks { network_id: 'lan' } node_networks { id: 'lan' }
    networks { network_id: 'overlay' addresses: '10.0.0.2/24' }
    endpoint { ports { target_port: 1 publish_mode: HOST } ports { target_port: 2 } }
    spec { log_driver { name: 'syslog' options { key: 'syslog-address' } } container {
      mounts { source: '/var/run/docker.sock' } mounts { source: '/mnt/nfs' propagation: 'shared' }
      mounts { type: VOLUME source: 'nfs' volume_options { key: 'type' value: 'nfs' } volume_subpath: 'a' }
      mounts { type: VOLUME source: 'plugin' volume_driver: 'rclone' }
      mounts { type: VOLUME source: 'copied' volume_driver: 'skein' } mounts { type: VOLUME source: 'plain' } } })");
  isolate(task);
  EXPECT_EQ(task.DebugString(), assigned_task_of(R"(
    is_isolated: true networks { network_id: 'overlay' addresses: '10.0.0.2/24' } endpoint { ports { target_port: 2 } }
    spec { log_driver { name: 'json-file' } container {
      mounts { source: '/mnt/nfs' read_only: true }
      mounts { type: VOLUME source: 'nfs' volume_driver: 'local' }
      mounts { type: VOLUME source: 'plugin' volume_driver: 'local' }
      mounts { type: VOLUME source: 'copied' volume_driver: 'skein' } mounts { type: VOLUME source: 'plain' } } })")
                                    .DebugString());
  AssignedTask plain;
  isolate(plain);
  EXPECT_EQ(plain.spec().log_driver().name(), "json-file") << "the daemon's default may be a server";
}

TEST(Drill, OnlyItsManagerAndNodesThatHaveJoinedItBelongToIt) {
  Node node;
  node.set_id("n");
  EXPECT_FALSE(is_outside_drill(node, "leader", 0));
  node.mutable_description()->mutable_tls()->set_issued_term(6);
  EXPECT_TRUE(is_outside_drill(node, "leader", 7));
  EXPECT_FALSE(is_outside_drill(node, "n", 7));
  EXPECT_FALSE(is_outside_drill(node, "leader", 6));
}

}  // namespace
}  // namespace skein::plan
