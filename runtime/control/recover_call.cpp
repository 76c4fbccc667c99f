// ControlService::Recover: backup, restore and reconnect. The daemon reads and writes the file itself, as root.
#include "runtime/control/control_service.h"
#include "runtime/grpc/status.h"

namespace skein {
namespace {

using control::RecoverRequest;

Result<void> recover(NodeControl& node, const RecoverRequest& request, control::RecoverReply& reply) {
  const RecoverRequest::Step step = request.step();
  reply.set_step(step);
  if (!RecoverRequest::Step_IsValid(step)) return invalid("this daemon does not know this step of a recovery");
  if (step == RecoverRequest::RECONNECT) return node.reconnect(request.address());
  const BackupFile file{request.file(), request.key()};
  if (!file.path.starts_with('/') || file.path.contains('\0')) return invalid("file must be an absolute path");
  if (step == RecoverRequest::BACKUP) return file.key.empty() ? invalid("a backup needs a key") : node.backup(file);
  const RestoreKind kind = step == RecoverRequest::DRILL     ? RestoreKind::drill
                           : step == RecoverRequest::REPLACE ? RestoreKind::replace
                                                             : RestoreKind::unconfirmed;
  const Result<RestoreOutcome> outcome = node.restore(file, request.address(), kind);
  if (!outcome) return outcome.refusal();
  if (outcome->kind == RestoreKind::drill) reply.set_step(RecoverRequest::DRILL);
  reply.mutable_working_managers()->Add(outcome->working_managers.begin(), outcome->working_managers.end());
  return {};
}

}  // namespace

grpc::Status ControlService::Recover(grpc::ServerContext* context, const RecoverRequest* request,
                                     control::RecoverReply* reply) {
  const bool reconnects = request->step() == RecoverRequest::RECONNECT;
  const char* call = reconnects                                  ? "Recover?reconnect"
                     : request->step() == RecoverRequest::BACKUP ? "Recover"
                                                                 : "Recover?restore";
  const AccessObject object{{}, {}, reconnects ? request->address() : request->file(), {}};
  const Result<Caller> caller = admit(*context, call, object);
  if (!caller) return to_status(caller.refusal());
  const Result<void> done = recover(ports_.node, *request, *reply);
  note_end(*caller, call, done, object);
  return done ? grpc::Status::OK : to_status(done.refusal());
}

}  // namespace skein
