#include <algorithm>
#include <filesystem>

#include <algorithm>
#include "events/base/files.h"
#include "runtime/api/api_version.h"
#include "runtime/api/handlers/container_filters.h"
#include "runtime/api/handlers/container_rows.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/containers/container_json.h"
#include "runtime/containers/oci/run_options.h"
#include "runtime/containers/standalone_spec.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

// Clients of API 1.44 and older look for the short id there: docker-compose 1 connects a container anew without it.
void put_short_ids(Json& container, const Request& request) {
  if (version_of(request) >= ApiVersion{1, 45}) return;
  for (auto& [name, endpoint] : container["NetworkSettings"]["Networks"].items()) {
    if (endpoint["DNSNames"].is_null()) continue;
    Json& aliases = endpoint["Aliases"];
    if (aliases.is_null()) aliases = Json::array();
    aliases.push_back(container["Id"].get<std::string>().substr(0, 12));
  }
}

Result<Response> list_containers(const ApiContext& context, const Request& request) {
  const Query& query = request.target.query;
  const NetworkNames names = network_names(context);
  const auto filters = ContainerFilters::parse(context, query.get("filters"), names);
  if (!filters) return filters.refusal();
  auto limit = query.natural("limit");
  // -1 is how the CLI says "no limit"; any other odd text is refused.
  if (!limit && query.get("limit") != "-1") return limit.refusal();
  const std::uint64_t most = limit && limit->value_or(0) > 0 ? **limit : UINT64_MAX;
  const bool all = query.flag("all") || filters->wants_ended() || most != UINT64_MAX;
  Json out = Json::array();
  const std::vector<ContainerRecord> containers = newest_first(context.containers);
  const LinkedNames linked = linked_names(context, containers);
  for (const ContainerRecord& container : containers)
    if ((all || is_up(container)) && out.size() < most && filters->wants(container)) {
      out.push_back(container_row(context, container, names));
      for (auto [name, end] = linked.equal_range(container.id); name != end; ++name)
        out.back()["Names"].push_back(name->second);
      if (version_of(request) < ApiVersion{1, 46}) out.back()["HostConfig"].erase("Annotations");
      if (query.flag("size")) put_size(out.back(), context, container);
    }
  return json_response(out);
}

// The folders of its root file system (root_fs.h).
Json root_json(const std::string& dir) {
  std::string layers;
  std::error_code none;
  for (int n = 0; !none; ++n) {
    const std::string layer = std::filesystem::read_symlink(dir + "/lower/" + std::to_string(n), none).string();
    if (!none) layers = layer + (layers.empty() ? "" : ":") + layers;
  }
  return Json{
      {"LowerDir", layers}, {"MergedDir", dir + "/merged"}, {"UpperDir", dir + "/upper"}, {"WorkDir", dir + "/work"}};
}

std::string cgroup_namespace(const ContainerRecord& container, const HostFacts& facts) {
  const nlohmann::json& options = run_options(container);
  const bool must_share = !facts.cgroups.unified && options.value("Privileged", false);
  return options.value("CgroupnsMode", facts.private_cgroups && !must_share ? "private" : "host");
}

// That of its last start, from the configuration that the runtime got.
std::string apparmor_profile(const std::string& dir, const HostFacts& facts) {
  if (std::ranges::count(facts.security_options, "name=apparmor") == 0) return {};
  const nlohmann::json config = json_or_null(read_text(dir + "/config.json"), kStoredJson);
  return config.is_object() ? config.value(nlohmann::json::json_pointer{"/process/apparmorProfile"}, "unconfined") : "";
}

void put_paths(Json& out, const std::string& dir) {
  for (const auto& [key, file] : {std::pair{"ResolvConfPath", "/resolv.conf"}, std::pair{"HostnamePath", "/hostname"},
                                  std::pair{"HostsPath", "/hosts"}})
    out[key] = dir + file;
  out["GraphDriver"]["Data"] = root_json(dir);
}

Result<Response> container_response(const ApiContext& context, const Request& request, const std::string& typed) {
  auto container = context.containers.find(typed);
  if (!container) return container.refusal();
  const HostFacts facts = context.node.facts();
  Json out = container_to_json(*container, network_names(context));
  out["HostConfig"]["CgroupnsMode"] = cgroup_namespace(*container, facts);
  if (const std::vector<std::string> execs = context.live.exec_ids(container->id); !execs.empty())
    out["ExecIDs"] = execs;
  put_short_ids(out, request);
  put_volume_paths(out, context);
  const std::string dir = facts.data_root + "/containers/" + container->id;
  put_paths(out, dir);
  out["AppArmorProfile"] = apparmor_profile(dir, facts);
  if (request.target.query.flag("size")) put_size(out, context, *container);
  return json_response(out);
}

Result<Response> inspect_container(const ApiContext& context, const Request& request) {
  return container_response(context, request, request.capture("id"));
}

// `docker inspect CONTAINER/ALIAS`: the container that the link leads to.
Result<Response> inspect_link(const ApiContext& context, const Request& request) {
  const std::string name = request.capture("id"), alias = request.capture("alias");
  const auto container = context.containers.find(name);
  if (container && is_on_bridge(*container))
    for (const ContainerLink& link : container->standalone->links)
      if (link.alias == alias) return container_response(context, request, link.container);
  return Refusal{Errc::not_found, "No such container: " + name + "/" + alias};
}

}  // namespace

ApiHandlers container_handlers() {
  return {
      {{"GET", "/containers/json", "container ls", Effect::read}, list_containers},
      {{"GET", "/containers/{id}/json", "container inspect", Effect::read, kContainerId}, inspect_container},
      {{"GET", "/containers/{id}/{alias}/json", "container inspect", Effect::read, kContainerId}, inspect_link},
  };
}

}  // namespace skein
