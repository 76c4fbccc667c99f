#include "runtime/containers/standalone/standalone_driver.h"

#include <algorithm>

#include "actors/plan/service/health_watch.h"
#include "runtime/attempts/caught.h"
#include "runtime/containers/standalone/shared_namespaces.h"
#include "runtime/containers/standalone/standalone_sandboxes.h"
#include "runtime/containers/stored_containers.h"

namespace skein {
namespace {

constexpr std::size_t kBlockingStepsMax = 256;  // they wait for others; the executor limits the real work

Refusal networking_failed(const Refusal& why) {
  return {why.code, "failed to set up container networking: " + why.text};
}

}  // namespace

StandaloneDriver::StandaloneDriver(CrunExecutor& executor, NodeActors& actors, const StandaloneNetworking& networking)
    : executor_{executor},
      actors_{actors},
      networking_{networking},
      pool_{kBlockingStepsMax, WorkPool::Stalls::replaced} {}

void StandaloneDriver::run(const std::string& key, const ContainerStep& step, Done done) {
  using Kind = ContainerStep::Kind;
  const Result<ContainerRecord> found = executor_.directory().of_task(key);
  if (!found) return done({found.refusal()});
  const ContainerRecord& container = *found;
  const auto blocking = [&](const auto& work) { pool_.post([work, done] { done({caught(work)}); }); };
  switch (step.kind) {
    case Kind::prepare:
      return pool_.post([this, container, done] { prepare(container, done); });
    case Kind::start:
      return start(TaskId{key}, std::move(done));
    case Kind::signal:
      return blocking([this, container, step] { return signal(container, step.signal); });
    case Kind::pause:
    case Kind::unpause:
      return blocking([this, id = container.id, step] { return executor_.live().pause(id, step.kind == Kind::pause); });
    case Kind::save_restart:
      return executor_.set_restart(TaskId{key}, step.restart, [done] { done({}); });
    case Kind::finish:
      return finish(container, step.keeps_network, done);
    case Kind::remove:
      return blocking([this, container, step] { return remove(container, step.with_volumes); });
  }
}

// A port that the user has not chosen is chosen again at each start.
Result<PrepareRequest> StandaloneDriver::connect(const ContainerRecord& container) {
  StandaloneSpec spec = *container.standalone;
  spec.interface_names.clear();
  if (const auto& wanted = spec.common.endpoint().spec().ports(); !wanted.empty())
    *spec.common.mutable_endpoint()->mutable_ports() = wanted;
  // An end of the daemon during a long wait for the leader says nothing about the container.
  const auto attempt = attached_container(spec).networks().empty()
                           ? executor_.attempts().begin(container_subject(container.id), "networks")
                           : nullptr;
  Result<PrepareRequest> request = networking_.attach(std::move(spec), container.id);
  if (!request) return networking_failed(request.refusal());
  if (Result<void> linked = networking_.link(*request); !linked) return networking_failed(linked.refusal());
  if (Result<void> shared = share_namespaces(executor_.directory(), *request); !shared) return shared.refusal();
  return request;
}

void StandaloneDriver::prepare(const ContainerRecord& container, const Done& done) {
  const auto fail = [&executor = executor_, key = TaskId{container.task_id}, done](const Refusal& why) {
    executor.fail_start(key, why.text, [done, why] { done({why, kStartFailedExitCode}); });
  };
  Result<PrepareRequest> request = caught([&] { return connect(container); });
  if (!request) return fail(request.refusal());
  executor_.renew(*std::move(request),
                  [fail, done](const Result<ContainerInfo>& made) { made ? done({}) : fail(made.refusal()); });
}

void StandaloneDriver::start(const TaskId& key, Done done) {
  executor_.start(key, [&containers = executor_.directory(), key, done = std::move(done)](const auto& started) {
    if (started) return done({});
    const Result<ContainerRecord> container = containers.of_task(key.str());
    done({started.refusal(), container ? container->exit_code : kStartFailedExitCode});
  });
}

Result<void> StandaloneDriver::signal(const ContainerRecord& container, int signal_number) {
  if (signal_number != 0) return executor_.live().signal(container.id, signal_number);
  return executor_.live().stop(container.id, {0, -1});  // the lifecycle counts the grace period
}

// After `docker stop`, a process of the node may take the container's ports.
void StandaloneDriver::finish(const ContainerRecord& container, bool keeps_network, const Done& done) {
  const auto report = [this, key = TaskId{container.task_id}, done] {
    executor_.after_earlier_calls(key, [done] { done({}); });
  };
  if (!keeps_network) networking_.release(container);
  if (keeps_network || container.standalone->common.endpoint().ports().empty()) return report();
  pool_.post([this, report] {
    (void)actors_.wait_for_networks();  // the mesh logs what fails, and tries again
    report();
  });
}

// Whoever sees that the container is gone may use its addresses and remove its networks, so it leaves them first.
Result<void> StandaloneDriver::remove(const ContainerRecord& container, bool with_volumes) {
  networking_.leave(*container.standalone);
  networking_.release(container);
  const auto volumes = with_volumes ? AnonymousVolumes::removed : AnonymousVolumes::kept;
  Result<void> removed = wait_for_executor(
      [&](Executor::Done done) { executor_.remove(TaskId{container.task_id}, volumes, std::move(done)); });
  (void)actors_.wait_for_networks();  // the mesh logs what fails, and tries again
  return removed;
}

void StandaloneDriver::check_health(const std::string& key, const HealthConfig& check,
                                    std::function<void(Result<int>)> done) {
  const std::int64_t timeout_ms = std::max<std::int64_t>(1, check.timeout_ns() / 1'000'000);
  executor_.exec_health(TaskId{key}, plan::health_command(check), timeout_ms, std::move(done));
}

void StandaloneDriver::show_health(const std::string& key, Health health, std::uint64_t failing) {
  executor_.set_health(TaskId{key}, health, failing);
}

}  // namespace skein
