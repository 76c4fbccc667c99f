#include "tests/support/network_fold.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace skein::plan {
namespace {

template <class Item>
void fold_list(google::protobuf::RepeatedPtrField<Item>& known, const google::protobuf::RepeatedPtrField<Item>& told,
               const google::protobuf::RepeatedPtrField<std::string>& gone) {
  if (told.empty() && gone.empty()) return;
  std::map<std::string, Item> by_id;
  for (Item& item : known) by_id[item.id()].Swap(&item);
  for (const std::string& id : gone) by_id.erase(id);
  for (const Item& item : told) by_id[item.id()] = item;
  known.Clear();
  for (auto& [id, item] : by_id) known.Add()->Swap(&item);
}

void forget_all_but_kept(NetworkState& state, const NetworkChanges& changes) {
  std::set<std::string> kept;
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
  fold_list(*state.mutable_nodes(), changes.nodes(), changes.nodes_gone());
  fold_list(*state.mutable_networks(), changes.networks(), changes.networks_gone());
  fold_list(*state.mutable_services(), changes.services(), changes.services_gone());
  fold_list(*state.mutable_tasks(), changes.tasks(), changes.tasks_gone());
  if (changes.has_trust()) *state.mutable_trust() = changes.trust();
  if (!changes.keys().empty()) *state.mutable_keys() = changes.keys();
}

}  // namespace skein::plan
