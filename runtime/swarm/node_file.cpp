#include "runtime/swarm/node_file.h"

#include <map>
#include <nlohmann/json.hpp>

#include "events/base/files.h"
#include "events/store/disk_file.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

using ManagerMap = std::map<std::string, std::string>;  // addresses by node id

std::vector<wire::ManagerAddress> read_manager_map(const nlohmann::json& parent) {
  std::vector<wire::ManagerAddress> managers;
  for (const auto& [id, addr] : parent.value("managers", ManagerMap{})) {
    wire::ManagerAddress& manager = managers.emplace_back();
    manager.set_node_id(id);
    manager.set_addr(addr);
  }
  return managers;
}

ManagerMap manager_map(const std::vector<wire::ManagerAddress>& managers) {
  ManagerMap map;
  for (const wire::ManagerAddress& manager : managers) map[manager.node_id()] = manager.addr();
  return map;
}

RestoreNote read_restore_note(const nlohmann::json& json) {
  RestoreNote note{{}, read_manager_map(json)};
  for (const plan::RestoreMode mode : {plan::RestoreMode::drill, plan::RestoreMode::replace})
    if (json.value("mode", "") == plan::name_of(mode)) note.status.mode = mode;
  note.status.since = Term{json.value("since_term", std::uint64_t{0})};
  note.status.shared = json.value("shared", false);
  return note;
}

}  // namespace

Result<std::optional<NodeFile>> read_node_file(const std::string& path) {
  const auto text = read_file(path);
  if (!text) return std::optional<NodeFile>{};
  const nlohmann::json json = json_or_null(*text, kStoredJson);
  if (!json.is_object() || !json.contains("node_id") || !json.contains("cluster_id"))
    return Refusal{Errc::fault, path +
                                    " is damaged: it must contain the ids of this node and its swarm; restore it from "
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
  read.original_addr = json.value("original_addr", "");
  read.is_behind_nat = json.value("behind_nat", false);
  read.managers = read_manager_map(json);
  if (json.contains("restore") && json["restore"].is_object())
    read.restore = read_restore_note(json["restore"]);
  else if (read.restored)
    read.restore.emplace();  // restored by an earlier release, and still locked
  return std::optional<NodeFile>{read};
}

Result<void> write_node_file(const std::string& path, const NodeFile& file) {
  nlohmann::json json = {{"node_id", file.node_id},
                         {"cluster_id", file.cluster_id},
                         {"addr", file.addr},
                         {"interface", file.interface},
                         {"listen_addr", file.listen_addr},
                         {"manager_addr", file.manager_addr},
                         {"data_path_addr", file.data_path_addr},
                         {"data_path_interface", file.data_path_interface},
                         {"managers", manager_map(file.managers)},
                         {"founding", file.founding},
                         {"restored", file.restored}};
  if (!file.original_addr.empty()) json["original_addr"] = file.original_addr;
  if (file.is_behind_nat) json["behind_nat"] = true;
  if (file.restore)
    json["restore"] = {{"mode", std::string{plan::name_of(file.restore->status.mode)}},
                       {"since_term", file.restore->status.since.value()},
                       {"shared", file.restore->status.shared},
                       {"managers", manager_map(file.restore->former)}};
  return replace_file(path, json.dump(2) + "\n");
}

}  // namespace skein
