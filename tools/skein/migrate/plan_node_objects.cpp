// Plans volumes, networks and containers.
#include <algorithm>
#include <array>
#include <map>

#include "events/domain/spec/volume_options.h"
#include "runtime/api/json/containers/standalone_json.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/migrate/container_definition.h"
#include "tools/skein/migrate/migration_plan.h"
#include "tools/skein/migrate/plan_parts.h"

namespace skein::cli {
namespace {

using State = MigrationStep::State;

constexpr std::array<std::string_view, 5> kPredefined{"bridge", "host", "none", "docker_gwbridge", "ingress"};
constexpr std::array<std::string_view, 4> kNetworkDrivers{"bridge", "macvlan", "ipvlan", "overlay"};
constexpr const char* kVniOption = "com.docker.network.driver.overlay.vxlanid_list";  // each swarm chooses its own

std::string unfinished_volume(const Json& container) {
  return text_part(part(container, "Config", "Labels"), volume::kUnfinishedLabel);
}

std::string marked_volume(const Json& mark) { return text_part(part(mark, "Labels"), volume::kUnfinishedLabel); }

std::int64_t content_size(const Json& volume) { return number_part(part(volume, "UsageData"), "Size"); }

bool runs(const Json& container) { return part(container, "State", "Running") == Json(true); }

// By the name of a volume: the first container that mounts it. Those of a migration do not count.
struct VolumeUsers {
  std::map<std::string, std::string> any, writing;
};

VolumeUsers volume_users(const EngineListing& engine) {
  VolumeUsers users;
  for (const Json& container : engine.containers) {
    if (!unfinished_volume(container).empty()) continue;
    for (const Json& mount : part(container, "Mounts")) {
      const std::string name = text_part(mount, "Name");
      users.any.try_emplace(name, container_name(container));
      if (runs(container) && part(mount, "RW") == Json(true))
        users.writing.try_emplace(name, container_name(container));
    }
  }
  return users;
}

struct UsersOfBoth {
  VolumeUsers from, to;
};

// A volume that a container mounts cannot be removed and created again, so only an empty one can get the copy.
// A copy of files that are being written is of no single instant.
void check_users(MigrationStep& step, const Json* here, const UsersOfBoth& users) {
  const auto user = users.to.any.find(step.name);
  if (here != nullptr && content_size(*here) != 0 && user != users.to.any.end()) {
    step.note =
        "the one here is unfinished, and cannot be replaced: remove the container " + user->second + " or its service";
  } else if (const auto writer = users.from.writing.find(step.name); writer != users.from.writing.end()) {
    step.note = "the container " + writer->second + " may write to it during the copy: stop that first";
  } else if (const auto early = users.to.writing.find(step.name); early != users.to.writing.end()) {
    step.note = "the container " + early->second + " runs with the empty one here: stop that first";
  } else {
    return;
  }
  step.state = State::impossible;
}

// True: the volume here is empty, as a service created it before the copy, or an earlier copy was interrupted.
bool lacks_content(const Json& volume, const Json& here, const EngineListing& to) {
  const std::string name = text_part(volume, "Name");
  if (!is_plain_volume(here)) return false;  // its size is not known
  const auto is_its_mark = [&](const Json& each) {
    return marked_volume(each) == name &&
           text_part(part(each, "Labels"), kCopiedIntoLabel) == text_part(here, "CreatedAt");
  };
  return (content_size(here) == 0 && content_size(volume) > 0) || std::ranges::any_of(to.volumes, is_its_mark) ||
         std::ranges::any_of(to.containers, [&](const Json& each) { return unfinished_volume(each) == name; });
}

// If the options name a device, that is where the content is, and another machine can mount the same device.
std::string remark_on(const Json& options) {
  if (text_part(options, "type") == "tmpfs") return "in memory: its content stays";
  const std::string device = text_part(options, "device");
  return device.empty() ? "" : "its content stays where it is: " + device;
}

MigrationStep volume_step(const Json& volume, const EngineListing& to, const UsersOfBoth& users) {
  const std::string name = text_part(volume, "Name"), driver = text_part(volume, "Driver");
  const Json& options = part(volume, "Options");
  MigrationStep step{.kind = ObjectKind::volume, .name = name, .note = remark_on(options)};
  step.bytes = options.empty() ? content_size(volume) : -1;
  step.if_needed = name.size() == kAnonymousLength && name.find_first_not_of("0123456789abcdef") == std::string::npos;
  step.body = Json{{"Name", name}, {"Driver", "local"}, {"DriverOpts", options}, {"Labels", part(volume, "Labels")}};
  const Json* here = find_named(to.volumes, name);
  if (here != nullptr && !(is_plain_volume(volume) && lacks_content(volume, *here, to))) {
    step.state = State::there;
    if (driver == volume::kDriver || (is_plain_volume(volume) && !is_plain_volume(*here)))
      step.note = "its content is not copied, because one of the two is no plain volume";
    else if (is_plain_volume(volume) && step.bytes >= 0 && content_size(*here) >= 0 &&
             content_size(*here) != step.bytes)
      step.note = "the one here has " + decimal_size(content_size(*here), 3) + ", and is not replaced";
  } else if (driver == volume::kDriver) {
    step.state = State::impossible;
    step.note = "volumes of the driver skein are not copied: restore it from a backup";
  } else if (driver != "local") {
    step.state = State::impossible;
    step.note = "its driver \"" + driver + "\" is a plugin that does not list it here";
  } else if (is_plain_volume(volume)) {
    check_users(step, here, users);
  }
  return step;
}

bool is_config_only(const Json& network) { return part(network, "ConfigOnly") == Json(true); }

Json network_body(const Json& network) {
  Json body = Json::object();
  for (const char* key : {"Name", "Driver", "Internal", "Attachable", "EnableIPv6", "IPAM", "Options", "Labels"})
    body[key] = part(network, key);
  if (body["Options"].is_object()) body["Options"].erase(kVniOption);
  if (text_part(network, "Scope") == "swarm" && text_part(network, "Driver") != "overlay") body["Scope"] = "swarm";
  if (is_config_only(network)) {
    body["ConfigOnly"] = true;
    body.erase("Driver");
  } else if (!text_part(part(network, "ConfigFrom"), "Network").empty()) {
    body["ConfigFrom"] = part(network, "ConfigFrom");
    for (const char* key : {"EnableIPv6", "IPAM", "Options"}) body.erase(key);  // they are those of the other network
  }
  return body;
}

MigrationStep network_step(const Json& network, const EngineListing& to) {
  const std::string driver = text_part(network, "Driver");
  MigrationStep step{.kind = ObjectKind::network, .name = text_part(network, "Name"), .body = network_body(network)};
  step.other_names = {text_part(network, "Id")};
  step.of_cluster = text_part(network, "Scope") == "swarm";
  if (const std::string config = text_part(part(network, "ConfigFrom"), "Network"); !config.empty())
    step.needs.push_back({ObjectKind::network, config});
  if (const Json* here = find_named(to.networks, step.name)) {
    const bool is_exposed = part(network, "Internal") == Json(true) && part(*here, "Internal") != Json(true);
    step.state = is_exposed ? State::impossible : State::there;
    if (is_exposed) step.note = "the one here is not internal: give one of them another name";
  } else if (!is_config_only(network) && std::ranges::find(kNetworkDrivers, driver) == kNetworkDrivers.end()) {
    step.state = State::impossible;
    step.note = "its driver \"" + driver + "\" is a plugin, and there are none here";
  }
  return step;
}

// A start would create an empty folder in place of the missing one.
void check_bind_mounts(MigrationStep& step, const Json& container, const std::set<std::string>& missing) {
  for (const std::string& path : bind_sources(container)) {
    if (step.state != State::wanted || !missing.contains(path)) continue;
    step.note = "this machine lacks " + path + ", which it mounts: copy or create that before the start";
    if (step.starts) step.state = State::impossible;
  }
}

// Parses the definition like the engine API, to get its refusal.
void check_definition(MigrationStep& step) {
  ReadFault fault;
  const auto body = nlohmann::json::parse(dump(step.body));
  standalone_from_json(JsonReader{body, "ContainerConfig", fault});
  if (fault.text.empty()) return;
  step.state = State::impossible;
  step.note = fault.text;
}

MigrationStep container_step(const Json& container, const BothEngines& engines, bool start) {
  MigrationStep step{.kind = ObjectKind::container, .name = container_name(container)};
  step.other_names = {text_part(container, "Id")};
  step.starts = start && runs(container);
  ContainerDefinition definition = definition_of(container, engines.from);
  step.needs = std::move(definition.needs);
  const Json* here = find_named(engines.to.containers, "/" + step.name);
  if (here != nullptr) {
    step.starts = step.starts && text_part(part(*here, "State"), "Status") == "created";
    if (!step.starts) step.state = State::there;
    return step;
  }
  step.body = std::move(definition.body);
  check_definition(step);
  return step;
}

}  // namespace

const Json* find_named(const std::vector<Json>& list, const std::string& name, const char* key) {
  const auto found = std::ranges::find_if(list, [&](const Json& each) { return text_part(each, key) == name; });
  return found == list.end() ? nullptr : &*found;
}

void plan_volumes(const BothEngines& engines, MigrationSteps& into) {
  const UsersOfBoth users{volume_users(engines.from), volume_users(engines.to)};
  for (const Json& volume : engines.from.volumes)
    if (marked_volume(volume).empty()) into.push_back(volume_step(volume, engines.to, users));
}

void plan_networks(const BothEngines& engines, MigrationSteps& into) {
  for (const Json& network : engines.from.networks)
    if (std::ranges::find(kPredefined, text_part(network, "Name")) == kPredefined.end() &&
        part(network, "Ingress") != Json(true))
      into.push_back(network_step(network, engines.to));
}

void plan_containers(const BothEngines& engines, const MigrationChoice& choice, MigrationSteps& into) {
  for (const Json& container : engines.from.containers) {
    if (is_of_service(container) || !unfinished_volume(container).empty()) continue;
    into.push_back(container_step(container, engines, choice.start));
    check_bind_mounts(into.back(), container, choice.missing_paths);
  }
}

}  // namespace skein::cli
