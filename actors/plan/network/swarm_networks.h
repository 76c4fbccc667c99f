// SwarmNetworks: what a node knows of the swarm's networks, which is the fold of the leader's changes. It has the
// contents of a NetworkState (events/proto/mesh.proto), with lists that are sorted by id. Pure.
//
// A value never changes. with() makes the next one, which shares all tasks that are the same, also those that a new
// session repeats. Taking the same changes twice gives the same contents. Threads: any.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/plan/network/mesh_task_table.h"
#include "events/proto/mesh.pb.h"

namespace skein {

class SwarmNetworks {
 public:
  using Changes = std::vector<std::shared_ptr<const NetworkChanges>>;

  SwarmNetworks() = default;
  explicit SwarmNetworks(NetworkState state);  // REQUIRES: its lists are sorted, except that of the tasks
  SwarmNetworks with(const Changes& changes) const;

  std::uint64_t index() const { return index_; }
  std::uint32_t data_path_port() const { return lists_->data_path_port(); }
  const auto& nodes() const { return lists_->nodes(); }
  const auto& networks() const { return lists_->networks(); }
  const auto& services() const { return lists_->services(); }
  const MeshTrust& trust() const { return lists_->trust(); }
  const auto& keys() const { return lists_->keys(); }
  const MeshTaskTable& tasks() const { return tasks_; }

  // These two leave out the keys.
  std::string encoded_state() const;  // a NetworkState
  // A NetworkChanges. REQUIRES: `before` has the same data path port.
  std::string encoded_changes_since(const SwarmNetworks& before) const;

 private:
  void forget_all_but_kept(const NetworkChanges& changes);
  void take_lists(const NetworkChanges& changes);

  std::uint64_t index_ = 0;
  // Without the index and the tasks. Shared until nodes, networks, services or keys change.
  std::shared_ptr<NetworkState> lists_ = std::make_shared<NetworkState>();
  MeshTaskTable tasks_;
};

}  // namespace skein
