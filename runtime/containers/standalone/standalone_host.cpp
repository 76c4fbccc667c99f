#include "runtime/containers/standalone/standalone_host.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "actors/plan/container/restart_policy.h"
#include "actors/plan/service/health_watch.h"
#include "runtime/containers/random_hex.h"
#include "runtime/containers/standalone/standalone_sandboxes.h"
#include "runtime/containers/stored_containers.h"
#include "runtime/containers/system_time.h"

namespace skein {
namespace {

ContainerPolicy policy_of(const ContainerRecord& container) {
  const StandaloneSpec& spec = *container.standalone;
  return {spec.name, spec.auto_remove, spec.restart,
          plan::health_check(spec.common.spec().container(), container.image_health)};
}

LifecycleFacts facts_of(const ContainerRecord& container) {
  const WallTime until = container.running ? system_time() : container.finished;
  const Processes idle = container.prepared ? Processes::prepared : Processes::none;
  return {.key = container.task_id,
          .id = container.id,
          .policy = policy_of(container),
          .processes = container.running ? Processes::running : idle,
          .restart = container.restart,
          .has_started = container.started.ns != 0,
          .has_finished = container.finished.ns != 0,
          .ran_before = container.ran_before,
          .paused = container.paused,
          .is_set_aside = !container.set_aside.empty(),
          .exit_code = container.exit_code,
          .ran_ns = container.started.ns == 0 ? 0 : std::max<std::int64_t>(0, until.ns - container.started.ns)};
}

bool leads_to(const ContainerLink& link, const std::string& name) {
  return link.container == name || link.container == "/" + name;
}

}  // namespace

StandaloneHost::StandaloneHost(CrunExecutor& executor, NodeActors& actors, NodeNetworks& networks)
    : executor_{executor},
      engine_{actors.engine()},
      networking_{executor, actors, networks},
      driver_{executor, actors, networking_} {
  executor_.on_standalone_end(
      [&engine = engine_](const std::string& key, ContainerEnd end) { engine.ended(key, end); });
  std::vector<ContainerRecord> containers = executor_.directory().list();
  std::erase_if(containers, [](const ContainerRecord& container) { return !is_standalone(container); });
  for (const ContainerRecord& container : containers) {  // before any of them is started
    (void)engine_.claim_name(container.name, container.id);
    networking_.claim_recorded(container);
  }
  for (const ContainerRecord& container : containers)
    if (adopt(container)) (void)take_turn(container);  // it is granted when the restart state has been saved
}

StandaloneHost::~StandaloneHost() { engine_.close(); }

// The container may have ended since it was listed. Reading it in its lane of the executor makes sure that the actor
// gets an end either among the facts or as a later message.
bool StandaloneHost::adopt(const ContainerRecord& container) {
  bool restarts = false;
  (void)wait_for_executor([&](const Executor::Done& done) {
    executor_.after_earlier_calls(TaskId{container.task_id}, [&, done] {
      const auto attempt = container.set_aside.empty()
                               ? executor_.attempts().begin(container_subject(container.id), "policies")
                               : nullptr;
      const ContainerRecord now = *executor_.directory().of_task(container.task_id);
      LifecycleFacts facts = facts_of(now);
      restarts = plan::restarts_with_daemon(facts);
      if (!now.prepared) networking_.release(now);
      engine_.adopt(std::move(facts), driver_);
      done(ContainerInfo{});
    });
  });
  return restarts;
}

// The directory also has the containers of tasks, and those whose removal has released the name but is not finished.
Result<void> StandaloneHost::claim_name(const std::string& name, const std::string& container_id) {
  if (Result<void> claimed = engine_.claim_name(name, container_id); !claimed) return claimed;
  const Result<ContainerRecord> other = executor_.directory().find("/" + name);
  if (!other) return {};
  if (other->id != container_id) engine_.release_name(name, container_id);
  return name_in_use(name, other->id);
}

std::shared_ptr<void> StandaloneHost::turn_of(const std::string& key) {
  return {this, [key](StandaloneHost* host) {
            const Result<ContainerRecord> now = host->executor_.directory().of_task(key);
            host->engine_.end_turn(key, now ? std::optional{policy_of(*now)} : std::nullopt);
          }};
}

Result<std::string> StandaloneHost::create(StandaloneSpec spec) {
  PrepareRequest request;
  const std::string id = request.container_id = random_hex(64);
  if (Result<void> claimed = claim_name(spec.name, id); !claimed) return claimed.refusal();
  engine_.add(spec.common.id(), id, driver_);
  const auto turn = turn_of(spec.common.id());
  Result<void> made = networking_.resolve(spec);
  set_spec(request, std::move(spec));
  if (made) made = wait_for_executor([&](Executor::Done done) { executor_.lay_out(request, std::move(done)); });
  if (made) return id;
  engine_.release(id);
  return made.refusal();
}

std::shared_ptr<void> StandaloneHost::submit(const ContainerRecord& container, const ContainerCommand& command,
                                             CommandCallbacks callbacks) {
  const CommandNumber number = engine_.submit(container.task_id, container.id, command, std::move(callbacks));
  if (!command.is_wait()) return nullptr;
  return {&engine_, [key = container.task_id, number](Engine* engine) { engine->cancel(key, number); }};
}

Result<ContainerTurn> StandaloneHost::take_turn(const ContainerRecord& container) {
  if (const auto given = run(container, {ContainerCommand::Kind::turn}); !given) return given.refusal();
  std::shared_ptr<void> turn = turn_of(container.task_id);
  Result<ContainerRecord> now = executor_.directory().of_task(container.task_id);
  if (!now) return now.refusal();
  return ContainerTurn{*std::move(now), std::move(turn)};
}

Result<void> StandaloneHost::update(const ContainerTurn&, StandaloneSpec spec) {
  return wait_for_executor([&](Executor::Done done) { executor_.change(std::move(spec), std::move(done)); });
}

Result<void> StandaloneHost::set_networks(const ContainerTurn& container, StandaloneSpec spec) {
  const AssignedTask& before = *container.task;
  if (!has_sandbox(*container.standalone))
    return Refusal{Errc::forbidden, "container " + container.name + " is on network " +
                                        before.networks(0).network_id() +
                                        ", which cannot be combined with other networks"};
  if (is_on(spec.common, kNoNetwork) && spec.common.networks_size() > 1)
    return Refusal{
        Errc::forbidden,
        "container cannot be connected to multiple networks with one of the networks in private (none) mode"};
  // Release 0.1 stored no mode, and a container without mode and networks gets the default bridge.
  if (is_on(before, kNoNetwork)) spec.options.emplace("NetworkMode", kNoNetwork);
  if (Result<void> resolved = networking_.resolve(spec); !resolved) return resolved;
  if (Result<void> kept = keep_interface_names(container, spec); !kept) return kept;
  if (attached_container(spec).networks().empty()) networking_.leave(*container.standalone);
  return rewire(container, std::move(spec));
}

Result<void> StandaloneHost::rewire(const ContainerTurn& container, StandaloneSpec spec) {
  for (TaskNetwork& network : *spec.common.mutable_networks())
    if (is_network_of_swarm(network.network_id())) network.clear_addresses();  // so that the leader is asked
  auto& ports = *spec.common.mutable_endpoint()->mutable_ports();
  const auto& typed_ports = spec.common.endpoint().spec().ports();
  if (ports.empty()) ports = typed_ports;  // no earlier network could publish them
  if (ports.size() == typed_ports.size())  // a network may have given them its default address
    for (int i = 0; i < ports.size(); ++i) ports[i].set_host_ip(typed_ports[i].host_ip());
  const Result<PrepareRequest> request = container.prepared && has_sandbox(spec)
                                             ? networking_.attach(std::move(spec), container.id)
                                             : networking_.join(std::move(spec));
  Result<void> done = request
                          ? wait_for_executor([&](Executor::Done made) { executor_.rewire(*request, std::move(made)); })
                          : request.refusal();
  const Result<ContainerRecord> now = executor_.directory().of_task(container.task_id);
  if (now && !done) networking_.attach_recorded(*now);
  if (now) networking_.claim_recorded(*now);
  return done;
}

Result<void> StandaloneHost::rename(const ContainerRecord& container, const std::string& name) {
  Result<ContainerTurn> turn = take_turn(container);
  if (!turn) return turn.refusal();
  const std::string before = turn->name;
  if (Result<void> claimed = claim_name(name, container.id); !claimed) return claimed;
  StandaloneSpec spec = *turn->standalone;
  spec.name = name;
  Result<void> renamed = rewire(*turn, std::move(spec));
  const Result<ContainerRecord> now = executor_.directory().of_task(container.task_id);
  const bool has_new_name = now && now->name == name;  // also if the record could not be saved
  engine_.release_name(has_new_name ? before : name, container.id);
  turn->turn.reset();  // whoever holds two turns can deadlock
  if (has_new_name) move_links(before, name);
  return renamed;
}

// Links on the default bridge keep their aliases, and lead to the new name.
void StandaloneHost::move_links(const std::string& from, const std::string& to) {
  const auto is_moved = [&](const ContainerLink& link) { return leads_to(link, from); };
  for (const ContainerRecord& other : executor_.directory().list()) {
    if (!is_on_bridge(other) || std::ranges::none_of(other.standalone->links, is_moved)) continue;
    const Result<ContainerTurn> turn = take_turn(other);
    if (!turn) continue;
    StandaloneSpec spec = *turn->standalone;
    for (ContainerLink& link : spec.links)
      if (is_moved(link)) link = ContainerLink::parse(to + ":" + link.alias);
    if (const Result<void> changed = update(*turn, std::move(spec)); !changed)
      spdlog::warn("containers: link not updated container={} error={:?}", other.id, changed.refusal().text);
  }
}

}  // namespace skein
