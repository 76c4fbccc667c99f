#include "runtime/api/engine_api.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <iterator>

#include "runtime/api/api_version.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/remote/remote_calls.h"
#include "runtime/api/streams/container_notices.h"

namespace skein {
namespace {

// In the order in which they are tried.
ApiHandlers api_handlers() {
  ApiHandlers all;
  for (const auto group : kHandlerGroups) std::ranges::copy(group(), std::back_inserter(all));
  return all;
}

}  // namespace

struct EngineApi::State {
  explicit State(Options options)
      : context{options.images,   options.containers, options.live,
                options.volumes,  options.standalone, options.claims,
                options.networks, options.node,       std::move(options.gateway),
                options.clock,    options.rng} {
    context.notices.begin_at(context.clock.now().ns);
    context.checks = std::move(options.checks);
    subscription = context.containers.subscribe([this](const ContainerRecord* before, const ContainerRecord* after) {
      if (has_started(before, after)) tell_networks(*after, "connect");
      for (Notice& notice : container_notices(before, after, context.clock.now())) context.notify(std::move(notice));
      if (has_ended(before, after)) tell_networks(*after, "disconnect");
    });
    context.volumes.on_change([this](const Volume& volume, bool made) {
      context.notify(
          volume_notice(volume.name, made ? "create" : "destroy", context.clock.now().ns, {{"driver", volume.driver}}));
    });
    context.live.on_exec_end([this](const ExecState& exec) {
      if (const auto container = context.containers.find(exec.container_id))
        context.notify(*container, "exec_die",
                       {{"execID", exec.id}, {"exitCode", std::to_string(exec.exit_code.value_or(0))}});
    });
  }
  ~State() {
    subscription.reset();
    context.volumes.on_change({});
    context.live.on_exec_end({});
  }
  // Of the node's own networks; on those of the swarm the log has who is there.
  void tell_networks(const ContainerRecord& container, const char* action) const {
    if (!is_standalone(container)) return;
    for (const LocalNetwork& network : context.networks.local_networks())
      if (!network.whole.id().empty() && is_on(*container.task, network.whole.id()))
        context.notify({"network",
                        action,
                        network.id,
                        {{"container", container.id}, {"name", network.name}, {"type", network.driver}},
                        false,
                        context.clock.now().ns});
  }
  State(const State&) = delete;
  State& operator=(const State&) = delete;
  Response answer(Request& request) const {
    try {
      return router.answer(request);
    } catch (const std::exception& error) {  // of a library; the connection must still get its answer
      spdlog::error("api: request failed method={} error={:?}", request.method, std::string_view{error.what()});
      return error_response(500, "internal error");
    }
  }
  ApiContext context;
  std::shared_ptr<void> subscription;  // to the changes of containers
  RemoteCalls remote_calls{context};
  Router router;
};

EngineApi::EngineApi(Options options) : state_{std::make_unique<State>(std::move(options))} {
  Router& router = state_->router;
  router.check_with(check_version);
  router.detour_with([state = state_.get()](const Operation& operation, const Request& request, const Action& action) {
    return state->remote_calls.answer(operation, request, action);
  });
  router.add(api_handlers(), state_->context);
}

EngineApi::~EngineApi() = default;

std::vector<Operation> EngineApi::operations() { return operations_of(api_handlers()); }
Router& EngineApi::router() { return state_->router; }
const ApiContext& EngineApi::context() const { return state_->context; }

Answer EngineApi::answer() const {
  return [state = state_.get()](Request& request) { return state->answer(request); };
}

void EngineApi::tell_reload(std::map<std::string, std::string> settings) const {
  const HostFacts facts = state_->context.node.facts();
  settings.emplace("name", facts.hostname);
  state_->context.notify({"daemon", "reload", facts.id, std::move(settings), false, state_->context.clock.now().ns});
}

HeaderList EngineApi::headers() const {
  return {{"Api-Version", std::string{kApiVersionText}},
          {"Docker-Experimental", "false"},
          {"Ostype", "linux"},
          {"Server", fmt::format("Docker/{} (linux)", SKEIN_VERSION)}};
}

}  // namespace skein
