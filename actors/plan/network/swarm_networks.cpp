#include "actors/plan/network/swarm_networks.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "events/views/copy_on_write.h"
#include "events/views/encoded_field.h"

namespace skein {
namespace {

using google::protobuf::RepeatedPtrField;

// The index of `id` in a list sorted by id, or the index at which to insert it.
template <class Item>
int place_in_list(const RepeatedPtrField<Item>& known, const std::string& id) {
  return static_cast<int>(std::ranges::lower_bound(known, id, {}, &Item::id) - known.begin());
}

template <class Item>
const Item* find_in_list(const RepeatedPtrField<Item>& known, const std::string& id) {
  const int at = place_in_list(known, id);
  return at < known.size() && known[at].id() == id ? &known[at] : nullptr;
}

// Removes `gone`, then replaces or inserts `told`. The list stays sorted by id.
template <class Item>
void take_list(RepeatedPtrField<Item>& known, const RepeatedPtrField<Item>& told,
               const RepeatedPtrField<std::string>& gone) {
  constexpr auto by_id = [](const Item* a, const Item* b) { return a->id() < b->id(); };
  for (const std::string& id : gone)
    if (const int at = place_in_list(known, id); at < known.size() && known[at].id() == id) known.DeleteSubrange(at, 1);
  std::vector<const Item*> fresh;
  for (const Item& item : told) {
    const int at = place_in_list(known, item.id());
    at < known.size() && known[at].id() == item.id() ? void(known[at] = item) : fresh.push_back(&item);
  }
  const int before = known.size();
  std::ranges::sort(fresh, by_id);
  for (const Item* item : fresh) *known.Add() = *item;
  std::inplace_merge(known.pointer_begin(), known.pointer_begin() + before, known.pointer_end(), by_id);
}

template <class Item>
void compare_lists(const RepeatedPtrField<Item>& before, const RepeatedPtrField<Item>& after,
                   RepeatedPtrField<Item>& told, RepeatedPtrField<std::string>& gone) {
  for (const Item& item : before)
    if (find_in_list(after, item.id()) == nullptr) *gone.Add() = item.id();
  for (const Item& item : after) {
    const Item* known = find_in_list(before, item.id());
    if (known == nullptr || known->SerializeAsString() != item.SerializeAsString()) *told.Add() = item;
  }
}

bool concerns_lists(const NetworkChanges& changes) {
  return !changes.nodes().empty() || !changes.nodes_gone().empty() || !changes.networks().empty() ||
         !changes.networks_gone().empty() || !changes.services().empty() || !changes.services_gone().empty() ||
         !changes.keys().empty() || changes.has_trust();
}

}  // namespace

SwarmNetworks::SwarmNetworks(NetworkState state) : index_{state.index()} {
  RepeatedPtrField<MeshTask> tasks;
  tasks.Swap(state.mutable_tasks());  // clear_tasks() would keep their memory
  for (const MeshTask& task : tasks) tasks_.put(std::make_shared<const PackedMeshTask>(task));
  state.clear_index();
  lists_->Swap(&state);
}

SwarmNetworks SwarmNetworks::with(const Changes& changes) const {
  SwarmNetworks next{*this};
  for (const auto& part : changes) {
    if (part->complete()) next.forget_all_but_kept(*part);
    next.index_ = part->index();
    if (concerns_lists(*part)) next.take_lists(*part);
    for (const std::string& id : part->tasks_gone()) next.tasks_.erase(id);
    for (const MeshTask& told : part->tasks()) {
      const MeshTaskPtr known = tasks_.find(told.id()), task = std::make_shared<const PackedMeshTask>(told);
      next.tasks_.put(known && known->bytes() == task->bytes() ? known : task);
    }
  }
  return next;
}

void SwarmNetworks::forget_all_but_kept(const NetworkChanges& changes) {
  lists_ = std::make_shared<NetworkState>();
  lists_->set_data_path_port(changes.data_path_port());
  std::set<std::string_view> kept;
  for (const TaskDigest& one : changes.kept()) kept.insert(one.network_id());
  const auto is_kept = [&kept](const TaskNetwork& network) { return kept.contains(network.network_id()); };
  const MeshTaskTable all = std::exchange(tasks_, {});
  if (kept.empty()) return;
  MeshTask unpacked;
  for (const PackedMeshTask* task : all.by_id())
    if (std::ranges::any_of(task->unpack(unpacked).networks(), is_kept)) tasks_.put(all.find(task->id()));
}

void SwarmNetworks::take_lists(const NetworkChanges& changes) {
  NetworkState& lists = copy_on_write(lists_);
  take_list(*lists.mutable_nodes(), changes.nodes(), changes.nodes_gone());
  take_list(*lists.mutable_networks(), changes.networks(), changes.networks_gone());
  take_list(*lists.mutable_services(), changes.services(), changes.services_gone());
  if (!changes.keys().empty()) *lists.mutable_keys() = changes.keys();
  if (changes.has_trust()) *lists.mutable_trust() = changes.trust();
}

std::string SwarmNetworks::encoded_state() const {
  NetworkState open{*lists_};
  open.set_index(index_);
  open.clear_keys();
  std::string bytes = open.SerializeAsString();
  for (const PackedMeshTask* task : tasks_.by_id()) append_field(NetworkState::kTasksFieldNumber, task->bytes(), bytes);
  return bytes;
}

std::string SwarmNetworks::encoded_changes_since(const SwarmNetworks& before) const {
  NetworkChanges changes;
  changes.set_index(index_);
  if (lists_ != before.lists_) {
    compare_lists(before.nodes(), nodes(), *changes.mutable_nodes(), *changes.mutable_nodes_gone());
    compare_lists(before.networks(), networks(), *changes.mutable_networks(), *changes.mutable_networks_gone());
    compare_lists(before.services(), services(), *changes.mutable_services(), *changes.mutable_services_gone());
    if (trust().SerializeAsString() != before.trust().SerializeAsString()) *changes.mutable_trust() = trust();
  }
  std::string bytes = changes.SerializeAsString();
  for (const auto& [old, task] : tasks_.changes_since(before.tasks_)) {
    if (!task)
      append_field(NetworkChanges::kTasksGoneFieldNumber, old->id(), bytes);
    else if (!old || old->bytes() != task->bytes())
      append_field(NetworkChanges::kTasksFieldNumber, task->bytes(), bytes);
  }
  return bytes;
}

}  // namespace skein
