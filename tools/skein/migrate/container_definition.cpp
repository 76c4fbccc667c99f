#include "tools/skein/migrate/container_definition.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "events/domain/ip_prefix.h"
#include "tools/skein/format/json_part.h"

namespace skein::cli {
namespace {

constexpr std::string_view kOfContainer = "container:";
constexpr std::int64_t kDefaultShm = 64 << 20;

std::string without_slash(const std::string& name) { return name.substr(name.starts_with('/') ? 1 : 0); }

class Defining {
 public:
  Defining(const Json& container, const EngineListing& from) : container_{container}, from_{from} {}

  ContainerDefinition run() {
    out_.body = part(container_, "Config");
    out_.body["HostConfig"] = part(container_, "HostConfig");
    if (!has_own_hostname()) out_.body.erase("Hostname");
    if (text_part(host(), "NetworkMode").starts_with(kOfContainer)) out_.body.erase("ExposedPorts");  // of its image
    if (number_part(host(), "ShmSize") == kDefaultShm) host().erase("ShmSize");  // the default; no user has set it
    name_image();
    name_containers();
    name_volumes();
    name_networks();
    return std::move(out_);
  }

 private:
  Json& host() { return out_.body["HostConfig"]; }
  void need(ObjectKind kind, const std::string& name) { out_.needs.push_back({kind, name}); }

  // Without --hostname, the name is the beginning of the id, or that of the container or node whose network it shares.
  bool has_own_hostname() {
    const std::string name = text_part(out_.body, "Hostname"), mode = text_part(host(), "NetworkMode");
    const bool shared = mode.starts_with(kOfContainer) || (mode == "host" && name == from_.hostname);
    return !shared && !text_part(container_, "Id").starts_with(name);
  }

  // Uses the image's name as typed, unless another image has that name now.
  void name_image() {
    const std::string id = text_part(container_, "Image"), typed = text_part(out_.body, "Image");
    const auto has_name = [&](const Json& image) {
      return text_part(image, "Id") == id &&
             (lists_text(part(image, "RepoTags"), typed) || lists_text(part(image, "RepoTags"), typed + ":latest") ||
              lists_text(part(image, "RepoDigests"), typed));
    };
    if (std::ranges::none_of(from_.images, has_name)) out_.body["Image"] = id;
    need(ObjectKind::image, id);
  }

  // `typed`: a name, an id or its beginning.
  std::string name_of(const std::string& typed) const {
    const auto& all = from_.containers;
    if (std::ranges::find(all, typed, container_name) != all.end()) return typed;
    const auto found =
        std::ranges::find_if(all, [&](const Json& each) { return text_part(each, "Id").starts_with(typed); });
    return found == all.end() ? typed : container_name(*found);
  }

  // "container:ID" -> "container:db"; "/db:/web/alias" -> "db:alias"
  void name_containers() {
    for (const char* key : {"NetworkMode", "PidMode", "IpcMode"}) {
      const std::string mode = text_part(host(), key);
      if (!mode.starts_with(kOfContainer)) continue;
      const std::string name = name_of(mode.substr(kOfContainer.size()));
      host()[key] = std::string{kOfContainer} + name;
      need(ObjectKind::container, name);
    }
    Json links = Json::array();
    for (const Json& each : part(host(), "Links")) {
      const std::string link = each.get<std::string>(), name = without_slash(link.substr(0, link.find(':')));
      links.push_back(name + ":" + link.substr(link.rfind('/') + 1));
      need(ObjectKind::container, name);
    }
    host()["Links"] = std::move(links);
  }

  std::set<std::string> typed_targets() {
    std::set<std::string> out;
    for (const Json& each : part(host(), "Binds")) {
      const std::string bind = each.get<std::string>();
      const std::size_t begin = bind.find(':') + 1;
      out.insert(bind.substr(begin, bind.find(':', begin) - begin));
    }
    for (const Json& each : part(host(), "Mounts")) out.insert(text_part(each, "Target"));
    return out;
  }

  void name_anonymous_mount(const std::string& target, const std::string& volume) {
    if (!part(host(), "Mounts").is_array()) return;
    for (Json& mount : host()["Mounts"])
      if (text_part(mount, "Target") == target && text_part(mount, "Source").empty()) mount["Source"] = volume;
  }

  // Anonymous volumes, and volumes of other containers (--volumes-from), are given by their names.
  void name_volumes() {
    const std::set<std::string> typed = typed_targets();
    host().erase("VolumesFrom");
    for (const Json& mount : part(container_, "Mounts")) {
      const bool is_volume = text_part(mount, "Type") == "volume";
      const std::string source = text_part(mount, is_volume ? "Name" : "Source");
      if (is_volume) need(ObjectKind::volume, source);
      const std::string target = text_part(mount, "Destination");
      if (is_volume) name_anonymous_mount(target, source);
      if (source.empty() || typed.contains(target)) continue;
      if (!host()["Binds"].is_array()) host()["Binds"] = Json::array();
      host()["Binds"].push_back(source + ":" + target + (part(mount, "RW") == Json(false) ? ":ro" : ""));
    }
  }

  bool is_of_swarm(const std::string& network) const {
    return std::ranges::any_of(from_.networks, [&](const Json& each) {
      return text_part(each, "Name") == network && text_part(each, "Scope") == "swarm";
    });
  }

  void name_networks() {
    const std::string mode = text_part(host(), "NetworkMode");
    if (const auto named = from_.network_names.find(mode); named != from_.network_names.end())
      host()["NetworkMode"] = named->second;
    Json endpoints = Json::object();
    if (!mode.starts_with(kOfContainer) && mode != "host" && mode != "none")
      for (const auto& [name, endpoint] : part(container_, "NetworkSettings", "Networks").items()) {
        endpoints[name] = endpoint_of(name, endpoint);
        if (name != "bridge") need(ObjectKind::network, name);
      }
    out_.body["NetworkingConfig"] = Json{{"EndpointsConfig", std::move(endpoints)}};
  }

  // On networks of the swarm, every endpoint shows its address as if the user had chosen it, so addresses are left out.
  Json endpoint_of(const std::string& network, const Json& endpoint) const {
    Json out = Json::object();
    if (part(endpoint, "IPAMConfig").is_object() && !is_of_swarm(network)) out["IPAMConfig"] = endpoint["IPAMConfig"];
    for (const Json& alias : part(endpoint, "Aliases"))
      if (!text_part(container_, "Id").starts_with(alias.get<std::string>())) out["Aliases"].push_back(alias);
    if (part(endpoint, "DriverOpts").is_object()) out["DriverOpts"] = endpoint["DriverOpts"];
    if (number_part(endpoint, "GwPriority") != 0) out["GwPriority"] = endpoint["GwPriority"];
    if (!part(endpoint, "Links").empty()) out["Links"] = endpoint["Links"];
    return out;
  }

  const Json& container_;
  const EngineListing& from_;
  ContainerDefinition out_;
};

}  // namespace

bool drop_foreign_address(Json& endpoint, const Json& network) {
  for (const char* family : {"IPv4Address", "IPv6Address"}) {
    const auto address = IpPrefix::parse_address(text_part(part(endpoint, "IPAMConfig"), family));
    const auto has_it = [&](const Json& each) {
      const auto subnet = IpPrefix::parse(text_part(each, "Subnet"));
      return subnet && subnet->contains(*address);
    };
    if (address && std::ranges::none_of(part(network, "IPAM", "Config"), has_it))
      return endpoint.erase("IPAMConfig") > 0;
  }
  return false;
}

std::string container_name(const Json& container) { return without_slash(text_part(container, "Name")); }

ContainerDefinition definition_of(const Json& container, const EngineListing& from) {
  return Defining{container, from}.run();
}

}  // namespace skein::cli
