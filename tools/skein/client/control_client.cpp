#include "tools/skein/client/control_client.h"

#include <fcntl.h>
#include <grpcpp/channel.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/create_channel_posix.h>
#include <grpcpp/security/credentials.h>

#include <filesystem>
#include <utility>

#include "actors/ports/refused_outcome.h"
#include "events/proto/control.grpc.pb.h"
#include "runtime/grpc/status.h"
#include "tools/skein/client/no_answer.h"

namespace skein::cli {
namespace {

constexpr std::string_view kUnix = "unix://";

grpc::ChannelArguments arguments() {
  grpc::ChannelArguments out;
  out.SetUserAgentPrefix("skein/" SKEIN_VERSION);
  out.SetMaxReceiveMessageSize(-1);  // the daemon bounds its messages
  out.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  return out;
}

// A daemon's socket for docker stands for the control socket beside it. It may be named by a link: /run/docker.sock.
std::filesystem::path control_socket(const std::string& typed) {
  std::error_code unreadable;
  const std::filesystem::path path = std::filesystem::canonical(typed, unreadable);
  std::filesystem::path beside = path.parent_path() / "control.sock";
  if (path.filename() == "docker.sock" && std::filesystem::exists(beside, unreadable)) return beside;
  return std::filesystem::absolute(typed);
}

// Takes what a stream gives until it ends or `take` has had enough.
template <class Message>
grpc::Status drain(grpc::ClientContext& context, grpc::ClientReader<Message>& reader,
                   const std::function<bool(const Message&)>& take) {
  Message message;
  while (reader.Read(&message)) {
    if (take(message)) continue;
    context.TryCancel();
    while (reader.Read(&message)) {
    }
    static_cast<void>(reader.Finish());
    return grpc::Status::OK;
  }
  return reader.Finish();
}

// The last message has the report, those before it the progress.
template <class Message, class Report>
grpc::Status follow(grpc::ClientContext& context, grpc::ClientReader<Message>& reader,
                    const ControlClient::ShowProgress& progress, Report& report) {
  return drain<Message>(context, reader, [&](const Message& message) {
    if (message.has_report()) {
      report = message.report();
    } else {
      progress({message.stage(), message.done(), message.total()});
    }
    return true;
  });
}

}  // namespace

struct ControlClient::State {
  State(std::string its_host, const std::shared_ptr<grpc::Channel>& channel)
      : host{std::move(its_host)}, stub{control::Control::NewStub(channel)} {}

  Refusal refusal(const grpc::Status& status) const {
    // A refusal of the daemon's own says more; without one, nobody was there to refuse.
    if (!status.error_details().empty()) return to_refusal(status);
    if (status.error_code() == grpc::StatusCode::UNAVAILABLE) return no_answer_at(host);
    return status.error_code() == grpc::StatusCode::CANCELLED ? cut_off_at(host) : to_refusal(status);
  }
  Result<void> result(const grpc::Status& status) const {
    if (!status.ok()) return refusal(status);
    return {};
  }

  Result<ChangeReport> changes(grpc::ClientContext& context, grpc::ClientReader<ChangeReport>& reader) const {
    ChangeReport whole;
    const auto take = [&whole](const ChangeReport& page) { return whole.MergeFrom(page), true; };
    const grpc::Status status = drain<ChangeReport>(context, reader, take);
    if (!status.ok()) return refusal(status);
    return whole;
  }

  void add_reason(grpc::ClientContext& context) const {
    if (!reason.empty()) context.AddMetadata("skein-reason-bin", reason);
  }

  const std::string host;
  const std::unique_ptr<control::Control::Stub> stub;
  std::string reason;
};

ControlClient::ControlClient(std::unique_ptr<State> state) : state_{std::move(state)} {}
ControlClient::~ControlClient() = default;
void ControlClient::set_reason(std::string reason) { state_->reason = std::move(reason); }

Result<std::unique_ptr<ControlClient>> ControlClient::to(const std::string& host) {
  if (!host.starts_with(kUnix) || host.size() == kUnix.size())
    return Refusal{Errc::invalid, "unable to parse host \"" + host + "\": use unix://PATH", Detail::no_daemon};
  const std::string path = control_socket(host.substr(kUnix.size())).string();
  const auto channel = grpc::CreateCustomChannel("unix://" + path, grpc::InsecureChannelCredentials(), arguments());
  return std::unique_ptr<ControlClient>{new ControlClient{std::make_unique<State>(host, channel)}};
}

std::unique_ptr<ControlClient> ControlClient::over(int connected_fd) {
  ::fcntl(connected_fd, F_SETFL, ::fcntl(connected_fd, F_GETFL) | O_NONBLOCK);
  const auto channel = grpc::CreateCustomInsecureChannelFromFd("skein", connected_fd, arguments());
  return std::unique_ptr<ControlClient>{new ControlClient{std::make_unique<State>("a connected socket", channel)}};
}

Result<Outcome> ControlClient::submit(Command command) {
  grpc::ClientContext context;
  state_->add_reason(context);
  control::SubmitRequest request;
  *request.mutable_command() = std::move(command);
  Outcome outcome;
  const grpc::Status status = state_->stub->Submit(&context, request, &outcome);
  if (!status.ok()) return state_->refusal(status);
  if (outcome.code() != 0) return refusal_in(outcome);
  return outcome;
}

Result<control::Answer> ControlClient::ask(const control::Question& question) {
  grpc::ClientContext context;
  control::Answer whole;
  const auto reader = state_->stub->Query(&context, question);
  const grpc::Status status = drain<control::Answer>(context, *reader, [&](const control::Answer& page) {
    whole.MergeFrom(page);
    return true;
  });
  if (!status.ok()) return state_->refusal(status);
  return whole;
}

Result<Snapshot> ControlClient::copy_state(const control::Moment& at) {
  grpc::ClientContext context;
  std::string bytes;
  const auto reader = state_->stub->CopyState(&context, at);
  const grpc::Status status = drain<control::StatePart>(context, *reader, [&](const control::StatePart& part) {
    bytes += part.bytes();
    return true;
  });
  if (!status.ok()) return state_->refusal(status);
  Snapshot state;
  if (!state.ParseFromString(bytes)) return Refusal{Errc::fault, "cannot read the state that the daemon sent"};
  return state;
}

Result<void> ControlClient::subscribe(const control::SubscribeRequest& request,
                                      const std::function<bool(const control::RecordBatch&)>& take) {
  grpc::ClientContext context;
  const auto reader = state_->stub->Subscribe(&context, request);
  return state_->result(drain<control::RecordBatch>(context, *reader, take));
}

Result<control::VerifyReport> ControlClient::verify(const control::VerifyRequest& request,
                                                    const ShowProgress& progress) {
  control::VerifyReport report;
  grpc::ClientContext context;
  const grpc::Status status =
      progress ? follow(context, *state_->stub->VerifyWithProgress(&context, request), progress, report)
               : state_->stub->Verify(&context, request, &report);
  if (!status.ok()) return state_->refusal(status);
  return report;
}

Result<control::ReplayReport> ControlClient::replay(const ShowProgress& progress) {
  control::ReplayReport report;
  grpc::ClientContext context;
  const grpc::Status status = progress
                                  ? follow(context, *state_->stub->ReplayWithProgress(&context, {}), progress, report)
                                  : state_->stub->Replay(&context, {}, &report);
  if (!status.ok()) return state_->refusal(status);
  return report;
}

Result<control::SignedHead> ControlClient::sign_head() {
  grpc::ClientContext context;
  control::SignedHead head;
  const grpc::Status status = state_->stub->SignHead(&context, {}, &head);
  if (!status.ok()) return state_->refusal(status);
  return head;
}

Result<Claim> ControlClient::prove(const control::ProveRequest& request) {
  grpc::ClientContext context;
  Claim claim;
  const grpc::Status status = state_->stub->Prove(&context, request, &claim);
  if (!status.ok()) return state_->refusal(status);
  return claim;
}

Result<PinnedImage> ControlClient::pin_image(const Command& command) {
  grpc::ClientContext context;
  control::SubmitRequest request;
  *request.mutable_command() = command;
  PinnedImage pinned;
  const grpc::Status status = state_->stub->PinImage(&context, request, &pinned);
  if (!status.ok()) return state_->refusal(status);
  return pinned;
}

Result<void> ControlClient::check_rules(const Command& command) {
  grpc::ClientContext context;
  control::SubmitRequest request;
  *request.mutable_command() = command;
  Outcome outcome;
  const grpc::Status status = state_->stub->CheckRules(&context, request, &outcome);
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED) return {};  // a daemon of the previous release
  if (!status.ok()) return state_->refusal(status);
  if (outcome.code() == 0) return {};
  return refusal_in(outcome);
}

Result<WhyReport> ControlClient::why(const control::WhyRequest& request) {
  grpc::ClientContext context;
  WhyReport report;
  const auto reader = state_->stub->Why(&context, request);
  const grpc::Status status = drain<control::WhySteps>(context, *reader, [&](const control::WhySteps& page) {
    if (!page.id().empty()) report.id = page.id();
    if (!page.name().empty()) report.name = page.name();
    if (page.has_explanation()) report.explanation = page.explanation();
    report.cut_short = report.cut_short || page.cut_short();
    report.steps.insert(report.steps.end(), page.steps().begin(), page.steps().end());
    return true;
  });
  if (!status.ok()) return state_->refusal(status);
  return report;
}

Result<ChangeReport> ControlClient::diff(const control::DiffRequest& request) {
  grpc::ClientContext context;
  return state_->changes(context, *state_->stub->Diff(&context, request));
}

Result<ChangeReport> ControlClient::service_history(const control::ServiceHistoryRequest& request) {
  grpc::ClientContext context;
  return state_->changes(context, *state_->stub->ServiceHistory(&context, request));
}

Result<ChangeReport> ControlClient::changed_fields(const control::ChangedFieldsRequest& request) {
  grpc::ClientContext context;
  return state_->changes(context, *state_->stub->ChangedFields(&context, request));
}

Result<void> ControlClient::revert(const RevertRequest& request, const std::function<bool(const RevertReply&)>& take) {
  grpc::ClientContext context;
  state_->add_reason(context);
  const auto reader = state_->stub->Revert(&context, request);
  return state_->result(drain<RevertReply>(context, *reader, take));
}

Result<EraseReport> ControlClient::plan_erasure(const EraseRequest& request) {
  grpc::ClientContext context;
  EraseReport report;
  const grpc::Status status = state_->stub->PlanErasure(&context, request, &report);
  if (!status.ok()) return state_->refusal(status);
  return report;
}

Result<EraseReport> ControlClient::erase(const EraseRequest& request) {
  grpc::ClientContext context;
  state_->add_reason(context);
  EraseReport report;
  const grpc::Status status = state_->stub->Erase(&context, request, &report);
  if (!status.ok()) return state_->refusal(status);
  return report;
}

Result<std::string> ControlClient::swarm_init(const control::SwarmInitRequest& request) {
  grpc::ClientContext context;
  state_->add_reason(context);
  control::SwarmInitReply reply;
  const grpc::Status status = state_->stub->SwarmInit(&context, request, &reply);
  if (!status.ok()) return state_->refusal(status);
  return reply.node_id();
}

Result<void> ControlClient::swarm_leave(bool force) {
  grpc::ClientContext context;
  control::SwarmLeaveRequest request;
  request.set_force(force);
  control::SwarmLeaveReply reply;
  return state_->result(state_->stub->SwarmLeave(&context, request, &reply));
}

Result<control::NodeStateReply> ControlClient::node_state() {
  grpc::ClientContext context;
  control::NodeStateReply reply;
  const grpc::Status status = state_->stub->NodeState(&context, {}, &reply);
  if (!status.ok()) return state_->refusal(status);
  return reply;
}

Result<void> ControlClient::task_logs(const control::LogsRequest& request,
                                      const std::function<bool(const control::LogBatch&)>& take) {
  grpc::ClientContext context;
  const auto reader = state_->stub->TaskLogs(&context, request);
  return state_->result(drain<control::LogBatch>(context, *reader, take));
}

}  // namespace skein::cli
