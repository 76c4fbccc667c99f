#include "events/domain/reasons.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include <string>
#include <utility>
#include <vector>

#include "events/domain/node_shutdown.h"
#include "events/domain/task.h"
#include "events/proto/control.pb.h"

namespace skein {
namespace {

template <class Message>
Message reasons_example(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

TEST(Reasons, ATaskOfAnEarlierReleaseGetsItsReasonFromItsError) {
  const std::vector<TaskError> errors{
      {"", TaskStatus::NO_REASON},
      {"No such image: web:2", TaskStatus::NO_REASON},
      {"no suitable node (insufficient resources on 2 nodes)", TaskStatus::NO_SUITABLE_NODE},
      {"no suitable node for volume db; 1 node is drained", TaskStatus::NO_SUITABLE_NODE},
      {"waits for service db", TaskStatus::DEPENDENCY_NOT_UP},
      {"waits for service db, which does not exist", TaskStatus::DEPENDENCY_MISSING},
      {"waits for service db, which cannot start before this service", TaskStatus::DEPENDENCY_CYCLE},
      {"waits for service db, and so for migrate, which has failed", TaskStatus::DEPENDENCY_FAILED},
      {"a snapshot of volume db is being taken", TaskStatus::VOLUME_SNAPSHOT},
      {"volume db is on node2, which is opening it", TaskStatus::VOLUME_OPENING},
      {"assigned node no longer has the resources that are reserved", TaskStatus::LACKS_RESOURCES},
      {"task: non-zero exit (3)", TaskStatus::NON_ZERO_EXIT},
      {"task: non-zero exit (3): dockerexec: unhealthy container", TaskStatus::UNHEALTHY},
      {"the container is gone: the machine was restarted, or somebody removed it", TaskStatus::CONTAINER_GONE}};
  for (const TaskError& each : errors) {
    TaskStatus status;
    status.set_exit_code(3);
    status.set_error(each.text);
    EXPECT_EQ(reasons::of(status), each.reason) << each.text;
    status.set_reason(TaskStatus::UNHEALTHY);
    EXPECT_EQ(reasons::of(status), TaskStatus::UNHEALTHY) << "a reason counts more than the words";
  }
}

TEST(Reasons, OtherStatesOfAnEarlierReleaseGetTheirReasons) {
  const auto of_node = [](const std::string& message) {
    return reasons::of(reasons_example<NodeStatus>("message: '" + message + "'"));
  };
  EXPECT_EQ(of_node("node is shutting down"), NodeStatus::SHUTS_DOWN);
  EXPECT_EQ(of_node("node was shutting down"), NodeStatus::WAS_SHUTTING_DOWN);
  EXPECT_EQ(of_node("node has left the swarm"), NodeStatus::HAS_LEFT);
  EXPECT_EQ(of_node("heartbeat failure"), NodeStatus::NO_REASON);
  EXPECT_EQ(reasons::of(reasons_example<Canary>("message: 'waits until the service has replicas again'")),
            Canary::NO_REPLICAS);
  EXPECT_EQ(reasons::of(reasons_example<BackupState>("failure: 'no backup of volume db: it is full'")),
            BackupState::PARTS_MISSING);
  EXPECT_EQ(reasons::of(reasons_example<BackupState>("failure: 'wrong password; no backup of volume db'")),
            BackupState::NO_REASON);
  const auto of_move = [](const std::string& failure) {
    return reasons::of_last_move(reasons_example<ClusterVolume>("move_failure: '" + failure + "'"));
  };
  EXPECT_EQ(of_move("volume a, which is mounted with it, has not moved: full"), VolumeMoveFailed::COMPANION_STAYS);
  EXPECT_EQ(of_move("full; the volume is paused, so that no old program starts with the newer data (to resume: ...)"),
            VolumeMoveFailed::RESTORE_PAUSED);
  const std::string paused = "message: 'update paused due to failure or early termination of task t9";
  EXPECT_EQ(reasons::failed_task(reasons_example<UpdateStatus>(paused + "'")), "t9");
  EXPECT_EQ(reasons::failed_task(reasons_example<UpdateStatus>(paused + "; not rolled back, because ...'")), "");
}

TEST(Reasons, TheWarningsOfAnEarlierReleaseAreSplit) {
  const std::string twice = "two machines use the identity of this node (both at 10.0.0.1)";
  const std::string clock = "the clock of this node is 9 s ahead of the cluster's time";
  const std::vector<NodeWarning> all = reasons::warnings({}, "WARNING: " + twice + "; " + clock);
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].reason(), NodeWarning::SHARED_IDENTITY);
  EXPECT_EQ(all[0].text(), twice);
  EXPECT_EQ(all[1].reason(), NodeWarning::CLOCK_AHEAD);
  EXPECT_EQ(all[1].text(), clock);
  EXPECT_THAT(reasons::warnings({}, "WARNING: No swap limit support"), testing::IsEmpty());
}

TEST(Reasons, AnswersAreUnderstoodByTheirCodesOrByTheWordsOfAnEarlierDaemon) {
  EXPECT_EQ(reasons::of(Refusal{Errc::not_found, "No such image: web:2"}), Detail::no_such_image);
  EXPECT_EQ(reasons::of(Refusal{Errc::not_found, "reworded", Detail::no_such_image}), Detail::no_such_image);
  EXPECT_EQ(reasons::of(Refusal{Errc::not_found, "network web not found"}), Detail::none);
  EXPECT_TRUE(reasons::restores_volume(reasons_example<RevertProgress>("text: 'restore volume db'")));
  EXPECT_TRUE(reasons::restores_volume(reasons_example<RevertProgress>("text: 'reworded' restores_volume: true")));
  const auto batch = reasons_example<control::LogBatch>("warnings: ['no answer', 'note: gone', 'reworded'] notices: 2");
  EXPECT_FALSE(reasons::is_notice(batch, 0));
  EXPECT_TRUE(reasons::is_notice(batch, 1));
  EXPECT_TRUE(reasons::is_notice(batch, 2));
}

TEST(Reasons, DroppingThemLeavesTheEventOfAnEarlierRelease) {
  const std::vector<std::pair<std::string, std::string>> events{
      {"task_observed { status { error: 'a' reason: UNHEALTHY } }", "task_observed { status { error: 'a' } }"},
      {"task_observed {}", "task_observed {}"},
      {"task_held_back { reason: 'a' code: NO_SUITABLE_NODE }", "task_held_back { reason: 'a' }"},
      {"node_status_changed { status { reason: HAS_LEFT warnings { text: 'a' } } }",
       "node_status_changed { status {} }"},
      {"service_update_progressed { status { failed_task: 't' } }", "service_update_progressed { status {} }"},
      {"service_canary_progressed { canary { reason: NO_REPLICAS } }", "service_canary_progressed { canary {} }"},
      {"volume_move_failed { reason: RESTORE_PAUSED }", "volume_move_failed {}"},
      {"local_move_ended { reason: COMPANION_STAYS }", "local_move_ended {}"},
      {"backup_ended { reason: PARTS_MISSING }", "backup_ended {}"},
      {"task_reaped {}", "task_reaped {}"}};
  for (const auto& [with, without] : events) {
    auto event = reasons_example<Event>(with);
    reasons::drop(event);
    EXPECT_EQ(event.SerializeAsString(), reasons_example<Event>(without).SerializeAsString()) << with;
  }
}

// A leader of 0.3 logs the reason in a report as an unknown field, which libprotobuf writes after all others.
TEST(Reasons, AManagerThatDoesNotKnowTheReasonOfATaskHasTheSameBytes) {
  const std::string known = "state: TASK_FAILED error: 'a' oom_killed: true host_ports { target_port: 80 }";
  auto there = reasons_example<TaskStatus>(known);
  TaskStatus::GetReflection()->MutableUnknownFields(&there)->AddVarint(TaskStatus::kReasonFieldNumber,
                                                                       TaskStatus::UNHEALTHY);
  EXPECT_EQ(there.SerializeAsString(), reasons_example<TaskStatus>(known + " reason: UNHEALTHY").SerializeAsString());
}

TEST(Reasons, AReportIsNoNewsBecauseTheLogHasDroppedItsReason) {
  const auto task = reasons_example<Task>("revision: 1 status { state: TASK_FAILED error: 'a' }");
  const auto report = reasons_example<TaskStatus>("state: TASK_FAILED error: 'a' reason: UNHEALTHY");
  EXPECT_TRUE(task::observe(task, report)->empty());
}

TEST(Reasons, AnEvictedTaskKeepsItsReasonIfItsNodeRepeatsOnlyTheText) {
  auto state = reasons_example<Task>("revision: 1 node_id: 'n' desired: TASK_RUNNING status { state: TASK_RUNNING }");
  const auto fold = [&state](const Result<Decision>& decision) {
    for (const Event& event : decision->events) task::evolve(state, event, {2, 1});
  };
  fold(task::evict(state, {"reworded", TaskStatus::LACKS_RESOURCES}));
  fold(task::observe(state, reasons_example<TaskStatus>("state: TASK_SHUTDOWN error: 'reworded'")));
  EXPECT_EQ(state.status().state(), TASK_SHUTDOWN);
  EXPECT_EQ(reasons::of(state.status()), TaskStatus::LACKS_RESOURCES);
}

TEST(Reasons, AShutdownIsKnownInAnyWords) {
  EXPECT_TRUE(
      node::is_shutting_down(reasons_example<NodeStatus>("state: DISCONNECTED message: 'a' reason: SHUTS_DOWN")));
  EXPECT_FALSE(node::is_shutting_down(reasons_example<NodeStatus>("state: DISCONNECTED message: 'a'")));
}

}  // namespace
}  // namespace skein
