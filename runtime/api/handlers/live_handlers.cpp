// docker kill, stop, restart, rm and wait, docker top and stats. The service of a task's container sees an end like any
// other and replaces it.
#include <algorithm>
#include <chrono>
#include <csignal>

#include "events/base/text.h"
#include "runtime/api/handlers/container_commands.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/containers/container_json.h"
#include "runtime/api/json/containers/usage_json.h"
#include "runtime/containers/oci/process_plan.h"

namespace skein {
namespace {

using LiveCommand = ContainerCommand::Kind;

constexpr std::chrono::seconds kStatsEvery{1};
constexpr std::chrono::seconds kTaskKillTime{10};  // Docker's; a container's actor has the same limit
constexpr std::int64_t kGraceSecondsMax = std::int64_t{1} << 32;

Result<Response> no_content(const Result<ContainerOutcome>& outcome) {
  if (!outcome) return outcome.refusal();
  return plain_response(204);
}

Result<Response> kill(const ApiContext& context, const Request& request) {
  const std::string typed = request.target.query.get("signal");
  const int signal = typed.empty() ? SIGKILL : signal_number(typed);
  if (signal == 0) return Refusal{Errc::invalid, "Invalid signal: " + typed};
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  const bool stops = signal == SIGKILL || signal == stop_signal_of(context, *container);
  const PendingCommand killing{context, *container, {.kind = LiveCommand::kill, .signal = signal, .stops = stops}};
  if (is_standalone(*container)) return no_content(killing.wait());
  return no_content(killing.wait_for(kTaskKillTime).value_or(not_killed()));
}

// "t" in seconds, below 0: for ever; "signal". What is not said is the container's own.
Result<ContainerCommand> stop_command(LiveCommand kind, const ContainerRecord& container, const Query& query) {
  ContainerCommand order{.kind = kind, .grace_ms = stop_grace_ms(container.task->spec().container())};
  const std::string signal = query.get("signal"), seconds = query.get("t");
  if (!signal.empty() && (order.signal = signal_number(signal)) == 0)
    return Refusal{Errc::invalid, "invalid signal: " + signal};
  if (seconds.empty()) return order;
  const auto value = parse_number<std::int64_t>(seconds);
  if (!value || *value > kGraceSecondsMax)
    return Refusal{Errc::invalid, "invalid t '" + seconds + "': not a number of seconds"};
  order.grace_ms = std::max<std::int64_t>(*value, -1) * 1000;
  return order;
}

// A stream notices when the client has gone or the daemon stops. The stop itself goes on.
Result<Response> stop(const ApiContext& context, const Request& request) {
  Result<ContainerRecord> container = context.containers.find(request.capture("id"));
  if (container && !is_up(*container)) {  // its turn comes after a start that is in progress
    const Result<ContainerTurn> now = container_in_turn(context, container->id);
    container = now ? Result{static_cast<const ContainerRecord&>(*now)} : now.refusal();
  }
  if (!container) return container.refusal();
  if (!is_up(*container)) return plain_response(304);
  const auto command = stop_command(LiveCommand::stop, *container, request.target.query);
  if (!command) return command.refusal();
  const auto stopping = std::make_shared<const PendingCommand>(context, *container, *command);
  Response response = plain_response(204);
  response.stream = [stopping, id = container->id](OutStream& out) -> Result<void> {
    const auto outcome = stopping->wait(out);
    if (!outcome) return Refusal{Errc::unavailable, "the daemon is stopping; container " + id + " is still running"};
    return *outcome ? Result<void>{} : outcome->refusal();
  };
  return response;
}

// A stopping daemon waits for this request, so that the container is not left stopped.
Result<Response> restart(const ApiContext& context, const Request& request) {
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  const auto command = stop_command(LiveCommand::restart, *container, request.target.query);
  if (!command) return command.refusal();
  if (container->is_partial) return Refusal{Errc::conflict, container->set_aside};  // it could not be started again
  return no_content(PendingCommand{context, *container, *command}.wait());
}

Result<void> ask_about_anonymous_volumes(const ApiContext& context, const Request& request,
                                         const ContainerRecord& container) {
  for (const Mount& mount : container.mounts) {
    if (mount.type() != Mount::VOLUME) continue;
    if (const auto volume = context.volumes.find(mount.source()); volume && volume->anonymous)
      if (auto may = permit_of(request).ask_to_prune("volume rm", object_of(*volume)); !may) return may;
  }
  return {};
}

Result<Response> remove_live(const ApiContext& context, const Request& request) {
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  const Query& query = request.target.query;
  if (query.flag("link"))
    return Refusal{Errc::conflict, "Conflict, cannot remove the default link name of the container"};
  const ContainerCommand command{
      .kind = LiveCommand::remove, .force = query.flag("force"), .with_volumes = query.flag("v")};
  if (is_up(*container) && !command.force) return not_removable(container->name, state_word(*container));
  if (command.with_volumes)
    if (auto may = ask_about_anonymous_volumes(context, request, *container); !may) return may.refusal();
  return no_content(PendingCommand{context, *container, command}.wait());
}

// `docker rm --link CONTAINER/ALIAS`
Result<Response> remove_link(const ApiContext& context, const Request& request) {
  const std::string& alias = request.capture("alias");
  const auto container = container_in_turn(context, request.capture("id"));
  const Refusal unknown{Errc::not_found, "No such container: " + request.capture("id") + "/" + alias};
  if (!container || !is_standalone(*container) || !request.target.query.flag("link")) return unknown;
  StandaloneSpec spec = *container->standalone;
  if (std::erase_if(spec.links, [&](const ContainerLink& link) { return link.alias == alias; }) == 0) return unknown;
  if (auto set = context.standalone.set_networks(*container, std::move(spec)); !set) return set.refusal();
  return plain_response(204);
}

Result<LiveCommand> wait_kind(const std::string& condition) {
  if (condition.empty() || condition == "not-running") return LiveCommand::wait_stopped;
  if (condition == "next-exit") return LiveCommand::wait_exit;
  if (condition == "removed") return LiveCommand::wait_removed;
  return Refusal{Errc::invalid, "invalid condition: \"" + condition + "\""};
}

// The wait is submitted before the head is sent, because the client then starts the container.
Result<Response> wait(const ApiContext& context, const Request& request) {
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  const Result<LiveCommand> kind = wait_kind(request.target.query.get("condition"));
  if (!kind) return kind.refusal();
  Response response;
  response.stream = [&context, container = *container, kind = *kind](OutStream& out) -> Result<void> {
    const PendingCommand waiting{context, container, {kind}};
    out.open();
    const auto outcome = waiting.wait(out);
    if (!outcome || (!*outcome && outcome->refusal().code != Errc::not_found)) return {};
    out.write(dump(Json{{"StatusCode", *outcome ? (*outcome)->exit_code : container.exit_code}}) + "\n");
    return {};
  };
  return response;
}

Result<Response> top(const ApiContext& context, const Request& request) {
  const auto list = context.live.processes(request.capture("id"), request.target.query.get("ps_args"));
  if (!list) return list.refusal();
  return json_response(Json{{"Titles", list->titles}, {"Processes", list->processes}});
}

void wait_for_next_sample(OutStream& out) {
  const auto due = std::chrono::steady_clock::now() + kStatsEvery;
  for (auto now = std::chrono::steady_clock::now(); now < due && !out.gone(); now = std::chrono::steady_clock::now())
    out.wait(-1, std::chrono::ceil<std::chrono::milliseconds>(due - now));
}

Result<Response> stats(const ApiContext& context, const Request& request) {
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  const Query& query = request.target.query;
  const bool once = query.has("stream") && !query.flag("stream"), alone = query.flag("one-shot");
  if (once && !container->running) return json_response(usage_to_json(*container, {}, {}));
  Response response;
  response.stream = [&context, container = *container, once, alone](OutStream& out) -> Result<void> {
    Usage before;
    if (once && !alone) {
      if (auto first = context.live.usage(container.id)) before = std::move(*first);
      wait_for_next_sample(out);
    }
    while (!out.gone()) {
      auto usage = context.live.usage(container.id);
      if (!usage) usage = Usage{};  // Docker goes on with zeros until it is removed
      if (!out.write(dump(usage_to_json(container, *usage, before)) + "\n") || once) return {};
      if (!context.containers.find(container.id)) return {};
      before = std::move(*usage);
      wait_for_next_sample(out);
    }
    return {};
  };
  return response;
}

template <bool paused>
Result<Response> pause_container(const ApiContext& context, const Request& request) {
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  return no_content(PendingCommand{context, *container, {paused ? LiveCommand::pause : LiveCommand::unpause}}.wait());
}

}  // namespace

ApiHandlers live_handlers() {
  return {
      {{"POST", "/containers/{id}/kill", "container kill", Effect::act, kContainerId}, kill},
      {{"POST", "/containers/{id}/stop", "container stop", Effect::act, kContainerId}, stop},
      {{"POST", "/containers/{id}/restart", "container restart", Effect::act, kContainerId}, restart},
      {{"POST", "/containers/{id}/pause", "container pause", Effect::act, kContainerId}, pause_container<true>},
      {{"POST", "/containers/{id}/unpause", "container unpause", Effect::act, kContainerId}, pause_container<false>},
      {{"POST", "/containers/{id}/wait", "container wait", Effect::read, kContainerId}, wait},
      {{"DELETE", "/containers/{id}", "container rm", Effect::act, kContainerId}, remove_live},
      {{"DELETE", "/containers/{id}/{alias}", "container rm", Effect::act, kContainerId}, remove_link},
      {{"GET", "/containers/{id}/top", "container top", Effect::read, kContainerId}, top},
      {{"GET", "/containers/{id}/stats", "container stats", Effect::read, kContainerId}, stats},
  };
}

}  // namespace skein
