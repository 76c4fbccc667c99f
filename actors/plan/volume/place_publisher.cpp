#include "actors/plan/volume/place_publisher.h"

#include <xxhash.h>

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "actors/plan/service/slots.h"
#include "events/domain/local_moves.h"
#include "events/domain/old_copies.h"
#include "events/domain/spec/owned_volumes.h"

namespace skein::plan {
namespace {

constexpr std::size_t kOldCopyNameBytesMax = 255;

std::uint64_t digest_of_place(const VolumePlace& place) {
  const std::string bytes = place.SerializeAsString();
  return XXH3_64bits(bytes.data(), bytes.size());
}

}  // namespace

void VolumePlacePublisher::on_storage() {
  const StoragePtr before = std::exchange(storage_, facts_.storage);
  const auto key_of = [](const VolumeHome& home) { return std::tie(home.volume(), home.service()); };
  auto old = before->volumes().begin();
  const auto end = before->volumes().end();
  for (const VolumeHome& home : storage_->volumes()) {
    for (; old != end && key_of(*old) < key_of(home); ++old) changed_.insert({old->volume(), old->service()});
    const bool is_known = old != end && key_of(*old) == key_of(home);
    if (!is_known || old->index() != home.index()) changed_.insert({home.volume(), home.service()});
    if (is_known) ++old;
  }
  for (; old != end; ++old) changed_.insert({old->volume(), old->service()});
}

void VolumePlacePublisher::on_service(const ServicePtr& service, bool removed) {
  const std::string& name = service->spec().name();
  const auto known = services_.find(name);
  if (removed || service->spec().task().container().mounts().empty()) {
    if (known == services_.end()) return;
    services_.erase(known);
  } else if (known == services_.end() || known->second->spec_version() != service->spec_version()) {
    services_[name] = service;
  } else {
    return;
  }
  for (const VolumeHome& home : storage_->volumes())
    if (home.service() == name) changed_.insert({home.volume(), name});
}

// Workers are not trusted, so their lists are bounded.
void VolumePlacePublisher::on_holdings(const std::string& node_id, const VolumeHoldings& holdings) {
  heard_[node_id] = holdings.digest();
  old_copies_.erase(node_id);
  for (const OldVolumeCopy& copy : holdings.old_copies()) {
    if (copy.name().size() > kOldCopyNameBytesMax || !old_copies::origin_of(copy.name())) continue;
    std::vector<OldVolumeCopy>& copies = old_copies_[node_id];
    if (copies.size() == volume_homes::kHomesMax) break;
    copies.emplace_back().set_name(copy.name());
    copies.back().set_used_at_ns(std::clamp<std::int64_t>(copy.used_at_ns(), 0, INT64_MAX - old_copies::kKeep_ns));
  }
}

// A home stays in the log when its service begins to have a volume on each node, but it has no meaning then.
std::optional<VolumePlace> VolumePlacePublisher::place_of(const Key& key) const {
  VolumePlace place;
  place.set_volume(key.volume);
  if (key.service.empty()) {
    const ClusterVolume* volume = facts_.volume(key.volume);
    if (volume == nullptr || volume->removing()) return std::nullopt;
    place.set_node_id(volume->owner());
    place.set_hostname(volume->owner_hostname());
    return place;
  }
  const VolumeHome* home = volume_homes::find(*storage_, key);
  if (home == nullptr || home->node_id().empty()) return std::nullopt;
  if (const auto service = services_.find(key.service); service != services_.end()) {
    if (service::has_on_each_node(service->second->spec(), key.volume)) return std::nullopt;
    place.set_is_needed(service::mounts_in_any_slot(service->second->spec(), key.volume));
  }
  place.set_service(key.service);
  place.set_node_id(home->node_id());
  place.set_hostname(home->hostname());
  place.set_index(home->index());
  return place;
}

VolumePlaces VolumePlacePublisher::take_changes() {
  VolumePlaces changes;
  changes.set_base_digest(digest_);
  for (const Key& key : std::exchange(changed_, {})) {
    const std::optional<VolumePlace> place = place_of(key);
    const auto before = places_.extract(key);
    const std::uint64_t change =
        (place ? digest_of_place(*place) : 0) ^ (before ? digest_of_place(before.mapped()) : 0);
    if (place) places_.emplace(key, *place);
    if (change == 0) continue;
    digest_ ^= change;
    VolumePlace& told = place ? (*changes.add_places() = *place) : *changes.add_removed();
    told.set_volume(key.volume);
    told.set_service(key.service);
  }
  changes.set_digest(digest_);
  return changes;
}

std::vector<VolumePlacePublisher::Message> VolumePlacePublisher::plan() {
  std::vector<Message> messages;
  if (VolumePlaces changes = take_changes(); changes.digest() != changes.base_digest()) {
    std::erase_if(followers_, [this](const std::string& id) { return facts_.placer.node(id) == nullptr; });
    if (!followers_.empty()) messages.push_back({std::move(changes), {followers_.begin(), followers_.end()}});
  }
  Message whole;
  for (const auto& [node_id, digest] : std::exchange(heard_, {})) {
    followers_.insert(node_id);
    if (digest != digest_) whole.nodes.push_back(node_id);
  }
  if (whole.nodes.empty()) return messages;
  whole.places.set_complete(true);
  whole.places.set_digest(digest_);
  for (const auto& [key, place] : places_) *whole.places.add_places() = place;
  messages.push_back(std::move(whole));
  return messages;
}

// A node starts a task only if it has the data, so a running task shows that the data exists.
bool VolumePlacePublisher::is_in_use(const std::string& volume, const std::string& node_id) const {
  return facts_.is_ready(node_id) && std::ranges::any_of(facts_.users_on(volume, node_id),
                                                         [](const WaitingTask* user) { return running(*user->task); });
}

// Not if the volume may have begun anew: it was created after the copy, or data of it was left behind.
bool VolumePlacePublisher::expires(const OldVolumeCopy& copy) const {
  const std::optional<old_copies::Origin> origin = old_copies::origin_of(copy.name());
  if (!origin || !origin->was_copied || !volume_homes::of_volume(*storage_, copy.name()).empty()) return false;
  const std::string& name = origin->volume;
  if (const ClusterVolume* volume = facts_.volume(name))
    return volume->created_at_ns() <= copy.used_at_ns() && !volume->has_opening() && is_in_use(name, volume->owner());
  const std::vector<const VolumeHome*> homes = volume_homes::of_volume(*storage_, name);
  const auto has_data = [&](const VolumeHome* home) {
    return home->left_on().empty() && is_in_use(name, home->node_id());
  };
  return !homes.empty() && std::ranges::all_of(homes, has_data) && facts_.plain.nodes_mounting(name).empty() &&
         local_moves::find(*storage_, name) == nullptr;
}

std::vector<OldVolumeCopy> VolumePlacePublisher::old_copies() const {
  std::vector<OldVolumeCopy> all;
  for (const auto& [node_id, copies] : old_copies_) {
    if (facts_.placer.node(node_id) == nullptr) continue;
    for (const OldVolumeCopy& copy : copies) {
      all.emplace_back(copy).set_hostname(facts_.hostname(node_id));
      all.back().set_expires(expires(copy));
    }
  }
  return all;
}

std::vector<VolumePlacePublisher::Message> VolumePlacePublisher::plan_expiry(std::int64_t now_ns) const {
  std::vector<Message> messages;
  for (const auto& [node_id, copies] : old_copies_) {
    Message message{{}, {node_id}};
    std::map<std::string, std::int64_t> newest_ns;  // by volume; only that copy is kept for the whole time
    const auto volume_of = [](const OldVolumeCopy& copy) { return copy.name().substr(0, copy.name().rfind('.')); };
    std::vector<OldVolumeCopy> expiring;
    std::ranges::copy_if(copies, std::back_inserter(expiring), [this](const auto& copy) { return expires(copy); });
    for (const OldVolumeCopy& copy : expiring)
      newest_ns[volume_of(copy)] = std::max(newest_ns[volume_of(copy)], copy.used_at_ns());
    for (const OldVolumeCopy& copy : expiring)
      if (copy.used_at_ns() + old_copies::kKeep_ns <= now_ns || copy.used_at_ns() < newest_ns[volume_of(copy)])
        message.places.add_expired(copy.name());
    if (!message.places.expired().empty()) messages.push_back(std::move(message));
  }
  return messages;
}

}  // namespace skein::plan
