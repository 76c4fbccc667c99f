#include "tools/skein/migrate/engine_listing.h"

#include <algorithm>

#include "tools/skein/format/json_part.h"

namespace skein::cli {
namespace {

Result<void> read_list(EngineClient& engine, const std::string& path, std::vector<Json>& into) {
  const auto answer = engine.get(path);
  if (!answer) return answer.refusal();
  if (answer->is_array()) into.assign(answer->begin(), answer->end());
  return {};
}

// The sizes come from another call, which omits volumes that are mounted from elsewhere.
Result<void> read_volumes(EngineClient& engine, std::vector<Json>& into) {
  const auto all = engine.get("/volumes");
  if (!all) return all.refusal();
  const auto usage = engine.get("/system/df?type=volume");
  if (!usage) return usage.refusal();
  for (const Json& volume : part(*all, "Volumes")) {
    into.push_back(volume);
    for (const Json& each : part(*usage, "Volumes"))
      if (part(each, "Name") == part(volume, "Name")) into.back()["UsageData"] = part(each, "UsageData");
  }
  return {};
}

Result<void> read_containers(EngineClient& engine, std::vector<Json>& into) {
  const auto rows = engine.get("/containers/json?all=1");
  if (!rows) return rows.refusal();
  for (const Json& row : *rows) {
    auto container = engine.get("/containers/" + text_part(row, "Id") + "/json");
    if (!container && container.refusal().code == Errc::not_found) continue;  // removed in the meantime
    if (!container) return container.refusal();
    into.push_back(std::move(*container));
  }
  std::ranges::stable_sort(into, {}, [](const Json& each) { return text_part(each, "Created"); });
  return {};
}

// A service on the network "host" refers to it by an id that is in no list.
Result<void> name_networks(EngineClient& engine, EngineListing& listing) {
  for (const Json& network : listing.networks)
    listing.network_names[text_part(network, "Id")] = text_part(network, "Name");
  for (const Json& service : listing.services) {
    for (const Json& each : part(service, "Spec", "TaskTemplate", "Networks")) {
      const std::string id = text_part(each, "Target");
      if (listing.network_names.contains(id)) continue;
      const auto network = engine.get("/networks/" + id + "?scope=swarm");
      if (!network && network.refusal().code != Errc::not_found) return network.refusal();
      listing.network_names[id] = network ? text_part(*network, "Name") : id;
    }
  }
  return {};
}

Result<void> read_swarm(EngineClient& engine, EngineListing& listing) {
  if (!listing.is_manager) return {};
  if (auto read = read_list(engine, "/nodes", listing.nodes); !read) return read;
  if (auto read = read_list(engine, "/configs", listing.configs); !read) return read;
  if (auto read = read_list(engine, "/secrets", listing.secrets); !read) return read;
  if (auto read = read_list(engine, "/tasks", listing.tasks); !read) return read;
  return read_list(engine, "/services", listing.services);
}

}  // namespace

Result<EngineListing> list_engine(EngineClient& engine) {
  const auto info = engine.get("/info");
  if (!info) return info.refusal();
  EngineListing out{.id = text_part(*info, "ID"), .hostname = text_part(*info, "Name")};
  const Json& swarm = part(*info, "Swarm");
  out.node_id = text_part(swarm, "NodeID");
  out.in_swarm = text_part(swarm, "LocalNodeState") == "active";
  out.is_manager = out.in_swarm && part(swarm, "ControlAvailable") == Json(true);
  if (auto read = read_list(engine, "/images/json", out.images); !read) return read.refusal();
  if (auto read = read_volumes(engine, out.volumes); !read) return read.refusal();
  if (auto read = read_list(engine, "/networks", out.networks); !read) return read.refusal();
  if (auto read = read_containers(engine, out.containers); !read) return read.refusal();
  if (auto read = read_swarm(engine, out); !read) return read.refusal();
  if (auto named = name_networks(engine, out); !named) return named.refusal();
  return out;
}

std::string node_hostname(const Json& node) { return text_part(part(node, "Description"), "Hostname"); }

bool is_plain_volume(const Json& volume) {
  const std::string driver = text_part(volume, "Driver");
  return (driver.empty() || driver == "local") && part(volume, "Options").empty();
}

bool is_of_service(const Json& container) {
  return !text_part(part(container, "Config", "Labels"), "com.docker.swarm.task.id").empty();
}

bool is_running_task(const Json& container, const std::string& service_id) {
  return part(container, "State", "Running") == Json(true) &&
         text_part(part(container, "Config", "Labels"), "com.docker.swarm.service.id") == service_id;
}

std::vector<std::string> bind_sources(const Json& container) {
  std::vector<std::string> paths;
  for (const Json& mount : part(container, "Mounts"))
    if (text_part(mount, "Type") == "bind") paths.push_back(text_part(mount, "Source"));
  return paths;
}

}  // namespace skein::cli
