// What needs no repository. The rest is in tests/integration/swarm/volume_backup_test.py.
#include "runtime/volumes/backup/backup_jobs.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/volumes/backup/outdated_backups.h"
#include "runtime/volumes/backup/restic.h"

namespace skein {
namespace {

TEST(BackupJobs, ADrillWritesNoBackup) {
  const Gate gate;
  BackupContext site;
  site.is_drill = true;
  for (const auto kind : {BackupOrder::BEGIN, BackupOrder::VOLUME, BackupOrder::CLUSTER}) {
    BackupOrder order;
    order.set_kind(kind);
    const auto done = run_backup_order(order, site, gate);
    ASSERT_FALSE(done);
    EXPECT_THAT(done.refusal().text, testing::HasSubstr("a drill"));
  }
}

TEST(BackupJobs, EachBackupOfTheClusterThatStaysKeepsItsVolumes) {
  std::vector<ResticSnapshot> all;
  const auto add = [&](const std::string& tag, std::int64_t at) {
    all.push_back({tag + std::to_string(at), "skein-c", WallTime{at}, {tag}});
  };
  add("idle", 1);
  add("busy", 2);
  add("cluster", 3);
  add("busy", 12);
  add("cluster", 13);
  add("busy", 22);
  add("cluster", 23);
  add("idle", 91);
  add("cluster", 93);
  EXPECT_THAT(outdated_backups(all, WallTime{12}), testing::IsEmpty());
  EXPECT_THAT(outdated_backups(all, WallTime{22}), testing::ElementsAre("busy2", "cluster3"));
  EXPECT_THAT(outdated_backups(all, WallTime{92}), testing::ElementsAre("busy2", "cluster3", "busy12", "cluster13"));
  EXPECT_THAT(outdated_backups(all, WallTime{93}), testing::Contains("idle1"));
  all[4].tags.insert("needs=busy2");
  EXPECT_THAT(outdated_backups(all, WallTime{22}), testing::ElementsAre("cluster3"));
  EXPECT_THAT(outdated_backups(all, WallTime{92}), testing::ElementsAre("busy2", "cluster3", "busy12", "cluster13"));
}

TEST(BackupJobs, BothResultsOfARepeatedOrderStay) {
  const std::vector<ResticSnapshot> all{{"first", "skein-c", WallTime{1}, {"db"}},
                                        {"again", "skein-c", WallTime{1}, {"db"}},
                                        {"later", "skein-c", WallTime{5}, {"db"}}};
  EXPECT_THAT(outdated_backups(all, WallTime{4}), testing::IsEmpty());
  EXPECT_THAT(outdated_backups(all, WallTime{5}), testing::ElementsAre("first", "again"));
}

TEST(BackupJobs, AClockThatIsFarAheadRemovesTheEarlierBackupsOnlyAfterADay) {
  constexpr std::int64_t kHour_ns = 3600 * kSecondNs;
  std::vector<ResticSnapshot> all;
  const auto oldest_after_backup_at = [&all](std::int64_t hour) {
    all.push_back({std::to_string(hour), "skein-c", WallTime{hour * kHour_ns}, {"cluster"}});
    for (const std::string& id : outdated_backups(all, kept_since(all, all.back().at, 720 * kHour_ns)))
      std::erase_if(all, [&id](const ResticSnapshot& each) { return each.id == id; });
    return all.front().at.ns / kHour_ns;
  };
  for (std::int64_t hour = 12; hour <= 1200; hour += 12)
    EXPECT_EQ(oldest_after_backup_at(hour), hour > 720 ? hour - 720 : 12);
  EXPECT_EQ(oldest_after_backup_at(9000), 1200 + 24 - 720);
  EXPECT_EQ(oldest_after_backup_at(9012), 1200 + 24 - 720);
  EXPECT_EQ(oldest_after_backup_at(9024), 1200);
}

TEST(BackupJobs, ErrorsLoseSecrets) {
  const std::vector<std::string> environment{"AWS_DEFAULT_REGION=eu-west-1", "AWS_SECRET_ACCESS_KEY=abc/def+ghi",
                                             "RESTIC_REPOSITORY=rest:https://user:p4ss/w@rd@example.org/a"};
  EXPECT_EQ(
      without_repository_secrets("parse \"https://user:p4ss/w@rd@example.org/a\": invalid port \":p4ss\"", environment),
      "parse \"https://user:***@example.org/a\": invalid port \":***\"");
  EXPECT_EQ(without_repository_secrets("abc/def+ghi abc%2Fdef%2Bghi eu-west-1", environment), "*** *** eu-west-1");
  EXPECT_EQ(without_repository_secrets("user@host", {"RESTIC_REPOSITORY=sftp:user@host:/srv"}), "user@host");
}

TEST(BackupJobs, AnImageStaysOnlyWhileABackupOfTheClusterNeedsIt) {
  const std::vector<ResticSnapshot> all{
      {"old", "skein-c", WallTime{1}, {"image", "id=1"}},
      {"base", "skein-c", WallTime{1}, {"image", "id=2"}},
      {"c1", "skein-c", WallTime{1}, {"cluster", "with-images", "needs=old", "needs=base"}},
      {"c5", "skein-c", WallTime{5}, {"cluster", "with-images", "needs=base"}},
      {"c9", "skein-c", WallTime{9}, {"cluster"}}};
  EXPECT_THAT(outdated_backups(all, WallTime{4}), testing::IsEmpty());
  EXPECT_THAT(outdated_backups(all, WallTime{5}), testing::ElementsAre("old", "c1"));
  EXPECT_THAT(outdated_backups(all, WallTime{9}), testing::ElementsAre("old", "base", "c1", "c5"));
}

}  // namespace
}  // namespace skein
