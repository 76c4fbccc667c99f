#include "actors/plan/placement/volume_homes.h"

#include <algorithm>
#include <utility>

#include "actors/plan/placement/constraint.h"
#include "events/domain/service.h"
#include "events/domain/settings.h"

namespace skein::plan {
namespace {

constexpr std::size_t kHomesPerRecord = 1000;

bool has_started(const Task& task) {
  const TaskState state = task.status().state();
  return task.running_since_ns() != 0 || state == TASK_STARTING || state == TASK_COMPLETE || state == TASK_FAILED;
}

bool is_on_its_node(const Task& task) { return task.status().state() >= TASK_ASSIGNED && !ended(task); }

}  // namespace

void VolumeHomes::set_storage(StoragePtr storage) {
  storage_ = std::move(storage);
  std::erase_if(adopted_, [this](const Key& key) { return volume_homes::find(*storage_, key) == nullptr; });
  std::erase_if(unlogged_, [this](const auto& entry) {
    const VolumeHome* logged = volume_homes::find(*storage_, entry.first);
    return logged != nullptr && logged->index() > entry.second.index();
  });
}

bool VolumeHomes::set_service(const ServicePtr& service, bool removed) {
  const auto keys = by_service_.find(service->spec().name());
  if (removed || (keys == by_service_.end() && service::local_volumes(service->spec(), 1).empty())) {
    named_.erase(service->spec().name());
    return services_.erase(service->id()) > 0;
  }
  services_[service->id()] = named_[service->spec().name()] = service;
  if (keys != by_service_.end())
    for (const Key& key : keys->second) review(key);
  return true;
}

void VolumeHomes::set_task(const TaskPtr& task, const SpecPtr& spec, bool removed, bool seeding) {
  if (!spec) return;
  for (service::LocalVolume& volume : service::local_volumes(spec->spec(), task->slot())) {
    const Key key{volume.name, spec->spec().name()};
    Users& users = users_[key];
    const User& user = users[task->id()] = {task, std::move(volume)};
    by_service_[key.service].insert(key);
    const bool owned = owns(user);
    if (removed) users.erase(task->id());
    if (users.empty()) {
      users_.erase(key);
      by_service_[key.service].erase(key);
      if (by_service_[key.service].empty()) by_service_.erase(key.service);
    } else if (owned && !seeding) {
      review(key);
    }
  }
}

void VolumeHomes::seeded() {
  for (const auto& [key, users] : users_) review(key);
}

void VolumeHomes::set_node(const std::string& id, const Node* node) {
  if (const auto before = mounted_on_.extract(id))
    for (const std::string& volume : before.mapped())
      if (mounting_[volume].erase(id); mounting_[volume].empty()) mounting_.erase(volume);
  if (node == nullptr) return void(node_ids_.erase(id));
  node_ids_.insert(id);
  for (const std::string& volume : node->description().mounted_volumes()) {
    mounting_[volume].insert(id);
    mounted_on_[id].push_back(volume);
  }
}

void VolumeHomes::driver_has(const std::string& volume, bool exists, bool is_open) {
  if (!exists) return void(of_driver_.erase(volume));
  of_driver_.insert(volume);
  if (!is_open) return;
  for (const VolumeHome* home : volume_homes::of_volume(*storage_, volume)) adopted_.insert({volume, home->service()});
}

const std::set<std::string>& VolumeHomes::nodes_mounting(const std::string& volume) const {
  static const std::set<std::string> kNone;
  const auto nodes = mounting_.find(volume);
  return nodes == mounting_.end() ? kNone : nodes->second;
}

bool VolumeHomes::waits() const { return settings::is_on(cluster_->spec(), settings::kVolumesWait); }

const VolumeHome* VolumeHomes::find(const Key& key) const {
  const auto unlogged = unlogged_.find(key);
  return unlogged != unlogged_.end() ? &unlogged->second : volume_homes::find(*storage_, key);
}

bool VolumeHomes::owns(const User& user) const {
  const auto service = services_.find(user.task->service_id());
  return service != services_.end() && service::owns(service->second->spec(), user.volume) &&
         !of_driver_.contains(user.volume.name);
}

// The task that shows where the data is: the newest wanted one that has started, unless such tasks are on several
// nodes, as during a move or after scaling down. Without a home, one that was stopped is enough.
const Task* VolumeHomes::witness(const Users& users, bool has_home) const {
  const Task* current = nullptr;
  const Task* former = nullptr;
  for (const auto& [id, user] : users) {
    const Task& task = *user.task;
    if (!has_started(task) || !owns(user)) continue;
    if (wanted(task) && current != nullptr && current->node_id() != task.node_id() && live(task) && live(*current))
      return nullptr;
    const Task*& newest = wanted(task) ? current : former;
    if (newest == nullptr || std::pair{live(task), task.revision()} > std::pair{live(*newest), newest->revision()})
      newest = &task;
  }
  return current != nullptr || has_home ? current : former;
}

void VolumeHomes::review(const Key& key) {
  if (const Task* task = witness(users_.at(key), find(key) != nullptr)) see(key, *task);
}

void VolumeHomes::see(const Key& key, const Task& task) {
  const VolumeHome* known = find(key);
  if (known != nullptr && (known->node_id() == task.node_id() || known->index() >= task.revision())) return;
  const Node* node = find_node_(task.node_id());
  if (node == nullptr) return;
  const VolumeHome* logged = volume_homes::find(*storage_, key);
  if (logged != nullptr && logged->node_id() == node->id()) return void(unlogged_.erase(key));
  note_home(key, *node, task.revision());
}

void VolumeHomes::note_home(const Key& key, const Node& node, std::uint64_t index) {
  VolumeHome& home = unlogged_[key];
  home.set_volume(key.volume);
  home.set_service(key.service);
  home.set_node_id(node.id());
  home.set_hostname(node.description().hostname());
  home.set_index(index);
}

// Workers are not trusted, so they cannot fill the list and displace other homes.
void VolumeHomes::recover(const Key& key, const std::string& node_id) {
  const Node* node = find_node_(node_id);
  const bool has_room = storage_->volumes_size() + std::ssize(unlogged_) < volume_homes::kHomesMax;
  const auto is_name = [](const std::string& name) { return !name.empty() && name.size() <= volume_homes::kNameMax; };
  if (node != nullptr && has_room && is_name(key.volume) && is_name(key.service) && find(key) == nullptr &&
      !of_driver_.contains(key.volume))
    note_home(key, *node, node->revision());
}

// A node that does not answer may have started its task.
void VolumeHomes::see_unanswered(const Key& key) {
  for (const auto& [id, user] : users_.at(key)) {
    const Task& task = *user.task;
    if (!live(task) || task.desired() < TASK_RUNNING || !is_on_its_node(task) || !owns(user)) continue;
    const Node* node = find_node_(task.node_id());
    if (node != nullptr && node->status().state() != NodeStatus::READY) see(key, task);
  }
}

// Not the data that this service has given up. If no home is suitable, the task waits for one rather than getting an
// empty volume. But two services that write, and can never be on one node, each have their own: `may_have_own`.
const VolumeHome* VolumeHomes::shared_home(const Key& key, bool may_have_own,
                                           const std::function<bool(const Node&)>& suitable) const {
  std::vector<const VolumeHome*> homes;
  for (auto at = unlogged_.lower_bound({key.volume, {}}); at != unlogged_.end() && at->first.volume == key.volume; ++at)
    homes.push_back(&at->second);
  for (const VolumeHome* logged : volume_homes::of_volume(*storage_, key.volume))
    homes.push_back(find({key.volume, logged->service()}));
  std::ranges::stable_sort(homes, std::greater{}, &VolumeHome::index);
  const VolumeHome* own = find(key);
  for (const VolumeHome* other : homes) {
    const Node* node = find_node_(other->node_id());
    if (node != nullptr && suitable(*node) && (own == nullptr || own->left_on() != other->hostname())) return other;
  }
  if (own != nullptr || homes.empty() || !waits()) return nullptr;
  std::vector<const Node*> candidates;
  for (const std::string& id : node_ids_)
    if (const Node* node = may_have_own ? find_node_(id) : nullptr; node != nullptr && suitable(*node))
      candidates.push_back(node);
  for (const VolumeHome* other : homes) {
    if (other->node_id().empty()) continue;
    const auto owner = named_.find(other->service());
    if (owner == named_.end()) return other;
    if (service::has_on_each_node(owner->second->spec(), key.volume)) continue;
    const Constraints constraints{owner->second->spec().task().placement()};
    if (!may_have_own || std::ranges::any_of(candidates, [&](auto node) { return constraints.satisfied_by(*node); }))
      return other;
  }
  return nullptr;
}

std::vector<VolumeHomes::Followed> VolumeHomes::followed_by(const Task& task, const SpecVersion& spec,
                                                            const std::function<bool(const Node&)>& suitable) {
  std::vector<Followed> followed;
  const auto service = services_.find(task.service_id());
  if (service == services_.end()) return followed;
  for (service::LocalVolume& volume : service::local_volumes(spec.spec(), task.slot())) {
    const Key key{volume.name, spec.spec().name()};
    if (!service::follows(service->second->spec(), volume) || !users_.contains(key) || of_driver_.contains(key.volume))
      continue;
    see_unanswered(key);
    const VolumeHome* home = find(key);
    if (home == nullptr || home->node_id().empty())
      home = shared_home(key, volume.writable && !service::is_job(spec.spec()), suitable);
    followed.push_back({std::move(volume), home == nullptr ? VolumeHome{} : *home});
  }
  return followed;
}

std::vector<VolumeHomes::Use> VolumeHomes::uses_of(const std::string& volume) const {
  std::vector<Use> uses;
  for (auto at = users_.lower_bound({volume, {}}); at != users_.end() && at->first.volume == volume; ++at) {
    for (const auto& [id, user] : at->second) {
      const Task& task = *user.task;
      const auto service = services_.find(task.service_id());
      const bool exists = service != services_.end();
      uses.push_back({&task, user.volume.writable && is_on_its_node(task) && !(exists && wanted(task)),
                      exists && service::follows(service->second->spec(), user.volume)});
    }
  }
  return uses;
}

VolumeHomes::Changes VolumeHomes::changes() const {
  Changes changes{{}, adopted_};
  for (auto at = unlogged_.begin(); at != unlogged_.end() && changes.seen.size() < kHomesPerRecord; ++at) {
    const auto& [key, home] = *at;
    changes.seen.push_back(home);
    const VolumeHome* before = volume_homes::find(*storage_, key);
    const std::set<std::string>& sharing = nodes_mounting(key.volume);
    if (before != nullptr && sharing.contains(before->node_id()) && sharing.contains(home.node_id()))
      changes.forget.insert(key);  // no data is left behind
  }
  make_room(changes);
  return changes;
}

// At the limit, the oldest homes that no task uses are forgotten.
void VolumeHomes::make_room(Changes& changes) const {
  const auto is_new = [&](const VolumeHome& home) {
    return volume_homes::find(*storage_, {home.volume(), home.service()}) == nullptr;
  };
  const auto surplus = std::ranges::count_if(changes.seen, is_new) + storage_->volumes_size() - volume_homes::kHomesMax;
  if (surplus <= 0) return;
  std::vector<std::pair<std::uint64_t, Key>> unused;
  for (const VolumeHome& home : storage_->volumes())
    if (Key key{home.volume(), home.service()}; !users_.contains(key))
      unused.emplace_back(home.index(), std::move(key));
  std::ranges::sort(unused);
  unused.resize(std::min(unused.size(), static_cast<std::size_t>(surplus)));
  for (auto& [index, key] : unused) changes.forget.insert(std::move(key));
}

}  // namespace skein::plan
