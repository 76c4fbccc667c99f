#include "runtime/api/handlers/container_rows.h"

#include <algorithm>

#include "runtime/api/json/containers/container_json.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {

std::vector<ContainerRecord> newest_first(const ContainerDirectory& directory) {
  std::vector<ContainerRecord> containers = directory.list();
  std::sort(containers.begin(), containers.end(), [](const auto& a, const auto& b) { return a.created > b.created; });
  return containers;
}

namespace {

KnownNetwork known_network(const std::string& name, const std::string& shown_id, const Network& network) {
  KnownNetwork out{name, shown_id, "", ""};
  for (const IpamConfig& config : network.ipam()) {
    std::string& gateway = config.gateway().find(':') == std::string::npos ? out.gateway : out.ipv6_gateway;
    if (gateway.empty()) gateway = config.gateway();
  }
  return out;
}

}  // namespace

NetworkNames network_names(const ApiContext& context) {
  NetworkNames names;
  for (const LocalNetwork& network : context.networks.local_networks()) {
    KnownNetwork known = known_network(network.name, network.id, network.whole);
    if (known.gateway.empty()) known.gateway = network.gateway;
    names[network.whole.id().empty() ? network.name : network.whole.id()] = std::move(known);
  }
  const auto gateway = context.gateway();
  for (const NetworkPtr& network :
       gateway ? read(*gateway, [](const View& view) { return view.networks(); }) : context.networks.carried_networks())
    names[network->id()] = known_network(network->spec().name(), network->id(), *network);
  return names;
}

void put_size(Json& out, const ApiContext& context, const ContainerRecord& container) {
  const std::uint64_t written = context.live.written_bytes(container.id);
  const auto image = context.images.find(container.image_id);
  put(out, "SizeRw", written);
  out["SizeRootFs"] = written + (image ? image->size_bytes : 0);
}

// Where on the node each volume lies.
void put_volume_paths(Json& container, const ApiContext& context) {
  for (Json& mount : container["Mounts"])
    if (mount["Type"] == "volume")
      if (const auto volume = context.volumes.find(mount["Name"].get<std::string>()))
        mount["Source"] = volume->mountpoint;
}

LinkedNames linked_names(const ApiContext& context, const std::vector<ContainerRecord>& containers) {
  LinkedNames names;
  for (const ContainerRecord& container : containers) {
    if (!is_on_bridge(container)) continue;
    for (const ContainerLink& link : container.standalone->links)
      if (const auto other = context.containers.find(link.container))
        names.emplace(other->id, "/" + container.name + "/" + link.alias);
  }
  return names;
}

Json container_row(const ApiContext& context, const ContainerRecord& container, const NetworkNames& names) {
  Json out = container_summary(container, context.clock.now(), names);
  put_volume_paths(out, context);
  // The name has moved to another image. A task may run an image that never had the name of its spec here.
  const std::string named = context.images.id_of(container.image);
  const bool has_moved = named.empty() ? is_standalone(container) : named != container.image_id;
  if (has_moved && !container.image_id.empty()) out["Image"] = container.image_id;
  return out;
}

}  // namespace skein
