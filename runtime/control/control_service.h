// ControlService: the calls of events/proto/control.proto, answered from a Gateway and the node's own ports.
//
// Each call finds out who asks from the connection it came over (Principals); a connection that was never admitted is
// refused. The guard is asked by the call's row in control_operations.h. gRPC runs every other call on a thread of its
// pool, so those may block; streams end when the caller goes or after end_streams(). Refusals become statuses
// (status.h). Threads: any at once.
#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <optional>

#include "actors/ports/gateway.h"
#include "actors/ports/log_audit.h"
#include "events/base/rng.h"
#include "events/proto/control.grpc.pb.h"
#include "runtime/api/access_checks.h"
#include "runtime/api/node_control.h"
#include "runtime/containers/container_directory.h"
#include "runtime/containers/local_networks.h"
#include "runtime/control/principals.h"
#include "runtime/system/work_pool.h"

namespace skein {

class ImageStore;

std::optional<Moment> moment_of(const control::Moment& at);  // nullopt: now

// Commands are answered by SubmitCall and SubmitStream, so that many wait without a thread each.
using AsyncControlService =
    control::Control::WithAsyncMethod_Submit<control::Control::WithAsyncMethod_SubmitMany<control::Control::Service>>;

class ControlService final : public AsyncControlService {
 public:
  struct Ports {
    std::function<std::shared_ptr<Gateway>()> gateway;
    NodeControl& node;
    const LocalNetworks& networks;
    const ContainerDirectory& containers;
    Rng& rng;
    const Principals& principals;
    std::function<std::shared_ptr<LogAudit>()> audit = {};
    AccessChecks checks = {};
    std::function<void(const Caller&, const Command&, const Outcome&)> on_answer = {};
    // Whether a registry has this image; `auth` as in X-Registry-Auth. Empty: no registry is asked.
    std::function<Result<void>(const std::string& reference, const std::string& auth)> find_in_registry = {};
    ImageStore* images = nullptr;  // null: the images of services are not resolved
  };
  explicit ControlService(Ports ports) : ports_{std::move(ports)} {}
  ~ControlService() override {
    resolutions_.wait_until_idle();
    resolvers_.close();
  }
  ControlService(const ControlService&) = delete;
  ControlService& operator=(const ControlService&) = delete;
  void end_streams() { ending_ = true; }

  // Must not block; replies once, from any thread.
  using Submit = std::function<void(Command command, std::function<void(const Outcome&)> reply)>;
  // Gives commands in the name of the caller. Refused: who may not, and nodes that are not managers.
  Result<Submit> submitter(const grpc::ServerContext& context);

  grpc::Status Query(grpc::ServerContext* context, const control::Question* request,
                     grpc::ServerWriter<control::Answer>* out) override;
  grpc::Status CopyState(grpc::ServerContext* context, const control::Moment* request,
                         grpc::ServerWriter<control::StatePart>* out) override;
  grpc::Status PinImage(grpc::ServerContext* context, const control::SubmitRequest* request,
                        PinnedImage* reply) override;
  grpc::Status CheckRules(grpc::ServerContext* context, const control::SubmitRequest* request, Outcome* reply) override;
  grpc::Status Subscribe(grpc::ServerContext* context, const control::SubscribeRequest* request,
                         grpc::ServerWriter<control::RecordBatch>* out) override;
  grpc::Status Verify(grpc::ServerContext* context, const control::VerifyRequest* request,
                      control::VerifyReport* reply) override;
  grpc::Status Replay(grpc::ServerContext* context, const control::ReplayRequest* request,
                      control::ReplayReport* reply) override;
  grpc::Status VerifyWithProgress(grpc::ServerContext* context, const control::VerifyRequest* request,
                                  grpc::ServerWriter<control::VerifyProgress>* out) override;
  grpc::Status ReplayWithProgress(grpc::ServerContext* context, const control::ReplayRequest* request,
                                  grpc::ServerWriter<control::ReplayProgress>* out) override;
  grpc::Status Why(grpc::ServerContext* context, const control::WhyRequest* request,
                   grpc::ServerWriter<control::WhySteps>* out) override;
  // These three are in change_calls.cpp.
  grpc::Status Diff(grpc::ServerContext* context, const control::DiffRequest* request,
                    grpc::ServerWriter<ChangeReport>* out) override;
  grpc::Status ServiceHistory(grpc::ServerContext* context, const control::ServiceHistoryRequest* request,
                              grpc::ServerWriter<ChangeReport>* out) override;
  grpc::Status ChangedFields(grpc::ServerContext* context, const control::ChangedFieldsRequest* request,
                             grpc::ServerWriter<ChangeReport>* out) override;
  // In revert_call.cpp.
  grpc::Status Revert(grpc::ServerContext* context, const RevertRequest* request,
                      grpc::ServerWriter<RevertReply>* out) override;
  grpc::Status SwarmInit(grpc::ServerContext* context, const control::SwarmInitRequest* request,
                         control::SwarmInitReply* reply) override;
  grpc::Status SwarmLeave(grpc::ServerContext* context, const control::SwarmLeaveRequest* request,
                          control::SwarmLeaveReply* reply) override;
  grpc::Status NodeState(grpc::ServerContext* context, const control::NodeStateRequest* request,
                         control::NodeStateReply* reply) override;
  grpc::Status TaskLogs(grpc::ServerContext* context, const control::LogsRequest* request,
                        grpc::ServerWriter<control::LogBatch>* out) override;
  grpc::Status SignHead(grpc::ServerContext* context, const control::SignHeadRequest* request,
                        control::SignedHead* reply) override;
  grpc::Status Prove(grpc::ServerContext* context, const control::ProveRequest* request, Claim* reply) override;
  grpc::Status PlanErasure(grpc::ServerContext* context, const EraseRequest* request, EraseReport* reply) override;
  grpc::Status Erase(grpc::ServerContext* context, const EraseRequest* request, EraseReport* reply) override;
  grpc::Status Survey(grpc::ServerContext* context, const control::SurveyRequest* request,
                      control::SurveyReply* reply) override;
  grpc::Status Recover(grpc::ServerContext* context, const control::RecoverRequest* request,
                       control::RecoverReply* reply) override;

 private:
  // `call`: the name of the call's row. These are the only ways to the caller, the cluster and the audit.
  Result<Caller> admit(const grpc::ServerContextBase& context, std::string_view call,
                       const AccessObject& object = {}) const;
  Result<void> admit_for_services(const grpc::ServerContextBase& context, std::string_view call,
                                  const std::vector<ServicePtr>& services) const;
  Result<std::shared_ptr<Gateway>> gateway_for(const grpc::ServerContextBase& context, std::string_view call) const;
  Result<std::shared_ptr<LogAudit>> audit_for(const grpc::ServerContextBase& context, std::string_view call) const;
  void note_end(const Caller& caller, std::string_view call, const Result<void>& outcome,
                const AccessObject& object = {}) const;
  static Refusal no_manager(const LocalState& state);
  Result<RequestAnswer> search_requests(const grpc::ServerContext& context, const RequestQuestion& question) const;
  // Both end early if the caller goes. `progress` may be empty.
  using ShowProgress = std::function<void(const LogProgress&)>;
  Result<control::VerifyReport> verify(const grpc::ServerContext& context, std::string call,
                                       const control::VerifyRequest& request, const ShowProgress& progress) const;
  Result<control::ReplayReport> replay(const grpc::ServerContext& context, std::string_view call,
                                       const ShowProgress& progress) const;
  // The caller has gone, the daemon is stopping, or this node is no longer the manager it was.
  std::function<bool()> gone(const grpc::ServerContext& context, const std::shared_ptr<Gateway>& gateway) const;
  grpc::Status end_of_stream(const Result<void>& done, const std::shared_ptr<Gateway>& gateway) const;
  Command complete(Gateway& gateway, Command command);
  void submit(const std::shared_ptr<Gateway>& gateway, const Caller& caller, Command command,
              std::function<void(const Outcome&)> reply);
  Result<void> answer(Gateway& gateway, const control::Question& question, grpc::ServerWriter<control::Answer>& out);

  Ports ports_;
  std::atomic<bool> ending_{false};
  std::atomic<int> followers_{0};  // follower_count.h
  // A registry may take long to answer. The commands of one service keep their order.
  WorkPool resolvers_{4, WorkPool::Stalls::replaced};
  Lanes resolutions_{resolvers_};
};

}  // namespace skein
