// The part of Volumes that keeps the data which the log knows from being replaced by an empty volume, or removed.
#include <fmt/format.h>

#include <optional>

#include "events/base/files.h"
#include "runtime/containers/drivers/built_in_driver.h"
#include "runtime/containers/drivers/driver_volumes.h"
#include "runtime/containers/files/known_volumes.h"
#include "runtime/containers/files/volume_disks.h"
#include "runtime/containers/files/volumes.h"

namespace skein {
namespace {

constexpr const char* kHomeNameFile = "/home-name";  // beside _data

Refusal missing_disk(const std::string& name) {
  return {Errc::failed_precondition,
          fmt::format("volume {0} was on a disk that is not mounted; mount it, or, to use the files that are "
                      "there without it, type on this node: docker volume create {0}",
                      name)};
}

Refusal of_cluster_volume(const VolumePlace& place) {
  return {Errc::conflict,
          fmt::format("volume {0} {1}; \"skein volume move {0} NODE\" brings it to another", place.volume(),
                      place.node_id().empty() ? "has no node yet" : "is on node " + place.hostname())};
}

}  // namespace

Result<void> Volumes::check_home(const VolumeOnNode& home) const {
  if (!is_volume_name(home.name)) return {};
  const Result<Volume> volume = find(home.name);  // the record of a built-in one can outlast the cluster's volume
  const bool exists = volume && volume->driver != kBuiltInVolumeDriver && !is_placeholder(home.name);
  if (!home.elsewhere.empty()) {
    if (exists) return {};
    const ResourceLock lock = claims_.lock({NodeResource::Kind::volume, home.name});
    if (const DriverVolumes::Found of_plugin = others_->look_up(home.name); of_plugin && *of_plugin) return {};
    return Refusal{Errc::conflict, fmt::format("volume {0} is on {1}; to use an empty one on this node, type here: "
                                               "docker volume create {0}",
                                               home.name, home.elsewhere)};
  }
  if (exists && lacks_volume_disk(root_, home.name)) return missing_disk(home.name);
  if (auto here = absences_.check(home, exists); !here) return here;
  const std::optional<VolumePlace> newer = known_->places_of(home.name).newer;
  if (!newer || newer->index() < home.index || (volume && !volume->options.empty())) return {};
  return Refusal{Errc::failed_precondition,
                 fmt::format("volume {0} has newer data on {1}; to run the task there: skein volume release --node {1} "
                             "{0}; to use the older data, type on this node: docker volume create {0}",
                             home.name, newer->hostname())};
}

Result<void> Volumes::check_place(const Mount& mount) const {
  const std::string& name = mount.source();
  if (is_other_driver(mount.volume_driver()) || !mount.volume_options().empty()) return {};
  return known_->check_patiently([&]() -> Result<void> {
    const KnownVolumes::Places places = known_->places_of(name);
    if (!places.here && !places.elsewhere) return {};
    const Result<bool> is_of_cluster = mount.volume_driver().empty() && !find_local(name) ? is_built_in(name) : false;
    if (!is_of_cluster) return is_of_cluster.refusal();
    if (*is_of_cluster) return {};  // the driver decides
    if (places.here) return check_home({name, places.here->node_id(), places.here->index()});
    if (!places.elsewhere->service().empty())
      return check_home({.name = name, .node_id = {}, .elsewhere = places.elsewhere->hostname()});
    return find_local(name) ? Result<void>{} : of_cluster_volume(*places.elsewhere);
  });
}

Result<void> Volumes::check_present(const std::string& name) const {
  const Result<Volume> volume = find(name);
  if (volume && (is_placeholder(name) || !lacks_volume_disk(root_, name))) return {};
  if (volume) return missing_disk(name);
  return Refusal{Errc::failed_precondition,
                 fmt::format("get {0}: no such volume; put its folder back, or, to start with an empty one, type: "
                             "docker volume create {0}",
                             name)};
}

bool Volumes::is_lost(const std::string& name) const {
  return is_volume_name(name) && absences_.was_present(name) &&
         (!find(name) || is_placeholder(name) || lacks_volume_disk(root_, name));
}

void Volumes::set_home_name(const std::string& name, const std::string& in_log) const {
  if (home_name(name) != in_log && find_local(name)) (void)replace_file(dir(name) + kHomeNameFile, in_log);
}

std::string Volumes::home_name(const std::string& name) const {
  return read_file(dir(name) + kHomeNameFile).value_or(name);
}

bool Volumes::is_owned(const std::string& name) const {
  const KnownVolumes::Places places = known_->places_of(name);
  return places.here || places.has_newer_here || known_->places_of(home_name(name)).here;
}

// Removing a placeholder, or a volume with mount options, deletes none of the service's data.
Result<void> Volumes::check_removal(const std::string& name) const {
  if (const Result<Volume> volume = find_local(name); !volume || !volume->options.empty() || is_placeholder(name))
    return {};
  return known_->check_patiently([&]() -> Result<void> {
    std::optional<VolumePlace> place = known_->places_of(name).needed_here;
    if (!place) place = known_->places_of(home_name(name)).needed_here;
    if (!place) return {};
    const std::string typed = place->volume() == name ? name : "'" + place->volume() + "'";
    return Refusal{Errc::conflict, fmt::format("remove {0}: volume is in use - service {1} owns it on {2}; to give "
                                               "this data up: skein volume release --service {1} {3}",
                                               name, place->service(), place->hostname(), typed)};
  });
}

}  // namespace skein
