#include "events/domain/backup.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "events/domain/backup_scope.h"
#include "events/domain/settings.h"

namespace skein {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(BackupRepository, ReadsFilesAsPeopleSaveThem) {
  const auto read = backup::parse_repository(
      "\xef\xbb\xbf# backups\r\n\r\nexport RESTIC_REPOSITORY=\"s3:https://example.org/b\"  # bucket\r\n"
      "  RESTIC_PASSWORD = 'a #$\\\"b '\r\nAWS_ACCESS_KEY_ID=a#b=c # key\nAWS_REGION=\n"
      "AWS_SECRET_ACCESS_KEY=\"\\$x\\y\"");
  ASSERT_TRUE(read) << read.refusal().text;
  EXPECT_EQ(read->password, "a #$\\\"b ");
  EXPECT_THAT(read->environment("p"), ElementsAre("AWS_ACCESS_KEY_ID=a#b=c", "AWS_SECRET_ACCESS_KEY=$x\\y",
                                                  "RESTIC_REPOSITORY=s3:https://example.org/b", "RESTIC_PASSWORD=p"));
}

TEST(BackupRepository, RefusalsNameTheCauseAndShowNoValue) {
  const std::string good = "RESTIC_REPOSITORY=/srv/b\nRESTIC_PASSWORD=hunter2\n";
  const std::vector<std::pair<std::string, std::string>> cases{
      {good + "LD_PRELOAD=hunter2", "line 3 sets LD_PRELOAD, which is not allowed"},
      {good + "RESTIC_PASSWORD_COMMAND=hunter2", "RESTIC_PASSWORD_COMMAND, which is not allowed"},
      {good + "hunter2==", "line 3 sets a variable that is not allowed"},
      {good + "hunter2", "line 3 is not of the form NAME=value"},
      {good + "RESTIC_PASSWORD=hunter2", "a second time"},
      {good + "AWS_REGION='hunter2", "no closing quote"},
      {good + "AWS_REGION='a'hunter2", "after its closing quote"},
      {good + std::string(backup::kRepositoryBytesMax, '#'), "16 KiB"},
      {"RESTIC_REPOSITORY=/srv/b", "no value for RESTIC_PASSWORD"},
      {"RESTIC_PASSWORD=a\nRESTIC_REPOSITORY=hunter2/b", "absolute path"},
      {"RESTIC_PASSWORD=a\nRESTIC_REPOSITORY=rclone:hunter2:b", "absolute path"},
      {"RESTIC_PASSWORD=a\nRESTIC_REPOSITORY=sftp:-hunter2:/b", "hyphen"}};
  for (const auto& each : cases) {
    const auto read = backup::parse_repository(each.first);
    ASSERT_FALSE(read) << each.second;
    EXPECT_THAT(read.refusal().text, HasSubstr(each.second));
    EXPECT_THAT(read.refusal().text, testing::Not(HasSubstr("hunter2")));
  }
}

TEST(BackupRuns, FailedAndOverdueBackupsAreProblems) {
  Cluster state;
  Storage storage;
  BackupState& runs = *storage.mutable_backup();
  const auto set = [&](const char* name, const char* value) {
    SettingChanged changed;
    changed.set_name(name);
    changed.set_value(value);
    settings::evolve(*state.mutable_spec(), changed);
  };
  const auto run_at = [&](std::int64_t second, const std::string& failure, BackupState::Reason reason = {}) {
    const std::uint64_t index = runs.run() + 2;
    backup::evolve(runs, backup::begin(state, runs)->events.at(0), {index, second * kSecondNs});
    EXPECT_FALSE(backup::begin(state, runs));
    EXPECT_TRUE(backup::end(storage, index - 1, "").empty());
    backup::evolve(runs, backup::end(storage, index, failure, {}, reason).events.at(0),
                   {index + 1, second * kSecondNs});
  };
  EXPECT_FALSE(backup::begin(state, runs));
  set("backup.secret", "s");
  set("backup.every", "100s");
  ClusterVolume idle;
  idle.set_owner("n1");
  run_at(1000, "");
  EXPECT_THAT(backup::problems(state, runs, WallTime{1200 * kSecondNs}), ElementsAre());
  EXPECT_THAT(backup::problems(state, runs, WallTime{1201 * kSecondNs}), ElementsAre(HasSubstr("overdue")));
  EXPECT_THAT(backup::problem(state, runs, idle, WallTime{1201 * kSecondNs}), HasSubstr("overdue"));
  run_at(1300, "another volume is missing", BackupState::PARTS_MISSING);
  EXPECT_THAT(backup::problems(state, runs, WallTime{1301 * kSecondNs}),
              ElementsAre(HasSubstr("failed"), HasSubstr("overdue")));
  EXPECT_EQ(backup::problem(state, runs, idle, WallTime{1301 * kSecondNs}), "");
  run_at(1400, "wrong password");
  EXPECT_THAT(backup::problem(state, runs, idle, WallTime{1401 * kSecondNs}), HasSubstr("wrong password"));
  set("backup.secret", "off");
  EXPECT_THAT(backup::problems(state, runs, WallTime{1401 * kSecondNs}), ElementsAre());
}

// What a backup leaves out of a service with this mode and mount. The volume "known" is backed up.
std::string omitted_of(const std::string& service, const std::string& mount) {
  ServiceSpec spec;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(
      "name: 's' " + service + " task { container { mounts { target: '/t' " + mount + " } } }", &spec));
  const auto found = backup::omissions(spec, [](const std::string& name) { return name == "known"; });
  return found.empty() ? "" : found.front().what;
}

TEST(BackupScope, LastingDataThatNoBackupHasIsNamed) {
  const std::string one = "replicated { replicas: 1 }", three = "replicated { replicas: 3 }";
  EXPECT_EQ(omitted_of(three, "type: VOLUME source: 'v'"), "volume v of s");
  EXPECT_EQ(omitted_of("global {}", "type: VOLUME source: 'v'"), "volume v of s");
  EXPECT_EQ(omitted_of(one, "type: VOLUME source: 'v' read_only: true"), "volume v of s");
  EXPECT_EQ(omitted_of(one, "type: VOLUME source: 'v' volume_driver: 'rclone'"), "volume v of s");
  EXPECT_EQ(omitted_of(one, "type: VOLUME source: 'v' volume_options { key: 'o' value: 'bind' }"), "volume v of s");
  EXPECT_EQ(omitted_of(one, "type: VOLUME source: '{{.Node.ID}}'"), "volume {{.Node.ID}} of s");
  EXPECT_EQ(omitted_of(one, "source: '/srv/db'"), "bind mount /srv/db of s");
  for (const char* mount :
       {"type: VOLUME", "type: TMPFS", "type: VOLUME source: 'v{{.Task.Slot}}'", "type: VOLUME source: 'v{{.Task.ID}}'",
        "type: VOLUME source: 'known' read_only: true", "type: VOLUME source: 'v' volume_driver: 'skein'",
        "type: VOLUME source: 'v' volume_options { key: 'type' value: 'tmpfs' }", "source: '/etc/app' read_only: true",
        "source: '/var/run/docker.sock'"})
    EXPECT_EQ(omitted_of(three, mount), "") << mount;
  EXPECT_EQ(omitted_of(one, "type: VOLUME source: 'v'"), "");
}

TEST(BackupScope, LabelsMarkDataAsDisposable) {
  const auto with = [](const std::string& key, const std::string& value) {
    return omitted_of("global {} labels { key: 'com.docker.stack.namespace' value: 'shop' } labels { key: '" + key +
                          "' value: '" + value + "' }",
                      "type: VOLUME source: 'shop_cache'");
  };
  for (const char* value : {"shop_cache", "cache", "image, /t"})
    EXPECT_EQ(with("skein.backup.skip", value), "") << value;
  EXPECT_EQ(with("skein.volumes", "disposable"), "");
  EXPECT_EQ(with("skein.backup.skip", "shop,,/"), "volume shop_cache of s");
}

}  // namespace
}  // namespace skein
