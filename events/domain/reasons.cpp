// The words in this file are those of stored records and of release 0.3. They do not change with today's messages.
#include "events/domain/reasons.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "events/proto/control.pb.h"
#include "events/proto/events.pb.h"

namespace skein {

NodeWarning node_warning(NodeWarning::Reason reason, std::string text) {
  NodeWarning warning;
  warning.set_reason(reason);
  warning.set_text(std::move(text));
  return warning;
}

}  // namespace skein

namespace skein::reasons {
namespace {

TaskStatus::Reason of_dependency(std::string_view error) {
  if (error.ends_with(", which does not exist")) return TaskStatus::DEPENDENCY_MISSING;
  if (error.ends_with(", which cannot start before this service")) return TaskStatus::DEPENDENCY_CYCLE;
  return error.ends_with(", which has failed") ? TaskStatus::DEPENDENCY_FAILED : TaskStatus::DEPENDENCY_NOT_UP;
}

bool tells_only_of_exit(const TaskStatus& status) {
  if (status.oom_killed()) return status.error().ends_with("out of memory");
  return status.error() == "task: non-zero exit (" + std::to_string(status.exit_code()) + ")";
}

}  // namespace

void drop(Event& event) {
  if (event.task_observed().has_status()) event.mutable_task_observed()->mutable_status()->clear_reason();
  if (event.has_task_held_back()) event.mutable_task_held_back()->clear_code();
  if (event.node_status_changed().has_status()) {
    event.mutable_node_status_changed()->mutable_status()->clear_reason();
    event.mutable_node_status_changed()->mutable_status()->clear_warnings();
  }
  if (event.service_update_progressed().has_status())
    event.mutable_service_update_progressed()->mutable_status()->clear_failed_task();
  if (event.service_canary_progressed().has_canary())
    event.mutable_service_canary_progressed()->mutable_canary()->clear_reason();
  if (event.has_volume_move_failed()) event.mutable_volume_move_failed()->clear_reason();
  if (event.has_local_move_ended()) event.mutable_local_move_ended()->clear_reason();
  if (event.has_backup_ended()) event.mutable_backup_ended()->clear_reason();
}

TaskStatus::Reason of(const TaskStatus& status) {
  const std::string_view error = status.error();
  if (status.reason() != TaskStatus::NO_REASON || error.empty()) return status.reason();
  if (error.starts_with("no suitable node")) return TaskStatus::NO_SUITABLE_NODE;
  if (error.starts_with("waits for service ")) return of_dependency(error);
  if (error.starts_with("a snapshot of volume ")) return TaskStatus::VOLUME_SNAPSHOT;
  if (error.starts_with("volume ") && error.ends_with(", which is opening it")) return TaskStatus::VOLUME_OPENING;
  if (error == "assigned node no longer has the resources that are reserved") return TaskStatus::LACKS_RESOURCES;
  if (error.ends_with("unhealthy container")) return TaskStatus::UNHEALTHY;
  if (error.starts_with("the container is gone")) return TaskStatus::CONTAINER_GONE;
  return tells_only_of_exit(status) ? TaskStatus::NON_ZERO_EXIT : TaskStatus::NO_REASON;
}

NodeStatus::Reason of(const NodeStatus& status) {
  if (status.reason() != NodeStatus::NO_REASON) return status.reason();
  if (status.message() == "node is shutting down") return NodeStatus::SHUTS_DOWN;
  if (status.message() == "node was shutting down") return NodeStatus::WAS_SHUTTING_DOWN;
  return status.message() == "node has left the swarm" ? NodeStatus::HAS_LEFT : NodeStatus::NO_REASON;
}

Canary::Reason of(const Canary& canary) {
  if (canary.reason() != Canary::NO_REASON) return canary.reason();
  return canary.message() == "waits until the service has replicas again" ? Canary::NO_REPLICAS : Canary::NO_REASON;
}

BackupState::Reason of(const BackupState& runs) {
  if (runs.reason() != BackupState::NO_REASON) return runs.reason();
  return runs.failure().starts_with("no backup of ") ? BackupState::PARTS_MISSING : BackupState::NO_REASON;
}

VolumeMoveFailed::Reason of_last_move(const ClusterVolume& volume) {
  if (volume.move_failure_reason() != VolumeMoveFailed::NO_REASON) return volume.move_failure_reason();
  const std::string& failure = volume.move_failure();
  if (failure.contains("the volume is paused, so that no old program starts")) return VolumeMoveFailed::RESTORE_PAUSED;
  return failure.contains(", which is mounted with it, has not moved") ? VolumeMoveFailed::COMPANION_STAYS
                                                                       : VolumeMoveFailed::NO_REASON;
}

std::string failed_task(const UpdateStatus& status) {
  constexpr std::string_view kBeforeId = "termination of task ";
  const std::size_t at = status.message().find(kBeforeId);
  if (!status.failed_task().empty() || at == std::string::npos) return status.failed_task();
  std::string rest = status.message().substr(at + kBeforeId.size());
  return rest.contains(';') ? std::string{} : rest;
}

std::vector<NodeWarning> warnings(const NodeWarningList& given, std::string text) {
  std::vector<NodeWarning> all{given.begin(), given.end()};
  if (!all.empty()) return all;
  if (constexpr std::string_view kOfInfo = "WARNING: "; text.starts_with(kOfInfo)) text.erase(0, kOfInfo.size());
  const auto add = [&all](NodeWarning::Reason reason, std::string part) {
    all.push_back(node_warning(reason, std::move(part)));
  };
  if (text.starts_with("two machines use the identity of this node"))
    add(NodeWarning::SHARED_IDENTITY, text.substr(0, text.find("; ")));
  if (const std::size_t at = text.find("the clock of this node is "); at != std::string::npos)
    add(text.contains(" s ahead ") ? NodeWarning::CLOCK_AHEAD : NodeWarning::CLOCK_BEHIND, text.substr(at));
  if (text.starts_with("this manager ")) add(NodeWarning::RESTORED, text);
  if (text.starts_with("the machine that made the backup ")) add(NodeWarning::ORIGINAL_SERVES, text);
  if (text.contains(" is set aside")) add(NodeWarning::SET_ASIDE, text);
  return all;
}

Detail of(const Refusal& refusal) {
  if (refusal.detail != Detail::none) return refusal.detail;
  if (refusal.text.starts_with("No such image")) return Detail::no_such_image;
  if (refusal.text.starts_with("No such container: task:")) return Detail::no_such_container;
  if (refusal.text == "only updates to Labels are allowed") return Detail::only_labels_change;
  return refusal.text.contains("Pool overlaps") ? Detail::subnet_taken : Detail::none;
}

bool restores_volume(const RevertProgress& step) {
  return step.restores_volume() || step.text().starts_with("restore volume ");
}

bool is_notice(const control::LogBatch& batch, int warning) {
  return std::ranges::contains(batch.notices(), static_cast<std::uint32_t>(warning)) ||
         batch.warnings(warning).starts_with("note: ");
}

bool waits_for_volumes(const std::string& start_error) {
  return start_error == "the daemon ended before the volumes of the task were mounted";
}

}  // namespace skein::reasons
