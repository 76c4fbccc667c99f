// Volume homes: on which node the data of each owned volume is (spec/owned_volumes.h). Part of Storage.
//
//   (scheduler)    VolumePlaced, after VolumeLeftBehind if it was on another node | VolumeForgotten
//   ReleaseVolume -> VolumeLeftBehind, and VolumePlaced if the command names a node
//
// A home is named by the volume and the service's name, so it outlasts the service: two services may each have a volume
// "data" on different nodes, and a stack that is removed and deployed again finds its data. Pure.
#pragma once
#include <compare>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "events/domain/decision.h"
#include "events/proto/state.pb.h"

namespace skein::volume_homes {

inline constexpr int kHomesMax = 10'000;
inline constexpr std::size_t kNameMax = 255;  // of volumes and services

struct Key {
  std::string volume, service;
  auto operator<=>(const Key&) const = default;
};

const VolumeHome* find(const Storage& state, const Key& key);                               // nullptr: there is none
std::vector<const VolumeHome*> of_volume(const Storage& state, const std::string& volume);  // of all services
// The newest index of the volume's homes on this node; 0: it has none there.
std::uint64_t index_on_node(const Storage& state, const std::string& volume, const std::string& node_id);

// Logs where tasks have used volumes. `index` of each is that of the record that shows the use: a home that was changed
// after that record stays. One that is in both lists moves without leaving data behind. Homes beyond kHomesMax are not
// logged.
Decision record(const Storage& state, const std::vector<VolumeHome>& seen, const std::set<Key>& forget);
// Logs that the source of a completed move has kept its data. The homes stay on the receiver.
Decision record_old_copy(const Storage& state, const VolumeMove& move);
// `to`: the node of command.node_id, or nullptr. Refused: several slots own it, on different nodes; none does, unless
// the command names service and node. A service that exists may also give up the data of another, which keeps it.
Result<Decision> decide(const Storage& state, const ReleaseVolume& command, const Node* to,
                        bool service_exists = false);

// Refused: with `wanted`, several tasks would begin to mount a volume that the service owns. `present` is nullptr for a
// new service. `is_mounted`: the node of the home has the volume with mount options, so its data is not there.
Result<void> check_one_user(const Storage& state, const ClusterSpec& cluster, const Service* present,
                            const ServiceSpec& wanted, const std::function<bool(const VolumeHome&)>& is_mounted);

void evolve(Storage& state, const Event& event, const RecordHead& head);  // of all events of Storage

}  // namespace skein::volume_homes
