#include "tests/netmesh/network_steps.h"

#include <map>
#include <string>
#include <utility>

#include "actors/plan/network/network_fold.h"

namespace skein::mesh {
namespace {

template <class List>
void list_difference(const List& before, const List& after, List& told,
                     google::protobuf::RepeatedPtrField<std::string>& gone) {
  std::map<std::string, std::string> known;
  for (const auto& item : before) known[item.id()] = item.SerializeAsString();
  for (const auto& item : after) {
    const auto same = known.extract(item.id());
    if (same.empty() || same.mapped() != item.SerializeAsString()) *told.Add() = item;
  }
  for (const auto& [id, bytes] : known) *gone.Add() = id;
}

}  // namespace

void NetworkSteps::take(WantedNetwork& wanted) {
  const NetworkState& after = *wanted.state;
  const auto changes = std::make_shared<NetworkChanges>();
  changes->set_index(after.index());
  changes->set_data_path_port(after.data_path_port());
  changes->set_complete(after.data_path_port() != newest_->data_path_port() ||
                        after.keys().empty() != newest_->keys().empty());
  const NetworkState& before = changes->complete() ? NetworkState::default_instance() : *newest_;
  list_difference(before.nodes(), after.nodes(), *changes->mutable_nodes(), *changes->mutable_nodes_gone());
  list_difference(before.networks(), after.networks(), *changes->mutable_networks(), *changes->mutable_networks_gone());
  list_difference(before.services(), after.services(), *changes->mutable_services(), *changes->mutable_services_gone());
  list_difference(before.tasks(), after.tasks(), *changes->mutable_tasks(), *changes->mutable_tasks_gone());
  *changes->mutable_keys() = after.keys();
  const auto folded = std::make_shared<NetworkState>(*newest_);
  skein::plan::take_changes(*folded, *changes);
  earlier_ = std::exchange(newest_, folded);
  wanted.state = newest_;
  wanted.step = {earlier_, {changes}};
}

}  // namespace skein::mesh
