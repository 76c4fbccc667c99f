#include "tests/actors/service_witness.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "actors/plan/network/swarm_networks.h"
#include "events/domain/service.h"
#include "events/domain/task_state.h"

namespace skein::test {
namespace {

// Ids of the containers that run, with their hosts.
std::map<std::string, const TestHost*> running_containers(TestSwarm& swarm) {
  std::map<std::string, const TestHost*> running;
  for (const auto& host : swarm.hosts())
    for (const auto& [id, container] : host->executor.containers)
      if (container.running) running[id] = host.get();
  return running;
}

}  // namespace

ServiceWitness::ServiceWitness(TestSwarm& swarm) : swarm_{swarm} {
  for (const auto& host : swarm.hosts())
    host->executor.on_stop = [this, id = host->id()](const std::string& task) { stops(id, task); };
}

std::map<std::uint64_t, std::size_t> ServiceWitness::running(const std::string& service_id) {
  std::map<std::uint64_t, std::size_t> slots;
  for (const auto& host : swarm_.hosts())
    for (const auto& [id, container] : host->executor.containers)
      if (container.running && container.task->service_id() == service_id) ++slots[container.task->slot()];
  return slots;
}

void ServiceWitness::look() {
  for (const auto& [service, at_least] : promised_) {
    const auto slots = running(service);
    EXPECT_GE(slots.size(), at_least) << "of service " << service;
    for (const auto& [slot, count] : slots) EXPECT_EQ(count, 1U) << "run in slot " << slot << " of service " << service;
  }
}

// A daemon that is dead cannot follow, and nobody waits for it for long.
void ServiceWitness::stops(const std::string& host, const std::string& task) {
  for (const auto& other : swarm_.hosts()) {
    if (!other->up() || other->plane.applied.empty() || !other->plane.applied.back().state) continue;
    const MeshTaskPtr known = other->plane.applied.back().state->tasks().find(task);
    EXPECT_FALSE(known && known->serving())
        << host << " stops " << task << ", to which " << other->id() << " still sends";
  }
}

bool ServiceWitness::settled() {
  TestHost* leader = swarm_.leader();
  if (leader == nullptr) return false;
  std::map<std::string, const TestHost*> left = running_containers(swarm_);
  bool as_wanted = true;
  leader->read([&](const View& view) {
    for (const ServicePtr& service : view.services()) {
      std::set<std::uint64_t> slots;
      for (const TaskPtr& task : view.tasks_of_service(service->id())) {
        if (!is_runnable_desired(task->desired())) continue;
        const auto container = left.find(task->id());
        as_wanted &= task->status().state() == TASK_RUNNING && container != left.end() &&
                     container->second->id() == task->node_id() && slots.insert(task->slot()).second &&
                     view.node(task->node_id())->spec().availability() != NodeSpec::DRAIN;
        left.erase(task->id());
      }
      as_wanted &= slots.size() == service->spec().replicated().replicas();
    }
  });
  return as_wanted && left.empty();
}

}  // namespace skein::test
