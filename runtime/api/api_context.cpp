#include "runtime/api/api_context.h"

#include "actors/ports/refused_outcome.h"
#include "events/base/ids.h"
#include "events/base/text_encoding.h"
#include "events/domain/access.h"
#include "events/views/aggregates.h"
#include "runtime/api/command_checks.h"
#include "runtime/api/image_resolution.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/streams/container_notices.h"
#include "runtime/api/web_guard.h"

namespace skein {
namespace {

const char* rpc_code(Errc code) {
  switch (code) {
    case Errc::invalid:
    case Errc::in_use:
      return "InvalidArgument";
    case Errc::not_found:
      return "NotFound";
    case Errc::already_exists:
      return "AlreadyExists";
    case Errc::failed_precondition:
    case Errc::conflict:
      return "FailedPrecondition";
    case Errc::unimplemented:
      return "Unimplemented";
    case Errc::unauthenticated:
      return "Unauthenticated";
    case Errc::forbidden:
    case Errc::removed:
      return "PermissionDenied";
    case Errc::exhausted:
      return "ResourceExhausted";
    default:
      return "Unknown";
  }
}

Refusal not_a_manager(const LocalState& state) {
  switch (state.kind) {
    case LocalState::Kind::inactive:
      return {Errc::unavailable,
              "This node is not a swarm manager. Use \"docker swarm init\" or \"docker swarm join\" to connect this "
              "node to swarm and try again."};
    case LocalState::Kind::locked:
      return {Errc::unavailable,
              "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm unlock\" "
              "to unlock it."};
    case LocalState::Kind::error:
      if (!state.error.empty()) return {Errc::unavailable, state.error};
      [[fallthrough]];
    case LocalState::Kind::pending:
    case LocalState::Kind::active:
      break;
  }
  return {Errc::unavailable,
          "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run "
          "this command on a manager node or promote the current node to a manager."};
}

}  // namespace

void ApiContext::notify(const ContainerRecord& container, std::string action,
                        std::map<std::string, std::string> more) const {
  notices.notify(container_notice(container, std::move(action), clock.now().ns, std::move(more)));
}

void ApiContext::tell_image(const std::string& id, const std::string& name, const char* action) const {
  notices.notify(image_notice(id, name, action, clock.now().ns));
}

std::string ApiContext::random_id() const { return skein::random_id(rng); }

Result<std::shared_ptr<Gateway>> manager_for_command(const ApiContext& context) {
  auto gateway = context.gateway();
  if (!gateway) return not_a_manager(context.node.state());
  return gateway;
}

Result<std::shared_ptr<Gateway>> manager_of(const ApiContext& context) {
  auto gateway = context.gateway();
  if (!gateway) return not_a_manager(context.node.state());
  if (auto fresh = gateway->barrier(); !fresh) return as_rpc_error(fresh.refusal().code, fresh.refusal().text);
  return gateway;
}

std::string shown_reference(const std::string& typed) {
  const auto whole = normalized_reference(typed);
  return whole ? familiar_reference(*whole) : typed;
}

Result<ContainerTurn> container_in_turn(const ApiContext& context, const std::string& typed) {
  Result<ContainerRecord> found = context.containers.find(typed);
  if (!found) return found.refusal();
  return is_standalone(*found) ? context.standalone.take_turn(*found) : ContainerTurn{*std::move(found), {}};
}

// Headers and certificates may hold any bytes.
Caller caller_of(const Request& request) {
  const auto text = [](const std::string& said) { return bounded_text(said, access::kReasonMax); };
  return {text(request.peer.principal), text(request.via()), text(request.header("Skein-Reason")),
          text(request.peer.acting_as)};
}

Refusal as_rpc_error(Errc code, const std::string& text) {
  return {code, std::string{"rpc error: code = "} + rpc_code(code) + " desc = " + text};
}

Result<Outcome> submit(const ApiContext& context, Gateway& gateway, Command command, const Request& request) {
  command.set_id(context.random_id());
  const Caller caller = caller_of(request);
  if (Result<void> may = admit_command(context.checks, context.networks, caller, command, gateway); !may)
    return may.refusal();
  std::string warning = resolve_image(command, context.images, gateway);
  Outcome outcome = gateway.submit(std::move(command), caller);
  if (!warning.empty()) outcome.add_warnings(std::move(warning));
  if (outcome.code() == 0) return outcome;
  Refusal why = refusal_in(outcome);
  why.text = as_rpc_error(why.code, why.text).text;
  return why;
}

Result<nlohmann::json> body_json(const Request& request) {
  if (auto fine = check_json_type(request); !fine) return fine.refusal();
  auto body = request.whole_body();
  if (!body) return body.refusal();
  return parse_json(*body);
}

// "service" of /v1.47/services/x/update, as Docker's refusals say it.
static std::string kind_of(const Request& request) {
  for (const std::string& segment : request.target.segments)
    if (const AggregateRow* row = aggregate_with_plural(segment); row != nullptr && row->has_table()) return row->name;
  return "swarm";
}

Result<std::uint64_t> revision_of(const Request& request) {
  const auto version = request.target.query.natural("version");
  if (!version || !version->has_value())
    return Refusal{Errc::invalid,
                   "invalid " + kind_of(request) + " version '" + request.target.query.get("version") + "'"};
  return **version;
}

}  // namespace skein
