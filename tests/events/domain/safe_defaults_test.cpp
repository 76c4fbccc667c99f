// Defaults that nobody has to choose: the back-off of restarts, and the settings of an upgraded cluster.
#include <gtest/gtest.h>

#include "events/domain/restart_delay.h"
#include "events/domain/settings.h"

namespace skein {
namespace {

// Seconds before the successor of a task that has waited and run for so many.
std::int64_t next_wait_s(const ServiceSpec& spec, std::int64_t waited_s, std::int64_t ran_s) {
  Task task;
  task.set_created_at_ns(1000 * kSecondNs + 3'000'000);
  task.set_start_not_before_ns((1000 + waited_s) * kSecondNs);
  task.set_running_since_ns(task.start_not_before_ns());
  task.mutable_status()->set_at_ns(task.running_since_ns() + ran_s * kSecondNs);
  return restart_delay::after_ns(spec, task) / kSecondNs;
}

TEST(RestartDelay, DoublesUpToFiveMinutesUntilATaskHasRunForOne) {
  EXPECT_EQ(next_wait_s({}, 0, 1), 5);
  EXPECT_EQ(next_wait_s({}, 5, 1), 10);
  EXPECT_EQ(next_wait_s({}, 160, 59), 300);
  EXPECT_EQ(next_wait_s({}, 300, 0), 300);
  EXPECT_EQ(next_wait_s({}, 300, 60), 5);
}

TEST(RestartDelay, BeginsAnewAfterATaskThatTheClusterHasStopped) {
  Task waiting;
  waiting.set_start_not_before_ns(160 * kSecondNs);
  waiting.set_desired(TASK_SHUTDOWN);
  for (const auto& [state, wait_s] : {std::pair{TASK_READY, 5}, {TASK_SHUTDOWN, 5}, {TASK_FAILED, 300}}) {
    waiting.mutable_status()->set_state(state);
    EXPECT_EQ(restart_delay::after_ns({}, waiting), wait_s * kSecondNs);
  }
}

TEST(RestartDelay, IsFixedIfTheServiceNamesOne) {
  ServiceSpec spec;
  for (const std::int64_t named : {0, 4, 3600}) {
    spec.mutable_task()->mutable_restart()->set_delay_ns(named * kSecondNs);
    EXPECT_EQ(next_wait_s(spec, 40, 1), named);
  }
  spec.mutable_task()->mutable_restart()->set_delay_ns(5 * kSecondNs);
  EXPECT_EQ(next_wait_s(spec, 40, 1), 80) << "docker service create sends this by itself";
  Label& stack = *spec.add_labels();
  stack.set_key("com.docker.stack.namespace");
  stack.set_value("shop");
  EXPECT_EQ(next_wait_s(spec, 40, 1), 5) << "a compose file has said so";
}

void apply_settings(Cluster& cluster, const Decision& decision) {
  for (const Event& event : decision.events) settings::evolve(*cluster.mutable_spec(), event.setting_changed());
}

void set_by_user(Cluster& cluster, std::string_view name, const char* value) {
  ChangeSetting command;
  command.set_name(std::string{name});
  command.set_value(value);
  apply_settings(cluster, *settings::decide(cluster, command));
}

TEST(UpgradedSettings, AreThoseOfANewCluster) {
  Cluster upgraded, founded;
  settings::set_recommended(*founded.mutable_spec());
  apply_settings(upgraded, settings::complete(upgraded, false));
  set_by_user(upgraded, settings::kTrustedLan, "off");  // as the leader does once all paths work
  EXPECT_EQ(upgraded.spec().SerializeAsString(), founded.spec().SerializeAsString());
  EXPECT_TRUE(settings::complete(founded, false).empty());
}

TEST(UpgradedSettings, KeepWhatAUserHasSetAndRemoveNoBackups) {
  Cluster cluster;
  set_by_user(cluster, settings::kVolumesWait, "off");
  set_by_user(cluster, settings::kImagesKeep, "1h");
  set_by_user(cluster, settings::kBackupSecret, "repository");
  apply_settings(cluster, settings::complete(cluster, false));
  EXPECT_EQ(settings::value_of(cluster.spec(), settings::kVolumesWait), "off");
  EXPECT_EQ(settings::value_of(cluster.spec(), settings::kImagesKeep), "1h");
  EXPECT_EQ(settings::value_of(cluster.spec(), settings::kValuesHide), "on");
  for (const std::string_view drops : {settings::kBackupKeep, settings::kLogKeepAge, settings::kLogKeepSize})
    EXPECT_EQ(settings::value_of(cluster.spec(), drops), "off") << drops;
}

}  // namespace
}  // namespace skein
