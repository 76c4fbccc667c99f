#include "runtime/volumes/volume_users.h"

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/containers/live_containers.h"

namespace skein {
namespace {

constexpr int kUserLooksMax = 100;
constexpr std::chrono::milliseconds kUserLookPause{20};

bool has_processes(const ContainerRecord& container) { return container.running || container.prepared; }

}  // namespace

std::vector<ContainerRecord> VolumeUsers::mounters(const std::string& volume) const {
  std::vector<ContainerRecord> found;
  for (const std::string& id : volumes_.mounters_of(volume))
    if (Result<ContainerRecord> container = containers_.find(id)) found.push_back(*std::move(container));
  return found;
}

std::vector<std::string> VolumeUsers::names_of_mounters(const std::string& volume) const {
  std::vector<std::string> names;
  for (const std::string& id : volumes_.mounters_of(volume)) {
    const Result<ContainerRecord> container = containers_.find(id);
    names.push_back(container ? container->name : "a container that is being created, or a copy of its files");
  }
  return names;
}

std::vector<ContainerRecord> VolumeUsers::of_plain(const std::string& volume) const {
  const auto is_it = [&](const Mount& mount) {
    return mount.type() == Mount::VOLUME && mount.source() == volume && !is_other_driver(mount.volume_driver());
  };
  std::vector<ContainerRecord> all = containers_.list();
  std::erase_if(all, [&](const auto& one) { return !has_processes(one) || std::ranges::none_of(one.mounts, is_it); });
  return all;
}

Result<void> VolumeUsers::check_ended(const std::vector<std::string>& ids) const {
  for (const std::string& id : ids) {
    const Result<ContainerRecord> container = containers_.find(id);
    if (!container) return Refusal{Errc::conflict, "a container is being created with it"};
    if (has_processes(*container)) return Refusal{Errc::conflict, "container " + container->name + " runs with it"};
  }
  return {};
}

// A container that has mounted the volume and has yet to start is waited for.
Result<void> VolumeUsers::stop_writes(const std::string& volume, bool kills) {
  Result<void> result;
  for (int look = 0; look < kUserLooksMax; ++look) {
    result = {};
    for (const ContainerRecord& container : mounters(volume)) {
      const Result<void> done =
          kills ? live_.signal(container.id, SIGKILL) : live_.pause_for(container.id, PauseCause::volume);
      if (!done && done.refusal().code == Errc::fault) look = kUserLooksMax;  // it has waited itself
      if (!done) result = done;
      if (kills) result = Refusal{Errc::conflict, "container " + container.name + " has not ended yet"};
    }
    if (result || !gate_.wait_for(kUserLookPause)) break;
  }
  return result;
}

void VolumeUsers::set_frozen(const std::string& volume, bool is_frozen) {
  freezer_.call([&] {
    auto& published = volumes_.drivers().built_in().frozen_volumes;
    std::set<std::string> frozen = *published.get();
    frozen.erase(volume);
    if (is_frozen) frozen.insert(volume);
    published.set(std::move(frozen));
  });
}

void VolumeUsers::stop() { volumes_.drivers().built_in().frozen_volumes.set({}); }

// A container is refused (conflict) if it has ended.
Result<void> VolumeUsers::thaw(const std::string& volume) {
  set_frozen(volume, false);
  Result<void> result;
  for (const ContainerRecord& container : mounters(volume)) {
    const Result<void> thawed = live_.end_pause(container.id, PauseCause::volume);
    if (!thawed && thawed.refusal().code == Errc::fault) result = thawed;
  }
  return result;
}

Result<void> VolumeUsers::run(const std::string& volume, VolumeUsersJob job) {
  switch (job) {
    case VolumeUsersJob::freeze:
      set_frozen(volume, true);
      return stop_writes(volume, false);
    case VolumeUsersJob::thaw:
      return thaw(volume);
    case VolumeUsersJob::kill: {
      Result<void> killed = stop_writes(volume, true);
      if (killed) set_frozen(volume, false);
      return killed;
    }
    case VolumeUsersJob::check:
      break;
  }
  for (const ContainerRecord& container : mounters(volume))
    if (is_standalone(container) && has_processes(container))
      return Refusal{Errc::conflict, "container " + container.name + " runs with volume " + volume};
  return {};
}

}  // namespace skein
