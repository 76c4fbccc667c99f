#include "runtime/node/node_file.h"

#include <fstream>
#include <map>
#include <nlohmann/json.hpp>

#include "events/store/disk_file.h"

namespace skein {

Result<std::optional<NodeFile>> read_node_file(const std::string& path) {
  std::ifstream file{path};
  if (!file) return std::optional<NodeFile>{};
  const nlohmann::json json = nlohmann::json::parse(file, nullptr, false);
  if (!json.is_object() || !json.contains("node_id") || !json.contains("cluster_id"))
    return Refusal{Errc::fault, path +
                                    " is damaged: it must contain the ids of this node and its swarm. Restore it from "
                                    "a backup, or remove the whole folder to start this node outside the swarm"};
  NodeFile read;
  read.node_id = json.value("node_id", "");
  read.cluster_id = json.value("cluster_id", "");
  read.addr = json.value("addr", "");
  read.interface = json.value("interface", "");
  read.listen_addr = json.value("listen_addr", "");
  read.manager_addr = json.value("manager_addr", "");
  read.data_path_addr = json.value("data_path_addr", "");
  read.data_path_interface = json.value("data_path_interface", "");
  read.founding = json.value("founding", false);
  read.restored = json.value("restored", false);
  for (const auto& [id, addr] : json.value("managers", std::map<std::string, std::string>{})) {
    wire::ManagerAddress& manager = read.managers.emplace_back();
    manager.set_node_id(id);
    manager.set_addr(addr);
  }
  return std::optional<NodeFile>{read};
}

Result<void> write_node_file(const std::string& path, const NodeFile& file) {
  std::map<std::string, std::string> managers;
  for (const wire::ManagerAddress& manager : file.managers) managers[manager.node_id()] = manager.addr();
  const nlohmann::json json = {{"node_id", file.node_id},
                               {"cluster_id", file.cluster_id},
                               {"addr", file.addr},
                               {"interface", file.interface},
                               {"listen_addr", file.listen_addr},
                               {"manager_addr", file.manager_addr},
                               {"data_path_addr", file.data_path_addr},
                               {"data_path_interface", file.data_path_interface},
                               {"managers", managers},
                               {"founding", file.founding},
                               {"restored", file.restored}};
  return replace_file(path, json.dump(2) + "\n");
}

}  // namespace skein
