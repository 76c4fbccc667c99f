// ControlService: the calls that erase values from the log.
#include <utility>

#include "runtime/api/access_objects.h"
#include "runtime/control/control_service.h"
#include "runtime/grpc/status.h"
#include "runtime/history/erasure_plan.h"

namespace skein {
namespace {

// The servers of a rehearsal and of an archive have no audit.
grpc::Status no_log_to_erase() {
  return to_status({Errc::unimplemented,
                    "values cannot be erased in a rehearsal or an archive; on a manager, "
                    "\"skein log erase --dry-run\" shows what would be erased"});
}

}  // namespace

grpc::Status ControlService::PlanErasure(grpc::ServerContext* context, const EraseRequest* request,
                                         EraseReport* reply) {
  const auto gateway = gateway_for(*context, __func__);
  if (!gateway) return to_status(gateway.refusal());
  if (!ports_.audit) return no_log_to_erase();
  Result<ErasurePlan> plan = plan_erasure(**gateway, *request, gone(*context, *gateway));
  if (!plan) return to_status(plan.refusal());
  *reply = std::move(plan->report);
  return grpc::Status::OK;
}

grpc::Status ControlService::Erase(grpc::ServerContext* context, const EraseRequest* request, EraseReport* reply) {
  const auto caller = admit(*context, __func__);
  if (!caller) return to_status(caller.refusal());
  if (!ports_.audit) return no_log_to_erase();
  const std::shared_ptr<Gateway> gateway = ports_.gateway();
  if (!gateway) return to_status({Errc::unavailable, "This node is not a swarm manager."});
  bool is_denied = false;  // then admit() has logged it
  const auto may_erase = [&](const std::string& service_id) -> Result<void> {
    const Result<Caller> again = admit(*context, "Erase", service_object(*gateway, service_id));
    is_denied = !again;
    return again ? Result<void>{} : again.refusal();
  };
  Result<EraseReport> report = log_erasure(*gateway, *request, *caller, gone(*context, gateway), may_erase);
  if (!is_denied) note_end(*caller, __func__, report ? Result<void>{} : report.refusal());
  if (!report) return to_status(report.refusal());
  *reply = *std::move(report);
  return grpc::Status::OK;
}

}  // namespace skein
