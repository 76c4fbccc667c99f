#include "netmesh/dns/zone_digests.h"

#include <fmt/format.h>
#include <xxhash.h>

namespace skein::mesh {
namespace {

// Each part ends with its kind and its size, so that different lists of parts give different bytes.
void add_part(std::string& bytes, const google::protobuf::MessageLite& message, char kind) {
  const std::size_t begin = bytes.size();
  message.AppendPartialToString(&bytes);
  bytes += kind + std::to_string(bytes.size() - begin);
}

// Of this node's standalone containers, by network id.
std::map<std::string, std::string> container_parts(const WantedNetwork& wanted) {
  std::map<std::string, std::string> parts;
  for (const WantedSandbox& sandbox : wanted.sandboxes) {
    if (sandbox.names.empty()) continue;
    for (const TaskNetwork& attachment : sandbox.networks) {
      MeshTask container;
      container.mutable_names()->Assign(sandbox.names.begin(), sandbox.names.end());
      *container.add_networks() = attachment;
      add_part(parts[attachment.network_id()], container, 'c');
    }
  }
  return parts;
}

}  // namespace

ZoneDigests zone_digests(const WantedNetwork& wanted, const NetworkIndex& index) {
  std::map<std::string, std::string> containers = container_parts(wanted);
  ZoneDigests digests;
  std::string bytes;
  for (const auto& [id, overlay] : index.overlays) {
    if (overlay.network->spec().ingress()) continue;
    bytes = containers[id];
    add_part(bytes, *overlay.network, 'n');
    for (const MeshService* service : overlay.members) add_part(bytes, *service, 's');
    for (const auto& [service, group] : overlay.tasks->groups())
      bytes += fmt::format("{:x} {:x}g", group->digest.first, group->digest.second);
    const XXH128_hash_t hash = XXH3_128bits(bytes.data(), bytes.size());
    digests[id] = {hash.high64, hash.low64};
  }
  return digests;
}

}  // namespace skein::mesh
