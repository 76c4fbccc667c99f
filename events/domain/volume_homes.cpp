#include "events/domain/volume_homes.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "events/domain/backup.h"
#include "events/domain/local_moves.h"
#include "events/domain/plain_backups.h"
#include "events/domain/settings.h"
#include "events/domain/spec/owned_volumes.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/stamp.h"

namespace skein::volume_homes {
namespace {

// The position of the first home that is not before this one.
int position_of(const Storage& state, const std::string& volume, const std::string& service) {
  const auto is_before = [&](const VolumeHome& home) {
    return std::tie(home.volume(), home.service()) < std::tie(volume, service);
  };
  const auto& homes = state.volumes();
  return static_cast<int>(std::partition_point(homes.begin(), homes.end(), is_before) - homes.begin());
}

bool is_at(const Storage& state, int position, const std::string& volume, const std::string& service) {
  return position < state.volumes_size() && state.volumes(position).volume() == volume &&
         state.volumes(position).service() == service;
}

template <class Body>
VolumeHome& home_of(Storage& state, const Body& body) {
  const int position = position_of(state, body.volume(), body.service());
  auto& homes = *state.mutable_volumes();
  if (!is_at(state, position, body.volume(), body.service())) {
    VolumeHome& added = *homes.Add();
    added.set_volume(body.volume());
    added.set_service(body.service());
    std::rotate(homes.pointer_begin() + position, homes.pointer_end() - 1, homes.pointer_end());
  }
  return *homes.Mutable(position);
}

template <class To, class From>
void describe(To& to, const From& from) {
  to.set_volume(from.volume());
  to.set_service(from.service());
  to.set_node_id(from.node_id());
  to.set_hostname(from.hostname());
}

// `from` is nullptr if there was no home; `to` has no node if the data is given up.
void move_home(const Storage& state, const VolumeHome* from, const VolumeHome& to, Decision& decision) {
  if (from != nullptr && from->node_id() == to.node_id()) return;
  if (from != nullptr && !from->node_id().empty())
    describe(*decision.events.emplace_back(event_for(state.id())).mutable_volume_left_behind(), *from);
  if (!to.node_id().empty()) describe(*decision.events.emplace_back(event_for(state.id())).mutable_volume_placed(), to);
}

Result<void> check_new_home(const Storage& state, const VolumeHome& home) {
  if (home.volume().empty() || home.volume().size() > kNameMax || home.service().size() > kNameMax)
    return Refusal{Errc::invalid, "names of volumes and services have 1 to 255 characters"};
  if (state.volumes_size() < kHomesMax) return {};
  return Refusal{Errc::exhausted, "too many owned volumes: a cluster has at most " + std::to_string(kHomesMax)};
}

Result<void> check_one_node(const std::vector<const VolumeHome*>& homes) {
  std::string list;
  const VolumeHome* first = nullptr;
  bool differ = false;
  for (const VolumeHome* home : homes) {
    if (home->node_id().empty()) continue;
    if (first == nullptr) first = home;
    differ = differ || home->node_id() != first->node_id();
    list += (list.empty() ? "" : ", ") + home->service() + " on " + home->hostname();
  }
  if (!differ) return {};
  return Refusal{Errc::invalid,
                 "several services have a volume " + first->volume() + " (" + list + "): choose one with --service"};
}

}  // namespace

const VolumeHome* find(const Storage& state, const Key& key) {
  const int position = position_of(state, key.volume, key.service);
  return is_at(state, position, key.volume, key.service) ? &state.volumes(position) : nullptr;
}

std::vector<const VolumeHome*> of_volume(const Storage& state, const std::string& volume) {
  std::vector<const VolumeHome*> homes;
  for (int at = position_of(state, volume, {}); at < state.volumes_size() && state.volumes(at).volume() == volume; ++at)
    homes.push_back(&state.volumes(at));
  return homes;
}

std::uint64_t index_on_node(const Storage& state, const std::string& volume, const std::string& node_id) {
  std::uint64_t index = 0;
  for (const VolumeHome* home : of_volume(state, volume))
    if (home->node_id() == node_id) index = std::max(index, home->index());
  return index;
}

Decision record(const Storage& state, const std::vector<VolumeHome>& seen, const std::set<Key>& forget) {
  Decision decision;
  int room = kHomesMax - state.volumes_size();
  for (const Key& key : forget) {
    if (find(state, key) == nullptr) continue;
    VolumeForgotten& forgotten = *decision.events.emplace_back(event_for(state.id())).mutable_volume_forgotten();
    forgotten.set_volume(key.volume);
    forgotten.set_service(key.service);
    ++room;
  }
  for (const VolumeHome& home : seen) {
    const Key key{home.volume(), home.service()};
    const VolumeHome* known = forget.contains(key) ? nullptr : find(state, key);
    if (known == nullptr ? room-- > 0 : known->index() < home.index()) move_home(state, known, home, decision);
  }
  return decision;
}

Decision record_old_copy(const Storage& state, const VolumeMove& move) {
  Decision decision;
  for (const VolumeHome* home : of_volume(state, move.volume())) {
    if (home->node_id() != move.to()) continue;
    VolumeHome former = *home;
    former.set_node_id(move.from());
    former.set_hostname(move.from_hostname());
    move_home(state, &former, *home, decision);
  }
  return decision;
}

Result<Decision> decide(const Storage& state, const ReleaseVolume& command, const Node* to, bool service_exists) {
  std::vector<const VolumeHome*> homes = of_volume(state, command.volume());
  const auto other = std::ranges::max_element(
      homes, {}, [](const VolumeHome* home) { return home->node_id().empty() ? 0 : home->index(); });
  VolumeHome unused = other == homes.end() || to != nullptr ? VolumeHome{} : **other;  // by this service, so far
  if (!command.service().empty())
    std::erase_if(homes, [&](const VolumeHome* home) { return home->service() != command.service(); });
  unused.set_volume(command.volume());
  unused.set_service(command.service());
  if (homes.empty() && (to != nullptr ? !command.service().empty() : service_exists && !unused.node_id().empty())) {
    if (auto room = check_new_home(state, unused); !room) return room.refusal();
    homes.push_back(&unused);
  }
  if (homes.empty()) {
    const std::string owner =
        command.service().empty() ? "no service owns" : "service " + command.service() + " does not own";
    return Refusal{Errc::not_found, owner + " a volume " + command.volume() + "; see \"skein volume owners\""};
  }
  if (auto one = check_one_node(homes); !one) return one.refusal();
  Decision decision;
  for (const VolumeHome* home : homes) {
    VolumeHome next = *home;
    next.set_node_id(to == nullptr ? "" : to->id());
    next.set_hostname(to == nullptr ? "" : to->description().hostname());
    const bool has_rejoined = to != nullptr && next.hostname() == home->hostname() && to->id() != home->node_id();
    move_home(state, has_rejoined ? nullptr : home, next, decision);
  }
  return decision;
}

// A service that had several replicas before it was scaled to 0 may have them again.
Result<void> check_one_user(const Storage& state, const ClusterSpec& cluster, const Service* present,
                            const ServiceSpec& wanted, const std::function<bool(const VolumeHome&)>& is_mounted) {
  if (state.volumes().empty() || service::has_disposable_volumes(wanted)) return {};
  if (!settings::is_on(cluster, settings::kVolumesWait)) return {};
  const Service& before = present == nullptr ? Service::default_instance() : *present;
  const bool is_stopped = before.spec().has_replicated() && before.spec().replicated().replicas() == 0;
  for (const Mount& mount : wanted.task().container().mounts()) {
    const std::string name = service::volume_name(mount.source(), wanted.name(), 0);
    const VolumeHome* home = find(state, {name, wanted.name()});
    if (home == nullptr || home->node_id().empty() || !service::has_on_each_node(wanted, name) || is_mounted(*home) ||
        service::has_on_each_node(is_stopped ? before.previous_spec() : before.spec(), name))
      continue;
    return Refusal{Errc::conflict,
                   "service " + wanted.name() + " owns volume " + name + " on " + home->hostname() +
                       ", and further tasks would get an empty one or write to it at the same time; to give this "
                       "data up: skein volume release --service " +
                       wanted.name() + " " + name};
  }
  return {};
}

void evolve(Storage& state, const Event& event, const RecordHead& head) {
  if (event.has_volume_placed()) {
    VolumeHome& home = home_of(state, event.volume_placed());
    describe(home, event.volume_placed());
    home.clear_restore();
    home.set_index(head.index);
  } else if (event.has_volume_left_behind()) {
    VolumeHome& home = home_of(state, event.volume_left_behind());
    home.clear_node_id();
    home.clear_hostname();
    home.clear_restore();
    home.set_left_on(event.volume_left_behind().hostname());
    home.set_index(head.index);
  } else if (event.has_volume_forgotten()) {
    const VolumeForgotten& forgotten = event.volume_forgotten();
    const int position = position_of(state, forgotten.volume(), forgotten.service());
    if (is_at(state, position, forgotten.volume(), forgotten.service()))
      state.mutable_volumes()->DeleteSubrange(position, 1);
  } else if (plain_backups::is_about_plain_backup(event)) {
    plain_backups::evolve(state, event, head);
  } else if (event.has_backup_begun() || event.has_backup_ended()) {
    backup::evolve(*state.mutable_backup(), event, head);
  } else {
    local_moves::evolve(state, event, head);
  }
  stamp_changed(state, head);
}

}  // namespace skein::volume_homes
