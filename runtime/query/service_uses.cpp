#include "runtime/query/service_uses.h"

#include <string_view>
#include <utility>

#include "events/domain/spec/owned_volumes.h"
#include "events/domain/spec/route_labels.h"

namespace skein {
namespace {

// False: the mount names no cluster volume.
bool add_cluster_volume_use(const Service& user, const std::string& source, VolumeUses& uses) {
  if (!source.contains("{{")) {
    const auto named = uses.of_cluster_volumes.find(source);
    if (named != uses.of_cluster_volumes.end()) named->second.insert(user.id());
    return named != uses.of_cluster_volumes.end();
  }
  bool names_one = false;
  for (auto& [name, users] : uses.of_cluster_volumes) {
    if (!service::names_in_any_slot(source, user.spec().name(), name)) continue;
    users.insert(user.id());
    names_one = true;
  }
  return names_one;
}

}  // namespace

std::vector<ServiceUse> uses_of(const Service& service) {
  const ServiceSpec& spec = service.spec();
  std::vector<ServiceUse> uses;
  for (const FileReference& file : spec.task().container().secrets()) uses.push_back({Aggregate::secret, {file.id()}});
  for (const FileReference& file : spec.task().container().configs()) uses.push_back({Aggregate::config, {file.id()}});
  for (const auto& network : spec.task().networks().empty() ? spec.networks() : spec.task().networks())
    uses.push_back({Aggregate::network, {network.target()}});
  for (const auto& address : service.endpoint().virtual_ips())
    uses.push_back({Aggregate::network, {address.network_id()}});
  for (const RouteSpec& each : route::routes_of(spec)) {
    for (const std::string* typed : {&each.passwords(), &each.certificate()})
      if (!typed->empty()) uses.push_back({Aggregate::secret, route::file_names(spec, *typed)});
    if (!each.maintenance_page().empty())
      uses.push_back({Aggregate::config, route::file_names(spec, each.maintenance_page())});
  }
  return uses;
}

VolumeUses volume_uses(const std::vector<ServicePtr>& services, const std::vector<Object>& cluster_volumes,
                       const Storage& storage) {
  VolumeUses uses;
  for (const Object& volume : cluster_volumes) uses.of_cluster_volumes.try_emplace(volume.name());
  std::map<std::string_view, std::vector<const VolumeHome*>> homes;  // by service
  for (const VolumeHome& home : storage.volumes()) homes[home.service()].push_back(&home);
  for (const ServicePtr& each : services)
    for (const Mount& mount : each->spec().task().container().mounts()) {
      const bool is_named =
          (mount.type() == Mount::VOLUME || mount.type() == Mount::CLUSTER) && !mount.source().empty();
      if (!is_named || add_cluster_volume_use(*each, mount.source(), uses)) continue;
      NodeVolumeUse use{
          mount.source(), mount.volume_driver().empty() ? "local" : mount.volume_driver(), each->id(), {}, {}};
      for (const VolumeHome* home : homes[each->spec().name()]) {
        if (!service::names_in_any_slot(mount.source(), home->service(), home->volume())) continue;
        if (!home->hostname().empty()) use.homes.insert(home->hostname());
        if (!home->left_on().empty()) use.left_on.insert(home->left_on());
      }
      uses.of_node_volumes.push_back(std::move(use));
    }
  return uses;
}

}  // namespace skein
