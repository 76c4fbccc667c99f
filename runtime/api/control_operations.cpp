#include "runtime/api/control_operations.h"

#include <algorithm>
#include <array>
#include <string>

#include "events/base/check.h"

namespace skein {
namespace {

constexpr Operation grpc_call(std::string_view name, std::string_view action, Effect effect) {
  return {"gRPC", name, action, effect};
}
constexpr Operation submitted(std::string_view name, std::string_view action) {
  return {"gRPC", name, action, Effect::command, kById};
}

constexpr std::array kControlOperations{
    grpc_call("Submit", "submit", Effect::quiet),  // each command has a row of its own
    grpc_call("SubmitMany", "submit", Effect::quiet),
    grpc_call("Query", "read", Effect::read),
    grpc_call("CopyState", "rehearse", Effect::read),
    grpc_call("PinImage", "rehearse", Effect::read),
    grpc_call("CheckRules", "rehearse", Effect::quiet),
    grpc_call("Survey", "ping", Effect::quiet),
    grpc_call("Survey?PROBLEMS", "status", Effect::read),
    grpc_call("Survey?TOKENS", "access ls", Effect::read),
    grpc_call("Survey?ALARMS", "alarm ls", Effect::read),
    grpc_call("Survey?TAG", "read", Effect::read),
    grpc_call("Survey?VOLUMES", "volume ls", Effect::quiet),
    grpc_call("Survey?ROUTES", "service ls", Effect::quiet),
    grpc_call("Survey?PATHS", "node ls", Effect::quiet),
    grpc_call("Survey?USAGE", "top", Effect::read),
    grpc_call("Survey?IMAGES", "image locate", Effect::read),
    grpc_call("Recover", "backup", Effect::act),
    grpc_call("Recover?restore", "restore", Effect::act),
    grpc_call("Recover?reconnect", "swarm join", Effect::act),
    grpc_call("Subscribe", "log tail", Effect::read),
    grpc_call("Why", "why", Effect::read),
    grpc_call("Diff", "diff", Effect::read),
    grpc_call("ServiceHistory", "service history", Effect::read),
    grpc_call("ChangedFields", "log tail", Effect::read),
    grpc_call("NodeState", "ping", Effect::quiet),
    grpc_call("Verify", "log verify", Effect::read),
    grpc_call("VerifyWithProgress", "log verify", Effect::read),
    grpc_call("Verify?repair", "log repair", Effect::act),
    grpc_call("VerifyWithProgress?repair", "log repair", Effect::act),
    grpc_call("Replay", "log replay", Effect::read),
    grpc_call("ReplayWithProgress", "log replay", Effect::read),
    grpc_call("SignHead", "log head", Effect::read),
    grpc_call("Prove", "log prove", Effect::read),
    grpc_call("PlanErasure", "log erase", Effect::read),
    grpc_call("Erase", "log erase", Effect::act),
    grpc_call("Revert", "read", Effect::read),
    grpc_call("Revert?confirmed", "revert", Effect::step),  // each of its commands has a row, too
    grpc_call("SwarmInit", "swarm init", Effect::act),
    grpc_call("SwarmLeave", "swarm leave", Effect::act),
    Operation{"gRPC", "TaskLogs", "service logs", Effect::disclose, kServiceId},
    Operation{"gRPC", "Survey?REQUESTS", "service logs", Effect::disclose, kServiceId},
    submitted("Submit/UpdateCluster", "swarm update"),
    submitted("Submit/ChangeSetting", "setting set"),
    submitted("Submit/ReleaseVolume", "volume release"),
    submitted("Submit/MoveLocalVolume", "volume move"),
    submitted("Submit/CreateVolume", "volume create"),
    submitted("Submit/UpdateVolume", "volume update"),
    submitted("Submit/RemoveVolume", "volume rm"),
    submitted("Submit/MoveVolume", "volume move"),
    submitted("Submit/FailOverVolume", "volume failover"),
    submitted("Submit/SnapshotVolume", "volume snapshot create"),
    submitted("Submit/RemoveVolumeSnapshot", "volume snapshot rm"),
    submitted("Submit/RestoreVolume", "volume restore"),
    submitted("Submit/RestorePlainVolume", "volume restore"),
    submitted("Submit/BeginBackup", "backup"),
    submitted("Submit/RenewCertificate", "certificate renew"),
    submitted("Submit/RemoveCertificate", "certificate rm"),
    submitted("Submit/CreateTag", "tag create"),
    submitted("Submit/RemoveTag", "tag rm"),
    submitted("Submit/UpdateNode", "node update"),
    submitted("Submit/DescribeNode", "node update"),
    submitted("Submit/SetNodeStatus", "node update"),
    submitted("Submit/JoinNode", "swarm join"),
    submitted("Submit/RemoveNode", "node rm"),
    submitted("Submit/ReadmitNode", "node readmit"),
    submitted("Submit/CreateService", "service create"),
    submitted("Submit/UpdateService", "service update"),
    submitted("Submit/UpdateService?rollback", "service rollback"),
    submitted("Submit/PromoteService", "service promote"),
    submitted("Submit/RemoveService", "service rm"),
    submitted("Submit/CancelRevert", "revert"),
    submitted("Submit/CreateNetwork", "network create"),
    submitted("Submit/RemoveNetwork", "network rm"),
    submitted("Submit/CreateSecret", "secret create"),
    submitted("Submit/RelabelSecret", "secret update"),
    submitted("Submit/RemoveSecret", "secret rm"),
    submitted("Submit/RestoreSecret", "secret create"),  // of an existing one, too; see action_on_kept_versions()
    submitted("Submit/PurgeSecret", "secret purge"),
    submitted("Submit/CreateConfig", "config create"),
    submitted("Submit/RelabelConfig", "config update"),
    submitted("Submit/RemoveConfig", "config rm"),
    submitted("Submit/RestoreConfig", "config create"),
    submitted("Submit/PurgeConfig", "config purge"),
    submitted("Submit/CreateAccessToken", "access create"),
    submitted("Submit/RemoveAccessToken", "access rm"),
    submitted("Submit/AcknowledgeProblems", "alarm ack"),
    submitted("Submit/AddAlarmReceiver", "alarm add"),
    submitted("Submit/RemoveAlarmReceiver", "alarm rm"),
    submitted("Submit/TestAlarmReceiver", "alarm test"),
    submitted("Submit/SilenceAlarms", "alarm silence"),
};

const Operation* find_control_operation(std::string_view call) {
  const auto* found = std::ranges::find(kControlOperations, call, &Operation::path);
  return found == kControlOperations.end() ? nullptr : found;
}

}  // namespace

std::span<const Operation> control_operations() { return kControlOperations; }

const Operation& control_operation(std::string_view call) {
  const Operation* found = find_control_operation(call);
  CHECK(found != nullptr, "a call of the control socket has no row in control_operations.cpp");
  return *found;
}

std::string_view action_of(const Command& command) {
  const auto* body = Command::descriptor()->FindFieldByNumber(command.body_case());
  if (body == nullptr) return {};
  const char* variant = command.update_service().rollback() ? "?rollback" : "";
  const Operation* found = find_control_operation("Submit/" + body->message_type()->name() + variant);
  return found != nullptr ? found->action : std::string_view{};
}

}  // namespace skein
