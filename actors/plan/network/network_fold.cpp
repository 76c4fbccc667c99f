#include "actors/plan/network/network_fold.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace skein::plan {
namespace {

constexpr auto by_id = [](const auto* a, const auto* b) { return a->id() < b->id(); };

// Where `id` is in a list sorted by id, or would be.
template <class Item>
int place_of(const google::protobuf::RepeatedPtrField<Item>& known, const std::string& id) {
  const auto at = std::lower_bound(known.begin(), known.end(), id,
                                   [](const Item& item, const std::string& wanted) { return item.id() < wanted; });
  return static_cast<int>(at - known.begin());
}

// A change of one thing among thousands costs a search, and moves pointers at most.
template <class Item>
void take(google::protobuf::RepeatedPtrField<Item>& known, const google::protobuf::RepeatedPtrField<Item>& told,
          const google::protobuf::RepeatedPtrField<std::string>& gone) {
  for (const std::string& id : gone)
    if (const int at = place_of(known, id); at < known.size() && known[at].id() == id) known.DeleteSubrange(at, 1);
  std::vector<const Item*> fresh;
  for (const Item& item : told) {
    const int at = place_of(known, item.id());
    at < known.size() && known[at].id() == item.id() ? void(known[at] = item) : fresh.push_back(&item);
  }
  if (fresh.empty()) return;
  const int before = known.size();
  std::sort(fresh.begin(), fresh.end(), by_id);
  for (const Item* item : fresh) *known.Add() = *item;
  std::inplace_merge(known.pointer_begin(), known.pointer_begin() + before, known.pointer_end(), by_id);
}

void forget_all_but_kept(NetworkState& state, const NetworkChanges& changes) {
  std::set<std::string_view> kept;
  for (const TaskDigest& one : changes.kept()) kept.insert(one.network_id());
  const auto is_kept = [&kept](const TaskNetwork& network) { return kept.contains(network.network_id()); };
  NetworkState rest;
  for (MeshTask& task : *state.mutable_tasks())
    if (std::ranges::any_of(task.networks(), is_kept)) rest.add_tasks()->Swap(&task);
  state.Swap(&rest);
}

}  // namespace

void take_changes(NetworkState& state, const NetworkChanges& changes) {
  if (changes.complete()) {
    forget_all_but_kept(state, changes);
    state.set_data_path_port(changes.data_path_port());
  }
  state.set_index(changes.index());
  take(*state.mutable_nodes(), changes.nodes(), changes.nodes_gone());
  take(*state.mutable_networks(), changes.networks(), changes.networks_gone());
  take(*state.mutable_services(), changes.services(), changes.services_gone());
  take(*state.mutable_tasks(), changes.tasks(), changes.tasks_gone());
  if (!changes.keys().empty()) *state.mutable_keys() = changes.keys();
}

}  // namespace skein::plan
