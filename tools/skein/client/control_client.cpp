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

using Stub = control::Control::Stub;
template <class Request, class Reply>
using UnaryCall = grpc::Status (Stub::*)(grpc::ClientContext*, const Request&, Reply*);
template <class Request, class Message>
using StreamCall = std::unique_ptr<grpc::ClientReader<Message>> (Stub::*)(grpc::ClientContext*, const Request&);

control::SubmitRequest submission_of(Command command) {
  control::SubmitRequest request;
  *request.mutable_command() = std::move(command);
  return request;
}

}  // namespace

struct ControlClient::State {
  State(std::string its_host, const std::shared_ptr<grpc::Channel>& channel)
      : host{std::move(its_host)}, stub{control::Control::NewStub(channel)} {}

  Refusal refusal(const grpc::Status& status) const {
    // A refusal of the daemon's own says more; without one, nobody was there to refuse.
    if (!status.error_details().empty()) return to_refusal(status);
    if (status.error_code() == grpc::StatusCode::UNAVAILABLE) return no_answer_at(host);
    if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED)
      return {Errc::unimplemented, "this command needs a newer skeind: upgrade it, or use the skein of its release"};
    return status.error_code() == grpc::StatusCode::CANCELLED ? cut_off_at(host) : to_refusal(status);
  }

  template <class Request, class Reply>
  Result<Reply> call(UnaryCall<Request, Reply> method, const Request& request) const {
    grpc::ClientContext context;
    add_reason(context);
    Reply reply;
    const grpc::Status status = (*stub.*method)(&context, request, &reply);
    if (!status.ok()) return refusal(status);
    return reply;
  }

  // Takes what a stream gives until it ends or `take` returns false.
  template <class Request, class Message>
  Result<void> drain(StreamCall<Request, Message> method, const Request& request, const auto& take) const {
    grpc::ClientContext context;
    add_reason(context);
    const auto reader = (*stub.*method)(&context, request);
    Message message;
    bool wants_more = true;
    while (reader->Read(&message)) {
      if (!wants_more) continue;
      wants_more = take(message);
      if (!wants_more) context.TryCancel();
    }
    const grpc::Status status = reader->Finish();
    if (wants_more && !status.ok()) return refusal(status);
    return {};
  }

  template <class Request, class Message>
  Result<Message> merged(StreamCall<Request, Message> method, const Request& request) const {
    Message whole;
    const auto take = [&whole](const Message& page) { return whole.MergeFrom(page), true; };
    if (auto done = drain(method, request, take); !done) return done.refusal();
    return whole;
  }

  // The last message has the report, those before it the progress.
  template <class Report, class Request, class Message>
  Result<Report> follow(StreamCall<Request, Message> method, const Request& request,
                        const ShowProgress& progress) const {
    Report report;
    const auto take = [&](const Message& message) {
      if (message.has_report())
        report = message.report();
      else if (progress)
        progress({message.stage(), message.done(), message.total()});
      return true;
    };
    if (auto done = drain(method, request, take); !done) return done.refusal();
    return report;
  }

  void add_reason(grpc::ClientContext& context) const {
    if (!reason.empty()) context.AddMetadata("skein-reason-bin", reason);
  }

  const std::string host;
  const std::unique_ptr<Stub> stub;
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
  Result<Outcome> outcome = state_->call(&Stub::Submit, submission_of(std::move(command)));
  if (outcome && outcome->code() != 0) return refusal_in(*outcome);
  return outcome;
}

Result<control::Answer> ControlClient::ask(const control::Question& question) {
  return state_->merged(&Stub::Query, question);
}

Result<control::SurveyReply> ControlClient::survey(control::SurveyRequest::Subject subject,
                                                   control::SurveyRequest request) {
  request.set_subject(subject);
  return state_->call(&Stub::Survey, request);
}

Result<control::SurveyReply> ControlClient::survey_at(control::SurveyRequest::Subject subject,
                                                      const control::Moment& at) {
  control::SurveyRequest request;
  *request.mutable_at() = at;
  return survey(subject, std::move(request));
}

Result<control::RecoverReply> ControlClient::recover(const control::RecoverRequest& request) {
  return state_->call(&Stub::Recover, request);
}

Result<Snapshot> ControlClient::copy_state(const control::Moment& at) {
  std::string bytes;
  const auto take = [&bytes](const control::StatePart& part) { return bytes += part.bytes(), true; };
  if (auto done = state_->drain(&Stub::CopyState, at, take); !done) return done.refusal();
  Snapshot state;
  if (!state.ParseFromString(bytes)) return Refusal{Errc::fault, "cannot read the state that the daemon sent"};
  return state;
}

Result<void> ControlClient::subscribe(const control::SubscribeRequest& request,
                                      const std::function<bool(const control::RecordBatch&)>& take) {
  return state_->drain(&Stub::Subscribe, request, take);
}

Result<control::VerifyReport> ControlClient::verify(const control::VerifyRequest& request,
                                                    const ShowProgress& progress) {
  return state_->follow<control::VerifyReport>(&Stub::VerifyWithProgress, request, progress);
}

Result<control::ReplayReport> ControlClient::replay(const ShowProgress& progress) {
  return state_->follow<control::ReplayReport>(&Stub::ReplayWithProgress, control::ReplayRequest{}, progress);
}

Result<control::SignedHead> ControlClient::sign_head() { return state_->call(&Stub::SignHead, {}); }

Result<Claim> ControlClient::prove(const control::ProveRequest& request) { return state_->call(&Stub::Prove, request); }

Result<PinnedImage> ControlClient::pin_image(const Command& command) {
  return state_->call(&Stub::PinImage, submission_of(command));
}

Result<void> ControlClient::check_rules(const Command& command) {
  const Result<Outcome> outcome = state_->call(&Stub::CheckRules, submission_of(command));
  if (!outcome && outcome.refusal().code == Errc::unimplemented) return {};  // a daemon of the previous release
  if (!outcome) return outcome.refusal();
  return outcome->code() == 0 ? Result<void>{} : refusal_in(*outcome);
}

Result<WhyReport> ControlClient::why(const control::WhyRequest& request) {
  const Result<control::WhySteps> whole = state_->merged(&Stub::Why, request);
  if (!whole) return whole.refusal();
  return WhyReport{whole->id(),
                   whole->name(),
                   {whole->steps().begin(), whole->steps().end()},
                   whole->cut_short(),
                   whole->explanation()};
}

Result<ChangeReport> ControlClient::diff(const control::DiffRequest& request) {
  return state_->merged(&Stub::Diff, request);
}

Result<ChangeReport> ControlClient::service_history(const control::ServiceHistoryRequest& request) {
  return state_->merged(&Stub::ServiceHistory, request);
}

Result<ChangeReport> ControlClient::changed_fields(const control::ChangedFieldsRequest& request) {
  return state_->merged(&Stub::ChangedFields, request);
}

Result<void> ControlClient::revert(const RevertRequest& request, const std::function<bool(const RevertReply&)>& take) {
  return state_->drain(&Stub::Revert, request, take);
}

Result<EraseReport> ControlClient::plan_erasure(const EraseRequest& request) {
  return state_->call(&Stub::PlanErasure, request);
}

Result<EraseReport> ControlClient::erase(const EraseRequest& request) { return state_->call(&Stub::Erase, request); }

Result<std::string> ControlClient::swarm_init(const control::SwarmInitRequest& request) {
  const auto reply = state_->call(&Stub::SwarmInit, request);
  if (!reply) return reply.refusal();
  return reply->node_id();
}

Result<void> ControlClient::swarm_leave(bool force) {
  control::SwarmLeaveRequest request;
  request.set_force(force);
  const auto reply = state_->call(&Stub::SwarmLeave, request);
  return reply ? Result<void>{} : reply.refusal();
}

Result<control::NodeStateReply> ControlClient::node_state() { return state_->call(&Stub::NodeState, {}); }

Result<void> ControlClient::task_logs(const control::LogsRequest& request,
                                      const std::function<bool(const control::LogBatch&)>& take) {
  return state_->drain(&Stub::TaskLogs, request, take);
}

}  // namespace skein::cli
