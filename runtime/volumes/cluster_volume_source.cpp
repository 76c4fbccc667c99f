#include "runtime/volumes/cluster_volume_source.h"

#include <nlohmann/json.hpp>

#include "runtime/volumes/ask_authority.h"
#include "runtime/volumes/pools/pool_set.h"

namespace skein {

Volume ClusterVolumeSource::shown(const ClusterVolume& state) const {
  Volume volume{.name = state.spec().name(), .options = {}, .driver = kBuiltInVolumeDriver};
  if (state.owner() == options_.node_id)
    volume.mountpoint = pools::data_folder(options_.pools_folder, state.id(), state.epoch());
  for (const Label& option : state.spec().options()) volume.options[option.key()] = option.value();
  for (const Label& label : state.spec().labels()) volume.labels[label.key()] = label.value();
  volume.created = {state.created_at_ns()};
  const nlohmann::json status{{"Owner", state.owner_hostname()}, {"Epoch", state.epoch()}};
  volume.status = status.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  return volume;
}

Result<ClusterVolume> ClusterVolumeSource::state_of(const std::string& name) const {
  return ask_authority<ClusterVolume>(*options_.gate,
                                      [&](auto answer) { options_.authority->find(name, std::move(answer)); });
}

Result<Volume> ClusterVolumeSource::find(const std::string& name) {
  const Result<ClusterVolume> state = state_of(name);
  return state ? Result{shown(*state)} : state.refusal();
}

Result<std::vector<Volume>> ClusterVolumeSource::list() {
  const auto states = ask_authority<std::vector<ClusterVolume>>(
      *options_.gate, [&](auto answer) { options_.authority->list(std::move(answer)); });
  if (!states) return states.refusal();
  std::vector<Volume> volumes;
  for (const ClusterVolume& state : *states) volumes.push_back(shown(state));
  return volumes;
}

Result<std::string> ClusterVolumeSource::mount(const std::string& name) {
  const Gate::Pass pass = options_.gate->enter();
  if (!pass) return Refusal{Errc::unavailable, "this node's part in the swarm is stopping"};
  const Result<std::uint64_t> epoch = ask_authority<std::uint64_t>(
      *options_.gate, [&](auto answer) { options_.authority->may_mount(name, std::move(answer)); });
  const Result<ClusterVolume> state = epoch ? state_of(name) : epoch.refusal();
  return state ? options_.pools.use(state->id(), *epoch) : state.refusal();
}

}  // namespace skein
