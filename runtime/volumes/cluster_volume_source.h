// ClusterVolumeSource: what the built-in driver gets from the volumes actor and the pools of a node in a swarm.
//
// Threads: any but an actor's; calls block, and fail once `gate` is closed.
#pragma once
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/ports/volume_store.h"
#include "runtime/containers/drivers/built_in_driver.h"
#include "runtime/system/gate.h"

namespace skein {

class PoolSet;

class ClusterVolumeSource final : public BuiltInDriver::Source {
 public:
  struct Options {
    std::shared_ptr<VolumeAuthority> authority;
    std::shared_ptr<Gate> gate;
    PoolSet& pools;  // exists until `gate` is closed
    std::string pools_folder, node_id;
  };
  explicit ClusterVolumeSource(Options options) : options_{std::move(options)} {}

  Result<Volume> find(const std::string& name) override;
  Result<std::vector<Volume>> list() override;
  Result<std::string> mount(const std::string& name) override;

 private:
  Result<ClusterVolume> state_of(const std::string& name) const;
  Volume shown(const ClusterVolume& state) const;

  const Options options_;
};

}  // namespace skein
