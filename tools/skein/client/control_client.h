// ControlClient: the calls of events/proto/control.proto over the daemon's control socket, as Results.
//
// Answers that come in several messages are put together. A refused command is a Refusal with its Errc. When nobody
// answers on the socket: unavailable, "Cannot connect to the Skein daemon at unix://... . Is skeind running?".
// Threads: any at once. Streams block the caller until they end, or until the callback returns false.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "actors/ports/log_watch.h"
#include "events/base/result.h"
#include "events/proto/commands.pb.h"
#include "events/proto/control.pb.h"
#include "events/proto/state.pb.h"

namespace skein::cli {

struct WhyReport {
  std::string id, name;
  std::vector<control::WhyStep> steps;
  bool cut_short = false;
  control::Explanation explanation;
};

class ControlClient {
 public:
  // invalid: not "unix://PATH". Connects with the first call.
  static Result<std::unique_ptr<ControlClient>> to(const std::string& host);
  // Over a connected unix socket, which it takes over.
  static std::unique_ptr<ControlClient> over(int connected_fd);
  ~ControlClient();

  void set_reason(std::string reason);  // of the calls from now on

  Result<Outcome> submit(Command command);
  Result<control::Answer> ask(const control::Question& question);
  Result<control::SurveyReply> survey(control::SurveyRequest::Subject subject, control::SurveyRequest request = {});
  Result<control::SurveyReply> survey_at(control::SurveyRequest::Subject subject, const control::Moment& at);
  Result<control::RecoverReply> recover(const control::RecoverRequest& request);
  Result<Snapshot> copy_state(const control::Moment& at);
  Result<void> subscribe(const control::SubscribeRequest& request,
                         const std::function<bool(const control::RecordBatch&)>& take);
  // `progress` is called several times a second.
  using ShowProgress = std::function<void(const LogProgress&)>;
  Result<control::VerifyReport> verify(const control::VerifyRequest& request, const ShowProgress& progress = {});
  Result<control::ReplayReport> replay(const ShowProgress& progress = {});
  Result<control::SignedHead> sign_head();
  Result<Claim> prove(const control::ProveRequest& request);
  Result<EraseReport> plan_erasure(const EraseRequest& request);
  Result<EraseReport> erase(const EraseRequest& request);
  Result<WhyReport> why(const control::WhyRequest& request);
  Result<ChangeReport> diff(const control::DiffRequest& request);
  Result<ChangeReport> service_history(const control::ServiceHistoryRequest& request);
  Result<PinnedImage> pin_image(const Command& command);
  Result<void> check_rules(const Command& command);  // forbidden: an access rule denies it
  Result<ChangeReport> changed_fields(const control::ChangedFieldsRequest& request);
  Result<void> revert(const RevertRequest& request, const std::function<bool(const RevertReply&)>& take);
  Result<std::string> swarm_init(const control::SwarmInitRequest& request);
  Result<void> swarm_leave(bool force);
  Result<control::NodeStateReply> node_state();
  Result<void> task_logs(const control::LogsRequest& request,
                         const std::function<bool(const control::LogBatch&)>& take);

 private:
  struct State;
  explicit ControlClient(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace skein::cli
