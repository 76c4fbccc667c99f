#include "tools/skein/doctor/paths/cluster_reader.h"

#include <filesystem>
#include <map>
#include <string>

#include "events/base/text_encoding.h"
#include "tools/skein/doctor/paths/vxlan_path.h"

namespace skein::cli {
namespace {

constexpr const char* kManagerPort = "2377";

Json object_part(const Json& from, const char* key) {
  const auto found = from.find(key);
  return found == from.end() || found->is_null() ? Json::object() : *found;
}

// The port by which clients of a service reach its tasks on the ingress network; 0: none by TCP.
std::uint16_t published_port(const Json& service) {
  for (const Json& port : object_part(object_part(service, "Endpoint"), "Ports"))
    if (port.value("Protocol", "") == "tcp" && port.value("PublishMode", "") == "ingress")
      return port.value("PublishedPort", std::uint16_t{0});
  return 0;
}

void add_targets(EngineClient& engine, const Json& service, std::map<std::string, VxlanTarget>& found) {
  const std::uint16_t port = published_port(service);
  if (port == 0) return;
  const Json filters{{"desired-state", Json::array({"running"})}, {"service", Json::array({service.value("ID", "")})}};
  const auto tasks = engine.get("/tasks?filters=" + percent_encode(filters.dump()));
  if (!tasks) return;
  for (const Json& task : *tasks) {
    if (object_part(task, "Status").value("State", "") != "running") continue;
    for (const Json& attached : object_part(task, "NetworksAttachments")) {
      const Json network = object_part(attached, "Network");
      const Json addresses = object_part(attached, "Addresses");
      if (!object_part(network, "Spec").value("Ingress", false) || addresses.empty()) continue;
      const std::string address = addresses.front().get<std::string>();
      found[task.value("NodeID", "")] = {network.value("ID", ""), address.substr(0, address.find('/')), port};
    }
  }
}

// A task on the ingress network, for each node that has one: where VXLAN can be tried.
std::map<std::string, VxlanTarget> targets(EngineClient& engine) {
  std::map<std::string, VxlanTarget> found;
  if (const auto services = engine.get("/services"))
    for (const Json& service : *services) add_targets(engine, service, found);
  return found;
}

void read_nodes(EngineClient& engine, const std::string& self, const std::string& exec_root, MachineFacts& facts) {
  const auto nodes = engine.get("/nodes");
  if (!nodes || !nodes->is_array()) return;
  const auto tasks = targets(engine);
  const std::string namespaces = exec_root + "/netns";
  if (std::error_code ignored; !tasks.empty() && !std::filesystem::exists(namespaces, ignored))
    facts.missing_namespaces = namespaces;
  for (const Json& node : *nodes) {
    const std::string id = node.value("ID", "");
    const Json status = object_part(node, "Status");
    if (id == self || status.value("State", "") != "ready") continue;
    NodePath path{object_part(node, "Description").value("Hostname", ""), status.value("Addr", ""), {}};
    path.packets = try_packets(path.address);
    const auto task = tasks.find(id);
    path.loses_vxlan = task != tasks.end() && loses_vxlan(namespaces, task->second);
    facts.paths.push_back(std::move(path));
  }
}

}  // namespace

ManagerPath read_manager(const std::string& typed, const Clock& clock) {
  const auto colon = typed.rfind(':');
  const bool has_port = colon != std::string::npos && (typed.find(':') == colon || typed[colon - 1] == ']');
  ManagerPath path = look_at_manager(has_port ? typed : typed + ":" + kManagerPort, clock);
  if (path.answer == ManagerPath::Answer::manager) path.packets = try_packets(path.address);
  return path;
}

void read_cluster(EngineClient& engine, const std::string& exec_root, const Clock& clock, MachineFacts& facts) {
  const auto about = engine.get("/info");
  if (!about) return;
  const Json swarm = object_part(*about, "Swarm");
  const std::string self = swarm.value("NodeID", "");
  if (const std::uint32_t port = object_part(swarm, "Cluster").value("DataPathPort", 0U); port != 0)
    facts.data_path_port = port;
  read_nodes(engine, self, exec_root, facts);
  for (const Json& manager : object_part(swarm, "RemoteManagers")) {
    if (manager.value("NodeID", "") == self) continue;
    const std::string addr = manager.value("Addr", "");
    facts.managers.push_back(facts.paths.empty() ? read_manager(addr, clock) : look_at_manager(addr, clock));
  }
}

}  // namespace skein::cli
