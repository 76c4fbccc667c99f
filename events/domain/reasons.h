// Reasons: why a task, node, update, canary, move or backup is as it is, as a code that decisions can test.
//
// A message is for people, and no decision reads its words. But release 0.3 and earlier wrote only the message, and a
// log keeps no reasons until its level allows them. So read a reason with these functions, never from its field: if
// there is none, they take it from the words that those releases used. Pure; any thread.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/state.pb.h"

namespace skein {

class Event;
class RevertProgress;
namespace control {
class LogBatch;
}

// What a task's status says about its wait or its end.
struct TaskError {
  std::string text = {};  // empty: nothing
  TaskStatus::Reason reason = TaskStatus::NO_REASON;
};

NodeWarning node_warning(NodeWarning::Reason reason, std::string text);

}  // namespace skein

namespace skein::reasons {

inline constexpr std::uint32_t kLevel = 3;  // of the log (events/store/log_level.h)

// For a log below kLevel: a manager of 0.3 would fold the reasons into another state.
void drop(Event& event);

TaskStatus::Reason of(const TaskStatus& status);
NodeStatus::Reason of(const NodeStatus& status);
Canary::Reason of(const Canary& canary);
BackupState::Reason of(const BackupState& runs);
VolumeMoveFailed::Reason of_last_move(const ClusterVolume& volume);
std::string failed_task(const UpdateStatus& status);

using NodeWarningList = google::protobuf::RepeatedPtrField<NodeWarning>;
// `given`, or else the warnings that `text` contains.
std::vector<NodeWarning> warnings(const NodeWarningList& given, std::string text);
inline std::vector<NodeWarning> warnings(const NodeStatus& status) {
  return warnings(status.warnings(), status.message());
}

// In the answers of a daemon.
Detail of(const Refusal& refusal);
bool restores_volume(const RevertProgress& step);
bool is_notice(const control::LogBatch& batch, int warning);

// For a container's file without that flag.
bool waits_for_volumes(const std::string& start_error);

}  // namespace skein::reasons
