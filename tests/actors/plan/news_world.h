// A small cluster for the tests of NetworkUpdates, and what its nodes are told.
#pragma once
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/plan/network/encoded_changes.h"
#include "actors/plan/network/network_updates.h"
#include "events/domain/stamp.h"
#include "tests/support/network_fold.h"

namespace skein::plan {

// The part of the log that counts here, and what becomes of it in a NetworkUpdates.
struct NewsWorld {
  std::map<std::string, Node> nodes;
  std::map<std::string, NetworkPtr> networks;
  std::map<std::string, Service> services;
  std::map<std::string, Task> tasks;

  void node(const std::string& id, bool down = false) {
    Node& node = nodes[id];
    node.set_id(id);
    node.mutable_status()->set_addr("192.0.2." + id);
    node.mutable_status()->set_state(down ? NodeStatus::DOWN : NodeStatus::READY);
  }
  void network(const std::string& id) {
    auto network = std::make_shared<Network>();
    network->set_id(id);
    network->mutable_spec()->set_name(id);
    network->mutable_spec()->set_driver("overlay");
    network->mutable_spec()->set_ingress(id == "ingress");
    networks[id] = std::move(network);
  }
  void service(const std::string& id, const std::vector<std::string>& on, bool publishes = false) {
    Service& service = services[id];
    service.set_id(id);
    *service.mutable_previous_spec() = service.spec();
    service.mutable_spec()->Clear();
    service.mutable_spec()->set_name("name-" + id);
    for (const std::string& network : on) service.mutable_spec()->mutable_task()->add_networks()->set_target(network);
    if (publishes) service.mutable_spec()->mutable_endpoint()->add_ports()->set_published_port(80);
    *service.mutable_endpoint()->mutable_ports() = service.spec().endpoint().ports();
  }
  void task(const std::string& id, const std::string& of, const std::string& on_node, TaskState state) {
    Task& task = tasks[id];
    task.set_id(id);
    task.set_service_id(of);
    task.set_slot(1);
    task.set_desired(TASK_RUNNING);
    task.mutable_status()->set_state(state);
    if (!task.node_id().empty()) return;
    task.set_node_id(on_node);
    const Service& service = services.at(of);
    if (!service.spec().endpoint().ports().empty()) attach(task, "ingress");
    for (const auto& attached : service.spec().task().networks()) attach(task, attached.target());
  }
  static void attach(Task& task, const std::string& network) {
    TaskNetwork& attached = *task.add_networks();
    attached.set_network_id(network);
    attached.add_addresses("10.0.0.9/24");
  }
  SpecVersion spec_of(const Task& task) const {
    SpecVersion spec;
    const auto service = services.find(task.service_id());
    if (service != services.end()) *spec.mutable_spec() = service->second.spec();
    spec.mutable_spec()->set_name("name-" + task.service_id());
    return spec;
  }

  // What a new leader would make of it.
  void notify(NetworkUpdates& news) const {
    for (const auto& [id, network] : networks) news.set_network(network);
    for (const auto& [id, node] : nodes) news.set_node(node);
    for (const auto& [id, service] : services) news.set_service(service);
    for (const auto& [id, task] : tasks) news.set_task(task, spec_of(task));
  }
};

// As another node parses them. The leader's own agent must get the same.
inline std::vector<NetworkChanges> parts_of(const NetworkTelling& telling) {
  std::vector<NetworkChanges> parts;
  for (const auto& outgoing : network_messages(telling.parts, telling.complete, 0)) {
    wire::ToAgent parsed;
    EXPECT_TRUE(parsed.ParseFromString(outgoing.message->SerializeAsString() + chain_bytes(*outgoing.further_fields)));
    EXPECT_TRUE(same(parsed, *outgoing.whole()));
    parts.push_back(parsed.networks());
  }
  return parts;
}

inline NetworkChanges changes_of(const NetworkTelling& telling) {
  EXPECT_EQ(telling.parts.size(), 1U);
  return parts_of(telling).at(0);
}

// What one node is told next.
inline NetworkChanges told_to(NetworkUpdates& news, const std::string& node) {
  for (const NetworkTelling& telling : news.take())
    if (std::count(telling.node_ids.begin(), telling.node_ids.end(), node) == 1) return changes_of(telling);
  return {};
}

inline NetworkState whole(const NewsWorld& world, const std::string& node) {
  NetworkUpdates news;
  world.notify(news);
  news.listen(node);
  NetworkState state;
  take_changes(state, told_to(news, node));
  return state;
}

}  // namespace skein::plan
