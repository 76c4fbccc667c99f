// StandaloneSpec: what a user has asked of a standalone container (`docker run`).
//
// Its file, task.pb, has the format of a task. stored_task() and spec_of_stored() convert; nothing else knows that
// format. Pure.
#pragma once
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "actors/ports/container_command.h"
#include "runtime/containers/container_directory.h"

namespace skein {

// `docker run --link CONTAINER[:ALIAS]`
struct ContainerLink {
  std::string container, alias;
  std::string typed;  // as inspect shows it
  static ContainerLink parse(const std::string& typed);
};

struct StandaloneSpec {
  std::string name;
  // The fields that containers of both kinds have: id (the executor's key), spec, endpoint, networks, node_networks.
  AssignedTask common;
  bool auto_remove = false;
  bool stdin_once = false;  // the end of the first client's input ends the process's input
  RestartRule restart;
  std::vector<ContainerLink> links;
  std::map<std::string, nlohmann::json> endpoints;  // by network (endpoint_options.h)
  // By network: the names that its interfaces had when its networks were last changed. They last until its next start.
  std::map<std::string, std::string> interface_names;
  nlohmann::json options = nlohmann::json::object();  // the other fields of Docker's HostConfig (oci/run_options.h)
};

AssignedTask stored_task(const StandaloneSpec& spec);
StandaloneSpec spec_of_stored(AssignedTask task);  // REQUIRES an empty service id

// Set `standalone`, and `task` to its common fields.
void set_spec(PrepareRequest& request, StandaloneSpec spec);
void set_spec(ContainerRecord& container, StandaloneSpec spec);
// Changes a copy of `task`, for a container of either kind.
void edit_task(PrepareRequest& request, const std::function<void(AssignedTask&)>& edit);
// From task.pb, for a container of either kind.
void set_stored_task(ContainerRecord& container, const AssignedTaskPtr& task);

// For code that serves both kinds. A task has no options and no links.
const nlohmann::json& run_options(const ContainerRecord& container);
const nlohmann::json& run_options(const PrepareRequest& request);
const std::vector<ContainerLink>& links_of(const StandaloneSpec* spec);
nlohmann::json typed_links(const StandaloneSpec* spec);  // null: none

// The ids in `common.networks` are these words, "container:<id>" for the network of another container, the 64 digits of
// a network of the node, or a network of the swarm.
inline constexpr std::string_view kBridgeNetwork = "bridge";
inline constexpr std::string_view kHostNetwork = "host";
inline constexpr std::string_view kNoNetwork = "none";
inline constexpr std::string_view kContainerNetwork = "container:";
inline bool is_network_of_node(std::string_view id) { return id == kBridgeNetwork || id.size() == 64; }
inline bool is_network_of_swarm(std::string_view id) {
  return !is_network_of_node(id) && id != kHostNetwork && id != kNoNetwork && !id.starts_with(kContainerNetwork);
}
inline bool is_on(const AssignedTask& task, std::string_view network) {
  return std::ranges::any_of(task.networks(), [&](const TaskNetwork& each) { return each.network_id() == network; });
}
// The container whose network it has; empty: it has its own, or the node's.
std::string network_owner(const AssignedTask& task);
// A container of release 0.1 is on the bridge if it names no network.
bool wants_bridge(const StandaloneSpec& spec);
inline bool is_on_bridge(const ContainerRecord& container) {
  return container.standalone && wants_bridge(*container.standalone);
}

}  // namespace skein
