// docker kill, stop, restart, rm and wait, docker top and stats. The service of a task's container sees an end like any
// other and replaces it.
#include <signal.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <future>
#include <optional>
#include <thread>

#include "runtime/api/json/containers/container_json.h"
#include "runtime/api/json/containers/usage_json.h"
#include "runtime/api/routes/routes.h"
#include "runtime/containers/oci/process_plan.h"
#include "runtime/containers/standalone_links.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kEndEvery{50};
constexpr std::chrono::seconds kStatsEvery{1};
constexpr std::chrono::seconds kKillTime{10};  // Docker's: whoever kills a container finds it ended
constexpr std::chrono::milliseconds kKillLookEvery{5};
constexpr std::chrono::milliseconds kEndToldMax{200};  // after the end itself
constexpr std::int64_t kGraceSecondsMax = std::int64_t{1} << 32;

// False also if it has ended and another client has started it again.
bool still_runs(const ApiContext& context, const ContainerRecord& before) {
  const auto now = context.containers.find(before.id);
  return now && now->running && now->started == before.started;
}

void tell_signal(const ApiContext& context, const ContainerRecord& container, int signal) {
  context.tell(container, "kill", {{"signal", std::to_string(signal)}});
}

int stop_signal_of(const ApiContext& context, const ContainerRecord& container) {
  const std::string& own = container.task->spec().container().stop_signal();
  const auto image = context.images.find(container.image_id);
  return signal_number(own.empty() && image ? image->config.stop_signal : own);
}

Result<Response> kill(const ApiContext& context, const Request& request) {
  const std::string typed = request.target.query.get("signal");
  const int signal = typed.empty() ? SIGKILL : signal_number(typed);
  if (signal == 0) return Refusal{Errc::invalid, "Invalid signal: " + typed};
  auto container = locked_container(context, request.capture("id"));
  if (!container) return container.refusal();
  const bool ends = signal == SIGKILL || signal == stop_signal_of(context, *container);
  if (ends && is_standalone(*container) && context.plain.stopping(*container)) return plain_response(204);
  if (auto sent = context.live.signal(container->id, signal); !sent) return sent.refusal();
  tell_signal(context, *container, signal);
  container->lock.reset();
  const auto until = std::chrono::steady_clock::now() + kKillTime;
  while (signal == SIGKILL && still_runs(context, *container) && std::chrono::steady_clock::now() < until)
    std::this_thread::sleep_for(kKillLookEvery);
  return plain_response(204);
}

// "t" in seconds, below 0: for ever; "signal". What is not said is the container's own.
Result<StopOrder> stop_order(const Query& query) {
  StopOrder order;
  const std::string signal = query.get("signal"), seconds = query.get("t");
  if (!signal.empty() && (order.signal = signal_number(signal)) == 0)
    return Refusal{Errc::invalid, "invalid signal: " + signal};
  if (seconds.empty()) return order;
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(seconds.data(), seconds.data() + seconds.size(), value);
  if (error != std::errc{} || end != seconds.data() + seconds.size() || value > kGraceSecondsMax)
    return Refusal{Errc::invalid, "invalid t '" + seconds + "': not a number of seconds"};
  order.grace_ms = value * 1000;
  return order;
}

// What `docker events` tells of a stop: the signal, the end (container_notices.h, on another thread), and the stop.
class StopNotices {
 public:
  StopNotices(const ApiContext& context, const ContainerRecord& container, const StopOrder& order)
      : context_{context}, container_{container}, place_{context.notices.end()} {
    tell_signal(context, container_, order.signal == 0 ? stop_signal_of(context, container_) : order.signal);
  }
  void ended() {
    const auto is_end = [&](const Notice& notice) { return notice.id == container_.id && notice.action == "die"; };
    for (bool told = false; !told;) {
      const std::vector<Notice> notices = context_.notices.next(place_, kEndToldMax);
      told = notices.empty() || std::any_of(notices.begin(), notices.end(), is_end);
    }
    context_.tell(container_, "stop");
  }

 private:
  const ApiContext& context_;
  const ContainerRecord container_;
  NodeNotices::Place place_;
};

Result<Response> stop(const ApiContext& context, const Request& request) {
  const auto container = locked_container(context, request.capture("id"));
  if (!container) return container.refusal();
  if (!is_up(*container)) return plain_response(304);
  const auto order = stop_order(request.target.query);
  if (!order) return order.refusal();
  if (is_standalone(*container) && context.plain.stopping(*container)) return plain_response(204);
  StopNotices notices{context, *container, *order};
  (void)context.live.stop(container->id, *order);  // refused: it has ended just now
  const ContainerRecord& before = *container;      // the stream copies the record, but must not keep the lock
  Response response = plain_response(204);
  response.stream = [&context, before, notices](OutStream& out) mutable -> Result<void> {
    while (still_runs(context, before)) {
      if (out.gone())
        return Refusal{Errc::unavailable, "the daemon is stopping; container " + before.id + " is still running"};
      std::this_thread::sleep_for(kEndEvery);
    }
    notices.ended();
    return {};
  };
  return response;
}

// To its end, also when the client has gone: a container that was only to begin anew must not stay away.
Result<Response> restart(const ApiContext& context, const Request& request) {
  auto container = locked_container(context, request.capture("id"));
  if (!container) return container.refusal();
  const auto order = stop_order(request.target.query);
  if (!order) return order.refusal();
  if (container->is_partial) return Refusal{Errc::conflict, container->set_aside};  // it could not be started again
  const auto held = context.plain.hold(*container);                                 // with --rm, too, it begins again
  if (is_standalone(*container)) (void)context.plain.stopping(*container);
  if (container->running) {
    StopNotices notices{context, *container, *order};
    (void)context.live.stop(container->id, *order);
    container->lock.reset();  // others may kill or remove it during its grace period
    while (still_runs(context, *container)) std::this_thread::sleep_for(kEndEvery);
    notices.ended();
  }
  const auto ended = context.containers.find(container->id);
  if (!ended || !is_standalone(*ended)) return plain_response(204);
  if (auto started = context.plain.start(*ended); !started) return started.refusal();
  context.tell(*ended, "restart");
  return plain_response(204);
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

// A task's container belongs to its service: what runs is ended, what has ended is removed with its task.
Result<Response> remove_live(const ApiContext& context, const Request& request) {
  const auto container = locked_container(context, request.capture("id"));
  if (!container) return container.refusal();
  if (request.target.query.flag("link"))
    return Refusal{Errc::conflict, "Conflict, cannot remove the default link name of the container"};
  if (is_up(*container) && !request.target.query.flag("force"))
    return Refusal{Errc::conflict, "cannot remove container \"/" + container->name + "\": container is " +
                                       state_word(*container) + ": stop the container before removing or force remove"};
  const bool with_volumes = request.target.query.flag("v");
  if (with_volumes)
    if (auto may = ask_about_anonymous_volumes(context, request, *container); !may) return may.refusal();
  if (container->running) tell_signal(context, *container, SIGKILL);
  if (is_standalone(*container)) {
    const auto removed =
        with_volumes ? context.plain.remove_with_volumes(*container) : context.plain.remove(*container);
    if (!removed) return removed.refusal();
  } else if (container->running) {
    (void)context.live.signal(container->id, SIGKILL);
  }
  return plain_response(204);
}

// `docker rm --link CONTAINER/ALIAS`
Result<Response> remove_link(const ApiContext& context, const Request& request) {
  const std::string& alias = request.capture("alias");
  auto container = locked_container(context, request.capture("id"));
  const Refusal unknown{Errc::not_found, "No such container: " + request.capture("id") + "/" + alias};
  if (!container || !is_standalone(*container) || !request.target.query.flag("link")) return unknown;
  AssignedTask task = *container->task;
  if (!drop_link(task, alias)) return unknown;
  const std::vector<TaskNetwork> networks{task.networks().begin(), task.networks().end()};
  container->task = std::make_shared<const AssignedTask>(std::move(task));
  if (auto set = context.plain.set_networks(*container, networks); !set) return set.refusal();
  return plain_response(204);
}

// The exit code, once it has stopped (or, with `anew`, once more from now on). Nothing: the client has gone.
std::optional<int> wait_for_code(const ApiContext& context, const std::string& id, bool anew, std::future<int> next,
                                 OutStream& out) {
  while (!out.gone()) {
    if (!anew)
      if (const auto container = context.containers.find(id); container && !is_up(*container))
        return container->exit_code;
    if (next.wait_for(kEndEvery) == std::future_status::ready) return next.get();
  }
  return std::nullopt;
}

// With `docker run --rm`, the removal follows the end within milliseconds, so the first pauses are short.
void wait_for_removal(const ApiContext& context, const std::string& id, OutStream& out) {
  for (std::chrono::milliseconds pause{1}; !out.gone() && context.containers.find(id); ++pause) {
    pause = std::min(pause, kEndEvery);
    std::this_thread::sleep_for(pause);
  }
}

Result<Response> wait(const ApiContext& context, const Request& request) {
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  const std::string condition = request.target.query.get("condition");
  if (!condition.empty() && condition != "not-running" && condition != "next-exit" && condition != "removed")
    return Refusal{Errc::invalid, "invalid condition: \"" + condition + "\""};
  Response response;
  response.stream = [&context, container = *container, condition](OutStream& out) -> Result<void> {
    std::future<int> next = context.plain.next_exit(container);  // before the client knows that it may start it
    out.open();
    const bool anew = condition == "next-exit" || condition == "removed";
    const std::optional<int> code = wait_for_code(context, container.id, anew, std::move(next), out);
    if (condition == "removed") wait_for_removal(context, container.id, out);
    if (code) out.write(dump(Json{{"StatusCode", *code}}) + "\n");
    return {};
  };
  return response;
}

Result<Response> top(const ApiContext& context, const Request& request) {
  const auto list = context.live.processes(request.capture("id"), request.target.query.get("ps_args"));
  if (!list) return list.refusal();
  return json_response(Json{{"Titles", list->titles}, {"Processes", list->processes}});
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
      std::this_thread::sleep_for(kStatsEvery);
    }
    while (!out.gone()) {
      auto usage = context.live.usage(container.id);
      if (!usage) usage = Usage{};  // Docker goes on with zeros until it is removed
      if (!out.write(dump(usage_to_json(container, *usage, before)) + "\n") || once) return {};
      if (!context.containers.find(container.id)) return {};
      before = std::move(*usage);
      std::this_thread::sleep_for(kStatsEvery);
    }
    return {};
  };
  return response;
}

template <bool paused>
Result<Response> pause_container(const ApiContext& context, const Request& request) {
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  if (auto done = context.live.pause(container->id, paused); !done) return done.refusal();
  context.tell(*container, paused ? "pause" : "unpause");
  return plain_response(204);
}

}  // namespace

ApiRoutes live_routes() {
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
