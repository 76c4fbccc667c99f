// Networks as Docker shows them: the engine's form (`network ls`, `network inspect`), and swarm's inside tasks. Pure.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "events/views/view.h"
#include "runtime/api/json/json_out.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/node_control.h"
#include "runtime/containers/container_directory.h"
#include "runtime/containers/local_networks.h"

namespace skein {

NetworkSpec network_spec_from_json(const JsonReader& from);
Json network_to_json(const Network& network);  // without who is on it
Json local_network_to_json(const LocalNetwork& network);
Json swarm_network_to_json(const Network& network);  // in a task's NetworksAttachments

// Who is on a network, for inspect.
struct NetworkUsers {
  struct User {
    TaskPtr task;
    std::string service;    // name
    std::string node_addr;  // where it runs
  };
  std::vector<User> users;  // tasks that run and have an address on it; by service id
  std::vector<ServicePtr> services;
  std::vector<NodePtr> nodes;      // of the ingress network only: every node is on it
  std::vector<NodePtr> attaching;  // nodes with containers of their own on it
};
NetworkUsers users_of(const View& view, const Network& network);
// The ids of those with such tasks, services or containers. It reads all tasks.
std::set<std::string> networks_with_users(const View& view);
// Containers of `node_id` and peers; with `verbose` the services of the whole cluster on it.
void add_users(Json& into, const Network& network, const NetworkUsers& users, const std::string& node_id, bool verbose);
// A container of this node, if it runs and is on the network ("bridge": the node's own).
void add_container(Json& into, const std::string& network_id, const ContainerRecord& container);

}  // namespace skein
