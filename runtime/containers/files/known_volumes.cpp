#include "runtime/containers/files/known_volumes.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <chrono>
#include <utility>

#include "events/base/files.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kPlacesPatience{500};

void keep_newest(std::optional<VolumePlace>& kept, const VolumePlace& place) {
  if (!kept || kept->index() < place.index()) kept = place;
}

}  // namespace

KnownVolumes::KnownVolumes(std::string file, HasData has_data)
    : file_{std::move(file)}, has_data_{std::move(has_data)} {
  StoredVolumePlaces stored;
  const std::string bytes = read_text(file_);
  if (!stored.ParseFromString(bytes)) {
    spdlog::error("volumes: file is damaged, owned volumes are unknown until the leader answers file={:?}", file_);
    return;
  }
  node_id_ = stored.node_id();
  digest_ = stored.digest();
  for (const VolumePlace& place : stored.places()) places_[place.volume()][place.service()] = place;
  for (const VolumePlace& place : stored.newer()) newer_[place.volume()] = place;
}

void KnownVolumes::set_member_file(std::string path) {
  const MutexLock lock{mutex_};
  member_file_ = std::move(path);
}

void KnownVolumes::set_node(const std::string& node_id) {
  const MutexLock lock{mutex_};
  if (std::exchange(node_id_, node_id) == node_id || (places_.empty() && newer_.empty())) return;
  places_.clear();
  newer_.clear();
  digest_ = 0;
  is_saved_ = false;
}

// A restored log uses indexes again, so a home that is logged while this node listens counts whatever its index.
void KnownVolumes::put(const VolumePlace& place, bool is_change) {
  const VolumePlace before = std::exchange(places_[place.volume()][place.service()], place);
  const auto newer = newer_.find(place.volume());
  if (newer == newer_.end() || place.node_id() != node_id_) return;
  if (place.index() > newer->second.index() || (is_change && place.index() != before.index())) newer_.erase(newer);
}

void KnownVolumes::note_newer_data(const std::map<std::string, ByService>& before) {
  for (const auto& [volume, by_service] : before)
    for (const auto& [service, place] : by_service) {
      if (place.node_id() != node_id_) continue;
      const Places now = find(volume);
      if (!now.here && now.elsewhere && now.elsewhere->index() < place.index()) newer_[volume] = place;
    }
}

void KnownVolumes::note_older_data(const std::string& volume) {
  const Places places = find(volume);
  if (places.here || !places.elsewhere || places.elsewhere->service().empty()) return;
  const auto newer = newer_.find(volume);
  const bool is_newest = newer == newer_.end() || newer->second.index() < places.elsewhere->index();
  if (is_newest && has_data_(volume)) newer_[volume] = *places.elsewhere;
}

void KnownVolumes::apply(const VolumePlaces& told) {
  const MutexLock lock{mutex_};
  if (told.digest() == digest_ || (!told.complete() && told.base_digest() != digest_)) return;
  const auto before = told.complete() ? std::exchange(places_, {}) : decltype(places_){};
  for (const VolumePlace& place : told.removed())
    if (places_[place.volume()].erase(place.service()); places_[place.volume()].empty()) places_.erase(place.volume());
  for (const VolumePlace& place : told.places()) put(place, !told.complete());
  note_newer_data(before);
  for (const VolumePlace& place : told.places()) note_older_data(place.volume());
  digest_ = told.digest();
  is_saved_ = false;
  changed_.notify_all();
}

void KnownVolumes::save() {
  const MutexLock lock{mutex_};
  if (is_saved_) return;
  StoredVolumePlaces stored;
  stored.set_node_id(node_id_);
  stored.set_digest(digest_);
  for (const auto& [volume, by_service] : places_)
    for (const auto& [service, place] : by_service) *stored.add_places() = place;
  for (const auto& [volume, place] : newer_) *stored.add_newer() = place;
  const Result<void> written = replace_file(file_, stored.SerializeAsString());
  is_saved_ = static_cast<bool>(written);
  if (!written) spdlog::warn("volumes: cannot store the places of volumes error={:?}", written.refusal().text);
}

VolumeHoldings KnownVolumes::holdings() const {
  const MutexLock lock{mutex_};
  VolumeHoldings holdings;
  holdings.set_digest(digest_);
  for (const auto& [volume, by_service] : places_)
    for (const auto& [service, place] : by_service)
      if (place.node_id() == node_id_ && !service.empty() && has_data_(volume)) *holdings.add_owned() = place;
  return holdings;
}

KnownVolumes::Places KnownVolumes::find(const std::string& volume) const {
  Places places;
  if (const auto newer = newer_.find(volume); newer != newer_.end()) {
    places.has_newer_here = newer->second.node_id() == node_id_;
    if (!places.has_newer_here) places.newer = newer->second;
  }
  const auto found = places_.find(volume);
  if (found == places_.end()) return places;
  for (const auto& [service, place] : found->second) {
    const bool is_here = place.node_id() == node_id_ && !service.empty();
    keep_newest(is_here ? places.here : places.elsewhere, place);
    if (is_here && place.is_needed()) keep_newest(places.needed_here, place);
  }
  return places;
}

KnownVolumes::Places KnownVolumes::places_of(const std::string& volume) const {
  const MutexLock lock{mutex_};
  if (places_.empty() && newer_.empty()) return {};
  return member_file_.empty() || ::access(member_file_.c_str(), F_OK) == 0 ? find(volume) : Places{};
}

void KnownVolumes::accept_older_data(const std::string& volume) {
  {
    const MutexLock lock{mutex_};
    if (newer_.erase(volume) == 0) return;
    is_saved_ = false;
  }
  save();
}

Result<void> KnownVolumes::check_patiently(const std::function<Result<void>()>& check) const {
  const auto deadline = std::chrono::steady_clock::now() + kPlacesPatience;
  const auto digest = [this] {
    const MutexLock lock{mutex_};
    return digest_;
  };
  for (;;) {
    const std::uint64_t checked = digest();
    Result<void> result = check();
    if (result) return result;
    const MutexLock lock{mutex_};
    while (digest_ == checked)
      if (!changed_.wait_until(mutex_, deadline)) return result;
    if (std::chrono::steady_clock::now() >= deadline) return result;
  }
}

}  // namespace skein
