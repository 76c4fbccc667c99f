// What `skein status` says, against what the simulated machines really run.
#include <algorithm>

#include "events/domain/service.h"
#include "tests/sim/managers/deployments.h"
#include "tests/sim/managers/whole_swarm.h"

namespace skein::sim {

using test::TestHost;

namespace {

constexpr std::uint64_t kOutageLasts_ms = 45'000;

// One that has exited with 0, and need not restart, may be meant to run once.
bool is_meant_to_run(const View& view, const Service& service) {
  const ServiceSpec& spec = service.spec();
  const auto has_completed = [](const TaskPtr& task) { return task->status().state() == TASK_COMPLETE; };
  return !service::is_job(spec) && (spec.has_global() || spec.replicated().replicas() > 0) &&
         (spec.task().restart().condition() == RestartPolicy::ANY ||
          std::ranges::none_of(view.tasks_of_service(service.id()), has_completed));
}

Command pinned_service(const std::string& name, const std::string& constraint) {
  Command create = test::create_service(name);
  ServiceSpec& spec = *create.mutable_create_service()->mutable_spec();
  spec.mutable_replicated()->set_replicas(1);
  spec.mutable_task()->mutable_placement()->add_constraints(constraint);
  return create;
}

}  // namespace

std::vector<Problem> WholeSwarm::present_problems() {
  Command command;
  command.mutable_read_problems();
  for (int attempt = 0; attempt < 100 && !broken_; ++attempt) {
    TestHost* const leader = swarm_.leader();
    const test::Told told = leader != nullptr ? swarm_.submit(*leader, command) : nullptr;
    for (int wait = 0; wait < 10 && (!told || !told->has_value()); ++wait) pass(20);
    if (told && told->has_value() && (*told)->code() == 0)
      return {(*told)->problems().problems().begin(), (*told)->problems().problems().end()};
  }
  break_down("no leader says what the problems are");
  return {};
}

void WholeSwarm::check_no_problem() {
  for (const Problem& problem : present_problems()) break_down("a healthy swarm has " + problem.ShortDebugString());
}

// The names of the services of which a container runs, on a machine that is on.
std::set<std::string> WholeSwarm::serving() {
  std::set<std::string> names;
  for (const auto& host : swarm_.hosts())
    for (const auto& [task, container] : host->executor.containers)
      if (host->up() && container.running && container.task) names.insert(container.task->service_name());
  return names;
}

// `meanwhile` keeps a fault going.
void WholeSwarm::check_outages(const std::function<void()>& meanwhile) {
  std::set<std::string> served;
  for (const std::uint64_t end = now_ms_ + kOutageLasts_ms; now_ms_ < end && !broken_; pass(500)) {
    meanwhile();
    served.merge(serving());
  }
  const std::vector<Problem> problems = present_problems();
  served.merge(serving());
  if (broken_) return;
  swarm_.leader()->read([&](const View& view) {
    for (const ServicePtr& service : view.services()) {
      const auto is_its = [&](const Problem& problem) {
        return problem.object_id() == service->id() && problem.severity() == Problem::CRITICAL;
      };
      if (served.contains(service->spec().name()) || !is_meant_to_run(view, *service)) continue;
      faults_.struck("outage named");
      if (std::ranges::none_of(problems, is_its))
        break_down(service->spec().name() + " is unavailable, and has no critical problem");
    }
  });
}

// On top of the services that have given up: one crashes, one fits nowhere, and one loses its only machine.
void WholeSwarm::suffer_outages() {
  TestHost& leader = *swarm_.leader();
  TestHost& last = *swarm_.hosts().back();
  const bool may_go = &last != &leader && (!last.manages() || swarm_.voters().size() >= 3);
  ask(leader, pinned_service("crashes", "node.id==" + swarm_.host(1).id()), {}, {});
  ask(leader, pinned_service("nowhere", "node.labels.gpu==yes"), {}, {});
  if (may_go) ask(leader, pinned_service("stranded", "node.id==" + last.id()), {}, {});
  pass(2000);
  if (may_go) end(last);
  check_outages([this] {
    for (const auto& host : swarm_.hosts())
      for (const auto& [task, container] : std::map{host->executor.containers})
        if (host->up() && container.running && container.task && container.task->service_name() == "crashes")
          host->executor.exit(task, 1);
  });
}

}  // namespace skein::sim
