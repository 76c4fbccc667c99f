#include "runtime/containers/standalone/standalone_host.h"

#include <signal.h>
#include <spdlog/spdlog.h>

#include <chrono>
#include <future>

#include "runtime/containers/restart_rule.h"
#include "runtime/containers/standalone/shared_namespaces.h"
#include "runtime/containers/standalone/standalone_exits.h"
#include "runtime/containers/standalone/standing_sandboxes.h"
#include "runtime/containers/standalone_links.h"
#include "runtime/containers/stored_containers.h"
#include "runtime/swarm/swarm_node.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kEndTime{10};

// Runs a call of the executor and waits for what it says.
template <class Call>
Result<ContainerInfo> done_by(const Call& call) {
  const auto promise = std::make_shared<std::promise<Result<ContainerInfo>>>();
  call([promise](Result<ContainerInfo> info) { promise->set_value(std::move(info)); });
  return promise->get_future().get();
}

Refusal networking_failed(const Refusal& why) {
  return {why.code, "failed to set up container networking: " + why.text};
}

}  // namespace

StandaloneHost::StandaloneHost(CrunExecutor& executor, SwarmNode& node, NodeNetworks& networks)
    : executor_{executor},
      node_{node},
      networking_{executor, node, networks},
      endings_{std::make_shared<StandaloneExits>(
          executor,
          StandaloneExits::Steps{[&node](const TaskId& container) { node.detach(container); },
                                 [this](const ContainerRecord& container) { remove_ended(container); },
                                 [this](const ContainerRecord& container) { restarts_.begin_again(container); }})},
      health_{executor},
      restarts_{executor,
                {[this](const TaskId& container) { return lock_and_hold(container); },
                 [this](const ContainerRecord& container) { return begin(container); }}} {
  for (const ContainerRecord& container : executor_.directory().list()) {
    if (!is_standalone(container)) continue;
    if (container.prepared) endings_->follow(TaskId{container.task_id});
    if (!container.set_aside.empty()) continue;
    const auto attempt = executor_.attempts().begin(container_subject(container.id), "policies");
    const bool awaits_start = container.prepared && has_unfinished_restart(container);
    if (awaits_start || (!container.prepared && restarts_with_daemon(container)))
      executor_.restart_is(TaskId{container.task_id}, {container.restart.count, false, true});
    if (awaits_start) restarts_.begin_again(container);
    (void)hold(container);  // one that has ended is looked at now
    if (container.started.ns != 0) health_.watch(container);
  }
}

StandaloneHost::~StandaloneHost() {
  restarts_.close();
  endings_->close();
}

std::shared_ptr<void> StandaloneHost::hold(const ContainerRecord& container) {
  return endings_->hold(TaskId{container.task_id});
}

// If the container exits while it is locked, the exit is handled after the lock is released.
std::shared_ptr<void> StandaloneHost::lock_and_hold(const TaskId& container) {
  struct Both {
    std::shared_ptr<void> held, locked;
  };
  return std::make_shared<Both>(Both{endings_->hold(container), locks_.lock(container)});
}

Result<LockedContainer> StandaloneHost::lock(const ContainerRecord& container) {
  std::shared_ptr<void> locked = lock_and_hold(TaskId{container.task_id});
  Result<ContainerRecord> now = executor_.directory().of_task(container.task_id);
  if (!now) return Refusal{Errc::not_found, "No such container: " + container.id};
  return LockedContainer{*std::move(now), std::move(locked)};
}

Result<void> StandaloneHost::may_have_name(const std::string& name) const {
  for (const ContainerRecord& container : executor_.directory().list())
    if (container.name == name)
      return Refusal{Errc::conflict, "Conflict. The container name \"/" + name +
                                         "\" is already in use by container \"" + container.id +
                                         "\". You have to remove (or rename) that container to be able to reuse that "
                                         "name."};
  return {};
}

Result<std::string> StandaloneHost::create(AssignedTask wanted) {
  const std::lock_guard creating{creating_};
  if (Result<void> free = may_have_name(wanted.service_name()); !free) return free.refusal();
  if (Result<void> resolved = networking_.resolve(wanted); !resolved) return resolved.refusal();
  PrepareRequest request;
  request.task = std::make_shared<const AssignedTask>(std::move(wanted));
  const Result<ContainerInfo> made =
      done_by([&](Executor::Done done) { executor_.lay_out(std::move(request), std::move(done)); });
  if (!made) return made.refusal();
  return made->container_id;
}

Result<void> StandaloneHost::make_ready(const ContainerRecord& container) {
  const auto now = lock(container);
  if (!now) return now.refusal();
  if (now->prepared) return {};
  Result<void> ready = give_processes(*now->task, now->id);
  if (!ready) executor_.fail_start(TaskId{container.task_id}, ready.refusal().text);
  return ready;
}

// One at a time: outside a swarm only what is prepared keeps its sandbox while another one is made. What it is to
// publish stands in the endpoint's spec, what it has got beside it: a port that nobody has chosen is chosen anew each
// time.
Result<void> StandaloneHost::give_processes(AssignedTask task, const std::string& container_id) {
  const TaskId id{task.id()};
  const std::lock_guard changing{creating_};
  if (const auto& wanted = task.endpoint().spec().ports(); !wanted.empty())
    *task.mutable_endpoint()->mutable_ports() = wanted;
  // A network of the swarm may mean a long wait for the leader, during which an end of the daemon says nothing.
  auto attempt = attached_container(task).networks().empty()
                     ? executor_.attempts().begin(container_subject(container_id), "networks")
                     : nullptr;
  Result<PrepareRequest> request = networking_.attach(std::move(task));
  if (!request) return networking_failed(request.refusal());
  if (Result<void> linked = networking_.link(*request); !linked) return networking_failed(linked.refusal());
  if (Result<void> shared = share_namespaces(executor_.directory(), *request); !shared) return shared;
  attempt.reset();
  endings_->follow(id);
  const Result<ContainerInfo> made =
      done_by([&](Executor::Done done) { executor_.renew(std::move(*request), std::move(done)); });
  if (!made) return made.refusal();
  return {};
}

Result<void> StandaloneHost::start(const ContainerRecord& container) {
  const auto now = lock(container);
  if (!now) return now.refusal();
  if (now->running) return {};
  restarts_.forget(TaskId{container.task_id});
  executor_.restart_is(TaskId{container.task_id}, {});
  return begin(*now);
}

Result<void> StandaloneHost::begin(const ContainerRecord& container) {
  Result<void> outcome = make_ready(container);
  if (outcome) {
    const TaskId id{container.task_id};
    const Result<ContainerInfo> started = done_by([&](Executor::Done done) { executor_.start(id, std::move(done)); });
    if (started) {
      if (const auto now = executor_.directory().of_task(container.task_id)) health_.watch(*now);
      return {};
    }
    outcome = started.refusal();
  }
  if (container.task->desired() == TASK_REMOVE) (void)remove(container, AnonymousVolumes::removed);
  return outcome;
}

bool StandaloneHost::stopping(const ContainerRecord& container) {
  const auto now = lock(container);
  return !now || stop_restarts(*now);
}

bool StandaloneHost::stop_restarts(const ContainerRecord& container) {
  const TaskId id{container.task_id};
  const bool waited = restarts_.forget(id);
  executor_.restart_is(id, {container.restart.count, true, false});
  return (waited || container.restart.waiting) && !container.running;
}

Result<void> StandaloneHost::change(const ContainerRecord& container, AssignedTask task) {
  const auto locked = lock_and_hold(TaskId{container.task_id});
  const std::lock_guard changing{creating_};
  const Result<ContainerInfo> changed =
      done_by([&](Executor::Done done) { executor_.change(std::move(task), std::move(done)); });
  if (!changed) return changed.refusal();
  const auto now = executor_.directory().of_task(container.task_id);
  if (!now || !now->restart.waiting || restarts_after_end(*now)) return {};
  restarts_.forget(TaskId{container.task_id});
  executor_.restart_is(TaskId{container.task_id}, {now->restart.count, false, false});
  return {};
}

Result<void> StandaloneHost::set_networks(const ContainerRecord& container, std::vector<TaskNetwork> networks) {
  const auto locked = lock_and_hold(TaskId{container.task_id});
  const std::lock_guard changing{creating_};
  AssignedTask task = *container.task;
  if (is_on(task, kHostNetwork) || is_on(task, kNoNetwork) || !network_owner(task).empty())
    return Refusal{Errc::forbidden, "container " + container.name + " is on network " + task.networks(0).network_id() +
                                        ", which cannot be combined with other networks"};
  task.mutable_networks()->Assign(networks.begin(), networks.end());
  if (Result<void> resolved = networking_.resolve(task); !resolved) return resolved;
  if (attached_container(task).networks().empty()) networking_.leave(*container.task);
  return rewire(container, std::move(task));
}

Result<void> StandaloneHost::rename(const ContainerRecord& container, const std::string& name) {
  const auto locked = lock_and_hold(TaskId{container.task_id});
  const std::lock_guard changing{creating_};
  if (Result<void> free = may_have_name(name); !free) return free;
  AssignedTask task = *container.task;
  task.set_service_name(name);
  if (Result<void> renamed = rewire(container, std::move(task)); !renamed) return renamed;
  for (const ContainerRecord& other : executor_.directory().list()) {
    if (!is_standalone(other) || !is_on_bridge(*other.task)) continue;
    AssignedTask linking = *other.task;
    if (!move_links(linking, container.name, name)) continue;
    const auto changed = done_by([&](Executor::Done done) { executor_.change(std::move(linking), std::move(done)); });
    if (!changed)
      spdlog::warn("containers: link not updated container={} error={:?}", other.id, changed.refusal().text);
  }
  return {};
}

Result<void> StandaloneHost::rewire(const ContainerRecord& container, AssignedTask task) {
  for (TaskNetwork& network : *task.mutable_networks())
    if (is_network_of_swarm(network.network_id())) network.clear_addresses();  // so that the leader hears of all
  Result<PrepareRequest> request =
      container.prepared ? networking_.attach(std::move(task)) : networking_.join(std::move(task));
  if (!request) return request.refusal();
  const Result<ContainerInfo> moved =
      done_by([&](Executor::Done done) { executor_.rewire(std::move(*request), std::move(done)); });
  if (!moved) return moved.refusal();
  return {};
}

Result<void> StandaloneHost::remove(const ContainerRecord& container) {
  const auto now = lock(container);
  return now ? remove(*now, AnonymousVolumes::kept) : now.refusal();
}

Result<void> StandaloneHost::remove_with_volumes(const ContainerRecord& container) {
  const auto now = lock(container);
  return now ? remove(*now, AnonymousVolumes::removed) : now.refusal();
}

// For --rm. Takes the lock without hold(): releasing a hold calls this again, so a failing removal would loop.
void StandaloneHost::remove_ended(const ContainerRecord& container) {
  const auto locked = locks_.lock(TaskId{container.task_id});
  const Result<ContainerRecord> now = executor_.directory().of_task(container.task_id);
  if (!now || now->prepared) return;  // removed, or started again
  if (const Result<void> removed = remove(*now, AnonymousVolumes::removed); !removed)
    spdlog::warn("containers: cannot remove container container={:?} error={:?}", now->name, removed.refusal().text);
}

// Whoever sees that it has gone may use its addresses and remove its networks: they are left first.
Result<void> StandaloneHost::remove(const ContainerRecord& container, AnonymousVolumes volumes) {
  const TaskId id{container.task_id};
  (void)stop_restarts(container);
  if (container.running) {
    const std::future<int> ended = next_exit(container);
    if (executor_.live().signal(container.id, SIGKILL)) ended.wait_for(kEndTime);
  }
  networking_.leave(*container.task);
  const Result<ContainerInfo> removed =
      done_by([&](Executor::Done done) { executor_.remove(id, volumes, std::move(done)); });
  if (!removed) return removed.refusal();
  node_.detach(id);
  return {};
}

std::future<int> StandaloneHost::next_exit(const ContainerRecord& container) {
  const auto promise = std::make_shared<std::promise<int>>();
  executor_.on_next_exit(TaskId{container.task_id}, [promise](const Result<ContainerInfo>& ended) {
    promise->set_value(ended ? ended->exit_code.value_or(0) : 0);
  });
  return promise->get_future();
}

}  // namespace skein
