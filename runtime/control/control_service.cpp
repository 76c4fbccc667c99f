#include "runtime/control/control_service.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/ports/refused_outcome.h"
#include "events/base/ids.h"
#include "events/base/text_encoding.h"
#include "events/domain/access.h"
#include "events/domain/command_fingerprint.h"
#include "events/domain/status_query.h"
#include "events/store/log_level.h"
#include "events/views/encoded_field.h"
#include "runtime/api/access_objects.h"
#include "runtime/api/command_checks.h"
#include "runtime/api/control_operations.h"
#include "runtime/api/image_resolution.h"
#include "runtime/api/random_name.h"
#include "runtime/control/answer_pages.h"
#include "runtime/control/follower_count.h"
#include "runtime/control/node_state.h"
#include "runtime/grpc/status.h"
#include "runtime/grpc/unary_call.h"
#include "runtime/history/log_reports.h"
#include "runtime/history/record_stream.h"
#include "runtime/history/why.h"
#include "runtime/query/live_nodes.h"
#include "runtime/query/network_filter.h"
#include "runtime/query/query_result.h"

namespace skein {
namespace {

constexpr std::size_t kViaBytesMax = 64;
constexpr std::size_t kCommandIdMax = 1024;  // managers remember 65,536 of them

std::string said_in(const grpc::ServerContextBase& context, const char* key) {
  const auto& metadata = context.client_metadata();
  const auto found = metadata.find(key);
  return found == metadata.end() ? std::string{} : std::string{found->second.data(), found->second.size()};
}

// The first word of what the client calls itself: "skein/0.1.0 grpc-c++/1.51.1 ..." -> "skein/0.1.0".
std::string via_of(const grpc::ServerContextBase& context) {
  const std::string agent = said_in(context, "user-agent");
  return agent.empty() ? "grpc" : agent.substr(0, std::min(agent.find(' '), kViaBytesMax));
}

grpc::Status status_of(const Result<void>& result) { return result ? grpc::Status::OK : to_status(result.refusal()); }

Result<QueryResult> result_of(Gateway& gateway, const control::Question& typed) {
  const control::Question question = with_self(typed, gateway.node_id());
  QueryResult result;
  const auto reader = [&](const View& view) { result = select(view, question); };
  if (const auto at = moment_of(question.at())) {
    if (auto read = gateway.read_at(*at, reader); !read) return read.refusal();
    return result;
  }
  if (auto fresh = gateway.barrier(); !fresh) return fresh.refusal();
  gateway.read(reader);
  result.nodes = with_reachability(std::move(result.nodes), gateway);
  return result;
}

// The node's own networks: those named, or all. A name that one of them has is not missing.
std::vector<LocalNetwork> local_networks_of(const LocalNetworks& networks, const control::Question& question,
                                            QueryResult& result) {
  if (question.kind() != control::NETWORKS || question.has_at()) return {};
  std::vector<LocalNetwork> locals = networks.local_networks();
  if (question.typed().empty()) return locals;
  std::vector<NetworkSummary> all;
  all.reserve(locals.size() + result.networks.size());
  for (const LocalNetwork& each : locals) all.push_back({each.id, each.name, each.driver, "local", {}});
  for (const NetworkPtr& each : result.networks) all.push_back(summary_of(*each));
  std::set<std::string> named;
  for (const std::string& typed : question.typed()) {
    const auto found = find_network(all, typed);
    if (!found || found->scope != "local") continue;
    named.insert(found->id);
    std::erase_if(result.missing, [&](const control::Missing& each) { return each.typed() == typed; });
  }
  std::erase_if(locals, [&](const LocalNetwork& each) { return !named.contains(each.id); });
  return locals;
}

template <class Message>
std::function<void(const LogProgress&)> progress_on(grpc::ServerWriter<Message>& out) {
  return [&out](const LogProgress& now) {
    Message message;
    message.set_stage(now.stage);
    message.set_done(now.done);
    message.set_total(now.total);
    out.Write(message);
  };
}

template <class Report>
grpc::Status answer_with(Result<Report> report, Report& reply) {
  if (!report) return to_status(report.refusal());
  reply = *std::move(report);
  return grpc::Status::OK;
}

template <class Report, class Message>
grpc::Status end_with(Result<Report> report, grpc::ServerWriter<Message>& out) {
  if (!report) return to_status(report.refusal());
  Message last;
  *last.mutable_report() = *std::move(report);
  out.Write(last);
  return grpc::Status::OK;
}

// The previous release's client refuses a higher level than its own, and cannot compute the digest of such a state.
// So the copy has the first level, and rises as a new log does. An appended field overrides the earlier value.
std::string copy_for_clients(const View& view) {
  std::string bytes = view.frozen().to_bytes();
  if (view.log_level() > kPreviousLogLevel) append_field(Snapshot::kStateDigestFieldNumber, std::string_view{}, bytes);
  Snapshot first_level;
  first_level.set_log_level(kFirstLogLevel);
  bytes += first_level.SerializeAsString();
  return bytes;
}

}  // namespace

std::optional<Moment> moment_of(const control::Moment& at) {
  if (at.has_index()) return LogIndex{at.index()};
  if (at.has_time_ns()) return WallTime{at.time_ns()};
  return std::nullopt;
}

Refusal ControlService::no_manager(const LocalState& state) {
  if (!state.error.empty()) return {Errc::unavailable, state.error};
  if (state.kind == LocalState::Kind::locked)
    return {Errc::unavailable, "Swarm is encrypted and needs to be unlocked before it can be used."};
  if (state.kind == LocalState::Kind::inactive)
    return {Errc::unavailable,
            "This node is not a swarm manager. Use \"skein swarm init\" to start a swarm here and try again."};
  return {Errc::unavailable,
          "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run "
          "this command on a manager node or promote the current node to a manager."};
}

Result<Caller> ControlService::admit(const grpc::ServerContextBase& context, std::string_view call,
                                     const AccessObject& object) const {
  const auto principal = ports_.principals.of(context.peer());
  if (!principal) return Refusal{Errc::unauthenticated, "cannot identify the caller of this connection"};
  Caller caller{principal->name, via_of(context),
                bounded_text(said_in(context, "skein-reason-bin"), access::kReasonMax), principal->acting_as};
  const Operation& operation = control_operation(call);
  if (ports_.checks.call)
    if (Result<void> may = ports_.checks.call(caller, operation, object); !may) return may.refusal();
  return caller;
}

void ControlService::note_end(const Caller& caller, std::string_view call, const Result<void>& outcome,
                              const AccessObject& object) const {
  const Operation& operation = control_operation(call);
  if (ports_.checks.call_ended && operation.effect == Effect::act)
    ports_.checks.call_ended(caller, operation, object, outcome);
}

Result<std::shared_ptr<Gateway>> ControlService::gateway_for(const grpc::ServerContextBase& context,
                                                             std::string_view call) const {
  if (auto caller = admit(context, call); !caller) return caller.refusal();
  if (auto gateway = ports_.gateway()) return gateway;
  return no_manager(ports_.node.state());
}

std::function<bool()> ControlService::gone(const grpc::ServerContext& context,
                                           const std::shared_ptr<Gateway>& gateway) const {
  return [this, &context, &gateway] { return ending_ || context.IsCancelled() || ports_.gateway() != gateway; };
}

// A follower is told why there will be no more.
grpc::Status ControlService::end_of_stream(const Result<void>& done, const std::shared_ptr<Gateway>& gateway) const {
  if (ending_) return to_status({Errc::unavailable, "the daemon is stopping"});
  if (ports_.gateway() == gateway) return status_of(done);
  const LocalState state = ports_.node.state();
  if (state.kind != LocalState::Kind::active || !state.error.empty()) return to_status(no_manager(state));
  return to_status({Errc::unavailable, "This node is not a swarm manager. Its daemon is stopping, or it was demoted."});
}

// What a command lacks and its sender may leave to the edge.
Command ControlService::complete(Gateway& gateway, Command command) {
  set_request_digest(command);
  if (command.id().empty()) command.set_id(random_id(ports_.rng));
  if (!command.has_create_service() || !command.create_service().spec().name().empty()) return command;
  std::string name;
  bool taken = true;
  while (taken) {
    name = random_service_name(ports_.rng);
    gateway.read([&](const View& view) { taken = view.service_named(name) != nullptr; });
  }
  command.mutable_create_service()->mutable_spec()->set_name(name);
  return command;
}

void ControlService::submit(const std::shared_ptr<Gateway>& gateway, const Caller& caller, Command command,
                            std::function<void(const Outcome&)> reply) {
  if (command.id().size() > kCommandIdMax)
    return reply(refused(command.id(), {Errc::invalid, "the id of a command has at most 1024 bytes"}));
  if (is_status_query(command))  // commands.proto offers these to programs; no rule applies to reading
    return gateway->submit_then(complete(*gateway, std::move(command)), caller, std::move(reply));
  if (action_of(command).empty())
    return reply(refused(command.id(), {Errc::invalid, "this command cannot be given from here"}));
  if (ports_.on_answer) {
    auto kept = std::make_shared<const Command>(command);
    reply = [this, caller, kept, answer = std::move(reply)](const Outcome& outcome) {
      ports_.on_answer(caller, *kept, outcome);
      answer(outcome);
    };
  }
  if (Result<void> may = admit_command(ports_.checks, ports_.networks, caller, command, *gateway); !may)
    return reply(refused(command.id(), may.refusal()));
  command = complete(*gateway, std::move(command));
  if (ports_.images == nullptr || !(command.has_create_service() || command.has_update_service()))
    return gateway->submit_then(std::move(command), caller, std::move(reply));
  const std::string lane = command.update_service().service_id() + command.create_service().spec().name();
  auto resolve = [this, gateway, caller, command = std::move(command), reply](const Lanes::Turn&) mutable {
    const std::string warning = resolve_image(command, *ports_.images, *gateway);
    gateway->submit_then(std::move(command), caller, [warning, reply](Outcome outcome) {
      if (outcome.code() == 0 && !warning.empty()) outcome.add_warnings(warning);
      reply(outcome);
    });
  };
  resolutions_.post(lane, std::move(resolve));
}

grpc::Status ControlService::PinImage(grpc::ServerContext* context, const control::SubmitRequest* request,
                                      PinnedImage* reply) {
  const auto gateway = gateway_for(*context, __func__);
  if (!gateway) return to_status(gateway.refusal());
  Command command = request->command();
  const ServiceSpec* spec = spec_to_resolve(command);
  if (spec == nullptr || ports_.images == nullptr) return grpc::Status::OK;
  reply->set_warning(resolve_image(command, *ports_.images, **gateway));
  if (spec->task().container().has_pin()) *reply->mutable_pin() = spec->task().container().pin();
  return grpc::Status::OK;
}

grpc::Status ControlService::CheckRules(grpc::ServerContext* context, const control::SubmitRequest* request,
                                        Outcome* reply) {
  const Result<Caller> caller = admit(*context, __func__);
  if (!caller) return to_status(caller.refusal());
  const std::shared_ptr<Gateway> gateway = ports_.gateway();
  if (!gateway) return to_status(no_manager(ports_.node.state()));
  const Command& command = request->command();
  if (!ports_.checks.command || action_of(command).empty()) return grpc::Status::OK;
  const Result<void> may = ports_.checks.command(*caller, command, *gateway);
  if (may) return grpc::Status::OK;
  *reply = refused(command.id(), may.refusal());
  if (ports_.on_answer) ports_.on_answer(*caller, command, *reply);
  return grpc::Status::OK;
}

Result<ControlService::Submit> ControlService::submitter(const grpc::ServerContext& context) {
  const auto caller = admit(context, "Submit");
  if (!caller) return caller.refusal();
  if (!ports_.gateway()) return no_manager(ports_.node.state());
  return Submit{[this, caller = *caller](Command command, const std::function<void(const Outcome&)>& reply) {
    if (const auto gateway = ports_.gateway()) return submit(gateway, caller, std::move(command), reply);
    reply(refused(command.id(), no_manager(ports_.node.state())));
  }};
}

Result<void> ControlService::answer(Gateway& gateway, const control::Question& question,
                                    grpc::ServerWriter<control::Answer>& out) {
  auto result = result_of(gateway, question);
  if (!result) return result.refusal();
  const std::vector<LocalNetwork> locals = local_networks_of(ports_.networks, question, *result);
  control::Answer first;
  first.set_index(result->index.value());
  first.set_at_ns(result->time.ns);
  first.set_node_id(gateway.node_id());
  first.set_is_past(question.has_at());
  if (!question.has_at()) first.set_leader_id(gateway.leader_id());
  AnswerPages pages{std::move(first), [&](const control::Answer& page) { return out.Write(page); }};
  pages.write(*result);
  for (const LocalNetwork& network : locals) pages.write_local(local_network_of(network));
  if (question.kind() == control::CONFIGS && question.with_data())
    for (const Object& config : result->objects) {
      auto data = gateway.payload(config.as<File>()->spec().payload());
      if (!data && question.has_at() && data.refusal().code == Errc::not_found) continue;  // destroyed since
      if (!data) return data.refusal();
      pages.write_data(config.id(), std::move(*data));
    }
  pages.finish();
  return {};
}

grpc::Status ControlService::Query(grpc::ServerContext* context, const control::Question* request,
                                   grpc::ServerWriter<control::Answer>* out) {
  const auto gateway = gateway_for(*context, __func__);
  if (!gateway) return to_status(gateway.refusal());
  return status_of(answer(**gateway, *request, *out));
}

grpc::Status ControlService::CopyState(grpc::ServerContext* context, const control::Moment* request,
                                       grpc::ServerWriter<control::StatePart>* out) {
  const auto gateway = gateway_for(*context, __func__);
  if (!gateway) return to_status(gateway.refusal());
  std::optional<Moment> moment = moment_of(*request);
  if (!moment) (*gateway)->read([&](const View& view) { moment = view.index(); });
  std::string bytes;  // read_at works on a copy, so that nobody waits for this
  const auto read = (*gateway)->read_at(*moment, [&](const View& view) { bytes = copy_for_clients(view); });
  if (!read) return to_status(read.refusal());
  control::StatePart part;
  for (std::size_t at = 0; at < bytes.size(); at += kPageBytes) {
    part.set_bytes(bytes.substr(at, kPageBytes));
    if (!out->Write(part)) break;
  }
  return grpc::Status::OK;
}

grpc::Status ControlService::Subscribe(grpc::ServerContext* context, const control::SubscribeRequest* request,
                                       grpc::ServerWriter<control::RecordBatch>* out) {
  const auto gateway = gateway_for(*context, __func__);
  if (!gateway) return to_status(gateway.refusal());
  const FollowerCount counted{followers_, request->follow()};
  if (const auto admitted = counted.admitted(); !admitted) return to_status(admitted.refusal());
  const RecordSink sink{[&](const control::RecordBatch& batch) { return out->Write(batch); }, gone(*context, *gateway)};
  return end_of_stream(stream_batches(**gateway, *request, sink), *gateway);
}

Result<control::VerifyReport> ControlService::verify(const grpc::ServerContext& context, std::string call,
                                                     const control::VerifyRequest& request,
                                                     const ShowProgress& progress) const {
  if (request.repair()) call += "?repair";
  const auto caller = admit(context, call);
  if (!caller) return caller.refusal();
  const std::shared_ptr<Gateway> gateway = ports_.gateway();
  const std::shared_ptr<LogAudit> audit = ports_.audit ? ports_.audit() : nullptr;
  if (!gateway || (!audit && (ports_.audit || request.repair()))) return no_manager(ports_.node.state());
  Result<control::VerifyReport> report = verify_log(*gateway, audit.get(), request, {progress, gone(context, gateway)});
  note_end(*caller, call, report ? Result<void>{} : report.refusal());
  return report;
}

Result<control::ReplayReport> ControlService::replay(const grpc::ServerContext& context, std::string_view call,
                                                     const ShowProgress& progress) const {
  const auto gateway = gateway_for(context, call);
  if (!gateway) return gateway.refusal();
  return replay_log(**gateway, {progress, gone(context, *gateway)});
}

grpc::Status ControlService::Verify(grpc::ServerContext* context, const control::VerifyRequest* request,
                                    control::VerifyReport* reply) {
  return answer_with(verify(*context, __func__, *request, {}), *reply);
}

grpc::Status ControlService::Replay(grpc::ServerContext* context, const control::ReplayRequest* /*request*/,
                                    control::ReplayReport* reply) {
  return answer_with(replay(*context, __func__, {}), *reply);
}

grpc::Status ControlService::VerifyWithProgress(grpc::ServerContext* context, const control::VerifyRequest* request,
                                                grpc::ServerWriter<control::VerifyProgress>* out) {
  return end_with(verify(*context, __func__, *request, progress_on(*out)), *out);
}

grpc::Status ControlService::ReplayWithProgress(grpc::ServerContext* context, const control::ReplayRequest* /*request*/,
                                                grpc::ServerWriter<control::ReplayProgress>* out) {
  return end_with(replay(*context, __func__, progress_on(*out)), *out);
}

grpc::Status ControlService::Why(grpc::ServerContext* context, const control::WhyRequest* request,
                                 grpc::ServerWriter<control::WhySteps>* out) {
  const auto gateway = gateway_for(*context, __func__);
  if (!gateway) return to_status(gateway.refusal());
  const auto at = moment_of(request->at());
  const auto reasons = request->stack()
                           ? why_stack(**gateway, request->typed(), at, gone(*context, *gateway))
                           : why(**gateway, request->kind(), request->typed(), at, gone(*context, *gateway));
  if (!reasons) return to_status(reasons.refusal());
  control::WhySteps page;
  page.set_id(reasons->id);
  page.set_name(reasons->name);
  page.set_cut_short(reasons->cut_short);
  *page.mutable_explanation() = reasons->explanation;
  std::size_t bytes = 0;
  for (const control::WhyStep& step : reasons->steps) {
    *page.add_steps() = step;
    bytes += step.ByteSizeLong();
    if (bytes < kPageBytes) continue;
    out->Write(page);
    page.Clear();
    bytes = 0;
  }
  out->Write(page);
  return grpc::Status::OK;
}

grpc::Status ControlService::SwarmInit(grpc::ServerContext* context, const control::SwarmInitRequest* request,
                                       control::SwarmInitReply* reply) {
  const auto caller = admit(*context, __func__);
  if (!caller) return to_status(caller.refusal());
  const auto node_id = ports_.node.init(init_of(*request), *caller);
  note_end(*caller, __func__, node_id ? Result<void>{} : node_id.refusal());
  if (!node_id && node_id.refusal().detail == Detail::no_advertise_address)  // docker's client adds this, too
    return to_status(invalid(node_id.refusal().text + " - specify one with --advertise-addr"));
  if (!node_id) return to_status(node_id.refusal());
  reply->set_node_id(*node_id);
  return grpc::Status::OK;
}

grpc::Status ControlService::SwarmLeave(grpc::ServerContext* context, const control::SwarmLeaveRequest* request,
                                        control::SwarmLeaveReply* /*reply*/) {
  const auto caller = admit(*context, __func__);
  if (!caller) return to_status(caller.refusal());
  const Result<void> left = ports_.node.leave(request->force(), *caller);
  note_end(*caller, __func__, left);
  return status_of(left);
}

grpc::Status ControlService::NodeState(grpc::ServerContext* context, const control::NodeStateRequest* /*request*/,
                                       control::NodeStateReply* reply) {
  const auto caller = admit(*context, __func__);
  if (!caller) return to_status(caller.refusal());
  *reply = node_state(ports_.node, ports_.containers, ports_.gateway().get());
  return grpc::Status::OK;
}

Result<std::shared_ptr<LogAudit>> ControlService::audit_for(const grpc::ServerContextBase& context,
                                                            std::string_view call) const {
  if (const auto gateway = gateway_for(context, call); !gateway) return gateway.refusal();
  if (auto audit = ports_.audit ? ports_.audit() : nullptr) return audit;
  return no_manager(ports_.node.state());
}

grpc::Status ControlService::SignHead(grpc::ServerContext* context, const control::SignHeadRequest* /*request*/,
                                      control::SignedHead* reply) {
  const auto audit = audit_for(*context, __func__);
  if (!audit) return to_status(audit.refusal());
  const Result<SignedLogHead> head = (*audit)->sign_head();
  if (!head) return to_status(head.refusal());
  reply->set_checkpoint(head->checkpoint);
  reply->set_voters(head->voters);
  for (const std::string& manager : head->managers) reply->add_managers(manager);
  return grpc::Status::OK;
}

grpc::Status ControlService::Prove(grpc::ServerContext* context, const control::ProveRequest* request, Claim* reply) {
  const auto audit = audit_for(*context, __func__);
  if (!audit) return to_status(audit.refusal());
  std::vector<LogIndex> records;
  for (const std::uint64_t index : request->index()) records.emplace_back(index);
  Result<Claim> claim = (*audit)->prove(records, {request->older_head().begin(), request->older_head().end()});
  if (!claim) return to_status(claim.refusal());
  *reply = *std::move(claim);
  reply->set_about(request->about());
  return grpc::Status::OK;
}

}  // namespace skein
