#include "runtime/containers/standalone_links.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "runtime/containers/oci/run_options.h"

namespace skein {
namespace {

ContainerLink read_link(const std::string& typed) {
  const std::size_t colon = std::min(typed.find(':'), typed.size());
  std::string container = typed.substr(0, colon);
  return {container, colon + 1 < typed.size() ? typed.substr(colon + 1) : container};
}

}  // namespace

std::vector<ContainerLink> links_of(const AssignedTask& task) {
  std::vector<ContainerLink> links;
  for (const std::string typed : run_options(task).value("Links", nlohmann::json::array()))
    links.push_back(read_link(typed));
  return links;
}

bool move_links(AssignedTask& task, const std::string& from, const std::string& to) {
  nlohmann::json options = run_options(task);
  if (!options.contains("Links")) return false;
  bool moved = false;
  for (nlohmann::json& typed : options["Links"]) {
    const ContainerLink link = read_link(typed);
    if (link.container != from && link.container != "/" + from) continue;
    typed = to + ":" + link.alias;
    moved = true;
  }
  if (moved) set_run_options(task, options);
  return moved;
}

bool drop_link(AssignedTask& task, const std::string& alias) {
  nlohmann::json options = run_options(task);
  nlohmann::json kept = nlohmann::json::array();
  const nlohmann::json links = options.value("Links", nlohmann::json::array());
  for (const std::string typed : links)
    if (read_link(typed).alias != alias) kept.push_back(typed);
  if (kept.size() == links.size()) return false;
  options["Links"] = std::move(kept);
  if (options["Links"].empty()) options.erase("Links");
  set_run_options(task, options);
  return true;
}

}  // namespace skein
