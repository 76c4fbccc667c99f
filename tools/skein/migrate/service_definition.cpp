#include "tools/skein/migrate/service_definition.h"

#include <string_view>

#include "tools/skein/format/json_part.h"

namespace skein::cli {
namespace {

constexpr std::string_view kNodeId = "node.id";

class DefiningService {
 public:
  DefiningService(const Json& service, const EngineListing& from, const EngineListing& to) : from_{from}, to_{to} {
    out_.spec = part(service, "Spec");
  }

  ServiceDefinition run() {
    name_networks();
    name_files("Secrets", "SecretID", "SecretName", ObjectKind::secret);
    name_files("Configs", "ConfigID", "ConfigName", ObjectKind::config);
    name_nodes();
    need_volumes();
    need(ObjectKind::image, text_part(part(task(), "ContainerSpec"), "Image"));
    return std::move(out_);
  }

 private:
  Json& task() { return out_.spec["TaskTemplate"]; }
  void need(ObjectKind kind, const std::string& name) { out_.needs.push_back({kind, name}); }

  // In services of old clients, networks are in the spec instead of the task template.
  void name_networks() {
    if (!part(task(), "Networks").is_array() && part(out_.spec, "Networks").is_array())
      task()["Networks"] = out_.spec["Networks"];
    out_.spec.erase("Networks");
    if (!part(task(), "Networks").is_array()) return;
    for (Json& network : task()["Networks"]) {
      const auto named = from_.network_names.find(text_part(network, "Target"));
      if (named == from_.network_names.end()) continue;
      network["Target"] = named->second;
      if (named->second != "host" && named->second != "bridge") need(ObjectKind::network, named->second);
    }
  }

  void name_files(const char* list, const char* id, const char* name, ObjectKind kind) {
    if (!part(task(), "ContainerSpec", list).is_array()) return;
    for (Json& file : task()["ContainerSpec"][list]) {
      file.erase(id);
      need(kind, text_part(file, name));
    }
  }

  // The id of the node here that has the same name as the node `id` there; "": none.
  std::string id_here(const std::string& id) const {
    for (const Json& old : from_.nodes) {
      if (text_part(old, "ID") != id) continue;
      for (const Json& node : to_.nodes)
        if (node_hostname(node) == node_hostname(old)) return text_part(node, "ID");
    }
    return "";
  }

  // Replaces the node's id in constraints like "node.id == 3udrx1hp0k0i...".
  void name_nodes() {
    if (!part(task(), "Placement", "Constraints").is_array()) return;
    for (Json& constraint : task()["Placement"]["Constraints"]) {
      const std::string text = constraint.get<std::string>();
      if (!text.starts_with(kNodeId)) continue;
      const std::string id = text.substr(text.find_last_of("= ") + 1), here = id_here(id);
      if (here.empty())
        out_.note = "waits for a node: no node here has the name of the one in its constraint " + text;
      else
        constraint = text.substr(0, text.size() - id.size()) + here;
    }
  }

  void need_volumes() {
    for (const Json& mount : part(task(), "ContainerSpec", "Mounts"))
      if (text_part(mount, "Type") == "volume" && !text_part(mount, "Source").empty())
        need(ObjectKind::volume, text_part(mount, "Source"));
  }

  const EngineListing &from_, &to_;
  ServiceDefinition out_;
};

}  // namespace

ServiceDefinition service_definition_of(const Json& service, const EngineListing& from, const EngineListing& to) {
  return DefiningService{service, from, to}.run();
}

bool is_job(const Json& service) {
  const Json& mode = part(service, "Spec", "Mode");
  return part(mode, "ReplicatedJob").is_object() || part(mode, "GlobalJob").is_object();
}

}  // namespace skein::cli
