#include "runtime/containers/drivers/driver_volumes.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "runtime/containers/drivers/plugin_answers.h"
#include "runtime/system/work_pool.h"

namespace skein {
namespace {

using DriverPatience = VolumeDriver::Patience;

// The codes of a driver tell the store what has happened. To a client, each is a failure of the node, as with Docker.
Refusal driver_failure(const Refusal& why) { return {Errc::fault, why.text}; }

Volume with_record(Volume listed, const Volume& recorded) {
  if (listed.driver == kBuiltInVolumeDriver) return listed;  // the cluster keeps these
  listed.options = recorded.options;
  listed.labels = recorded.labels;
  listed.anonymous = recorded.anonymous;
  if (listed.created.ns == 0) listed.created = recorded.created;
  return listed;
}

}  // namespace

Refusal volume_name_taken(const std::string& name, const std::string& driver) {
  return {Errc::conflict, fmt::format("driver '{}' already has volume '{}': volume name must be unique", driver, name)};
}

DriverVolumes::DriverVolumes(const std::string& folder, PluginFolders plugins, ClaimRegistry& claims,
                             OnChange on_change)
    : on_change_{std::move(on_change)},
      drivers_{std::move(plugins)},
      records_{folder + "/volumes"},
      mounts_{folder + "/mounts", drivers_, records_, claims} {}

VolumeListing DriverVolumes::list(const std::function<bool(const std::string&)>& is_wanted) {
  std::map<std::string, Volume> recorded;
  std::vector<std::string> names = drivers_.candidates();
  for (Volume& volume : records_.list()) {
    if (std::ranges::find(names, volume.driver) == names.end()) names.push_back(volume.driver);
    recorded[volume.name] = volume;
  }
  std::erase_if(names, [&](const std::string& name) { return !is_wanted(name); });
  std::vector<Result<std::vector<Volume>>> lists(names.size(), std::vector<Volume>{});
  run_in_parallel(names.size(), [&](std::size_t n) { lists[n] = drivers_.named(names[n]).list(); });
  VolumeListing listing;
  for (std::size_t n = 0; n < names.size(); ++n) {
    if (!lists[n]) {
      if (lists[n].refusal().code != Errc::unimplemented)
        listing.warnings.push_back("list " + names[n] + ": " + lists[n].refusal().text);
      for (const auto& [name, volume] : recorded)
        if (volume.driver == names[n]) listing.volumes.push_back(volume);
      continue;
    }
    for (Volume& volume : *lists[n]) {
      const auto known = recorded.find(volume.name);
      if (known == recorded.end())
        listing.volumes.push_back(std::move(volume));
      else if (known->second.driver == volume.driver)
        listing.volumes.push_back(with_record(std::move(volume), known->second));
    }
  }
  return listing;
}

DriverVolumes::Found DriverVolumes::record(Volume volume, Change change) {
  if (const Result<void> saved = records_.save(volume); !saved) return saved.refusal();
  on_change_(volume, change);
  return std::optional{std::move(volume)};
}

void DriverVolumes::forget(const Volume& volume, Change change) {
  records_.forget(volume.name);
  on_change_(volume, change);
}

// A plugin reports a failure of its storage just as it reports a missing volume. Without its record, the name would get
// an empty local volume at its next use, so the list has to agree.
DriverVolumes::Found DriverVolumes::confirm(const Volume& recorded) {
  VolumeDriver& driver = drivers_.named(recorded.driver);
  Result<Volume> volume = driver.get(recorded, DriverPatience::start);
  if (volume) return std::optional{*std::move(volume)};
  if (volume.refusal().code != Errc::not_found) return driver_failure(volume.refusal());
  const Result<std::vector<Volume>> all = driver.list();
  if (!all || std::ranges::find(*all, recorded.name, &Volume::name) != all->end())
    return driver_failure(volume.refusal());
  if (recorded.driver != kBuiltInVolumeDriver)
    spdlog::warn(
        "volumes: a plugin has lost a volume; a mount without a driver gets an empty local one volume={:?} "
        "driver={:?}",
        recorded.name, recorded.driver);
  forget(recorded, Change::forgotten);
  return std::optional<Volume>{};
}

DriverVolumes::Found DriverVolumes::search(const std::string& name) {
  const std::vector<std::string> names = drivers_.candidates();
  const Volume wanted{.name = name, .options = {}};
  std::vector<Result<Volume>> answers(names.size(), wanted);
  run_in_parallel(names.size(), [&](std::size_t n) {
    answers[n] = drivers_.named(names[n]).get(wanted, DriverPatience::short_answer);
  });
  for (std::size_t n = 0; n < names.size(); ++n) {
    if (answers[n]) return record(*std::move(answers[n]), Change::found);
    const Refusal& why = answers[n].refusal();
    if (why.code == Errc::not_found || why.code == Errc::unimplemented) continue;
    if (names[n] == kBuiltInVolumeDriver) return why;  // an empty local volume would hide the swarm's for good
    spdlog::warn("volumes: plugin skipped in the search for a volume volume={:?} error={:?}", name, why.text);
  }
  return std::optional<Volume>{};
}

DriverVolumes::Found DriverVolumes::look_up(const std::string& name) {
  if (!is_driver_volume_name(name)) return std::optional<Volume>{};
  const std::optional<Volume> recorded = records_.find(name);
  return recorded ? confirm(*recorded) : search(name);
}

// The record comes first, so that a volume whose creation was interrupted still has its labels.
DriverVolumes::Found DriverVolumes::create(const Volume& wanted) {
  if (const Result<void> known = drivers_.check(wanted.driver); !known) return known.refusal();
  if (!is_driver_volume_name(wanted.name))
    return invalid(
        fmt::format("the name of a volume must be UTF-8 without control characters, and at most {} bytes long",
                    kDriverVolumeNameMax));
  VolumeDriver& driver = drivers_.named(wanted.driver);
  Result<Volume> there = driver.get(wanted, DriverPatience::start);
  const Change change = wanted.driver == kBuiltInVolumeDriver ? Change::found : Change::created;
  if (there) return record(*std::move(there), change);
  if (there.refusal().code != Errc::not_found) return driver_failure(there.refusal());
  if (const Result<void> saved = records_.save(wanted); !saved) return saved.refusal();
  if (const Result<void> created = driver.create(wanted); !created) {
    if (created.refusal().code != Errc::outcome_unknown) records_.forget(wanted.name);
    return driver_failure(created.refusal());
  }
  Result<Volume> created = driver.get(wanted, DriverPatience::answer);
  if (created) return record(*std::move(created), Change::created);
  return record(wanted, Change::created);
}

DriverVolumes::Found DriverVolumes::find_or_create(const Volume& wanted) {
  if (const std::optional<Volume> recorded = records_.find(wanted.name)) {
    Found there = confirm(*recorded);
    if (!there) return there;
    const bool is_same_driver = wanted.driver.empty() || wanted.driver == recorded->driver;
    if (there->has_value()) return is_same_driver ? there : volume_name_taken(wanted.name, recorded->driver);
  }
  if (is_other_driver(wanted.driver)) return create(wanted);
  if (wanted.driver.empty() && !wanted.anonymous) return look_up(wanted.name);
  return std::optional<Volume>{};
}

Result<void> DriverVolumes::remove(const std::string& name, bool force) {
  if (const std::set<std::string> users = mounts_.users_after_unmounts(name); !users.empty())
    return Refusal{Errc::conflict, "volume is in use by a copy of a container's files"};
  const Found found = look_up(name);
  const std::optional<Volume> volume = records_.find(name);
  if (!volume) return found ? Refusal{Errc::not_found, "no such volume"} : found.refusal();
  const Result<void> removed = found ? drivers_.named(volume->driver).remove(*volume) : found.refusal();
  if (removed || (force && !drivers_.check(volume->driver))) mounts_.forget(name);
  if (removed || force) forget(*volume, removed ? Change::removed : Change::forgotten);
  if (removed) return {};
  const char* const remark = force ? "; this node has forgotten the volume, but its driver may still have it" : "";
  return Refusal{Errc::fault, removed.refusal().text + remark};
}

}  // namespace skein
