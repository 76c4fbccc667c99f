// A swarm whose service has a volume. It notes on which machines containers have run.
#pragma once
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "events/domain/settings.h"
#include "events/domain/volume_homes.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {

using std::chrono_literals::operator""s;
using std::chrono_literals::operator""ms;
using MachineIds = std::set<std::string>;

inline void set_label(ServiceSpec& spec, const std::string& key, const std::string& value) {
  Label& label = *spec.add_labels();
  label.set_key(key);
  label.set_value(value);
}

// Managers that run nothing, three workers, and a service "db".
class VolumeSwarm {
 public:
  explicit VolumeSwarm(std::uint64_t seed = 1, std::size_t managers = 1) : swarm{{.seed = seed}} {
    swarm.found(managers);
    for (int i = 0; i < 3; ++i) swarm.join(swarm.add(), WORKER);
    pass(2s);
    Command command = create_service("db");
    spec = command.create_service().spec();
    spec.mutable_replicated()->set_replicas(1);
    spec.mutable_task()->mutable_placement()->add_constraints("node.role==worker");
    spec.mutable_task()->mutable_restart()->set_delay_ns(100'000'000);
    mount().set_type(Mount::VOLUME);
    mount().set_source("data");
    mount().set_target("/data");
  }

  Mount& mount() {
    auto& mounts = *spec.mutable_task()->mutable_container()->mutable_mounts();
    return mounts.empty() ? *mounts.Add() : mounts[0];
  }
  Outcome give(const Command& command) {
    swarm.pass_until("a manager leads", [this] { return swarm.leader() != nullptr; });
    return swarm.done(*swarm.leader(), command);
  }
  void read(const std::function<void(const View&)>& reader) {
    swarm.pass_until("a manager leads", [this] { return swarm.leader() != nullptr; });
    ASSERT_TRUE(swarm.read(*swarm.leader(), reader));
  }
  // Creates or updates the service of `spec`.
  void deploy() {
    const Outcome outcome = try_to_deploy();
    EXPECT_EQ(outcome.code(), 0U) << outcome.text();
  }
  Outcome try_to_deploy() {
    ServicePtr now;
    read([&](const View& view) { now = view.service_named(spec.name()); });
    Command command;
    if (now) command.mutable_update_service()->set_service_id(now->id());
    if (now) command.mutable_update_service()->set_expected_revision(now->revision());
    *(now ? command.mutable_update_service()->mutable_spec() : command.mutable_create_service()->mutable_spec()) = spec;
    return give(command);
  }
  void update() {
    spec.mutable_task()->set_force_update(spec.task().force_update() + 1);
    deploy();
  }
  void remove() {
    Command command;
    read([&](const View& view) { command.mutable_remove_service()->set_service_id(view.service_named("db")->id()); });
    EXPECT_EQ(give(command).code(), 0U);
  }
  void set_availability(const std::string& node, NodeSpec::Availability availability) {
    read([](const View&) {});  // waits for a leader
    swarm.update(node, [&](NodeSpec& wanted) { wanted.set_availability(availability); });
  }
  void set_waiting(const std::string& value) {
    Command command;
    command.mutable_change_setting()->set_name(std::string{settings::kVolumesWait});
    command.mutable_change_setting()->set_value(value);
    EXPECT_EQ(give(command).code(), 0U);
  }
  Outcome release(const std::string& node = {}, const std::string& service = {}) {
    Command command;
    command.mutable_release_volume()->set_volume("data");
    command.mutable_release_volume()->set_node_id(node);
    command.mutable_release_volume()->set_service(service);
    return give(command);
  }

  // Containers take a moment for everything, so that two of them can meet.
  void pass(milliseconds time) {
    for (milliseconds passed{0}; passed < time; passed += 50ms) {
      swarm.pass(50ms);
      for (const auto& host : swarm.hosts()) {
        host->executor.waits = true;
        if (host->up() && passed.count() % 200 == 0) host->executor.answer_all();
      }
      look();
    }
  }
  std::multimap<std::uint64_t, std::string> running(const std::string& service = "db") {
    std::multimap<std::uint64_t, std::string> machines;
    for (const auto& host : swarm.hosts())
      for (const auto& [id, container] : host->executor.containers)
        if (container.running && container.task->service_name() == service)
          machines.emplace(container.task->slot(), host->id());
    return machines;
  }
  std::string only_machine() {
    const auto now = running();
    return now.size() == 1 ? now.begin()->second : std::to_string(now.size()) + " tasks run";
  }
  std::string start() {
    deploy();
    pass(2s);
    return only_machine();
  }
  std::string why_waiting() {
    std::string why;
    read([&](const View& view) {
      for (const TaskPtr& task : view.tasks_on_node({}))
        if (task->status().state() == TASK_PENDING) why = task->status().error();
    });
    return why;
  }
  VolumeHome home() {
    VolumeHome found;
    read([&](const View& view) {
      if (const VolumeHome* logged = volume_homes::find(*view.storage(), {"data", "db"})) found = *logged;
    });
    return found;
  }
  TestHost& host(const std::string& id) {
    return **std::ranges::find_if(swarm.hosts(), [&](const auto& one) { return one->id() == id; });
  }
  // Makes `machine` the worst choice of the scheduler.
  void crowd(const std::string& machine) {
    Command command = create_service("filler");
    ServiceSpec& filler = *command.mutable_create_service()->mutable_spec();
    filler.mutable_replicated()->set_replicas(3);
    filler.mutable_task()->mutable_placement()->add_constraints("node.id==" + machine);
    EXPECT_EQ(give(command).code(), 0U);
  }

  TestSwarm swarm;
  ServiceSpec spec;
  std::map<std::uint64_t, MachineIds> ran_on;  // by slot
  std::set<std::string> tasks_started;
  bool ran_twice = false;  // two containers of one slot at a time

 private:
  void look() {
    const auto now = running();
    for (const auto& [slot, machine] : now) {
      ran_on[slot].insert(machine);
      ran_twice = ran_twice || now.count(slot) > 1;
    }
    for (const auto& one : swarm.hosts())
      for (const auto& [id, container] : one->executor.containers)
        if (container.running && container.task->service_name() == "db") tasks_started.insert(id);
  }
};

}  // namespace skein::test
