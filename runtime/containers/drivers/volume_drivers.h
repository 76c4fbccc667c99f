// VolumeDrivers: the drivers of this node other than `local`, by name. They are the built-in driver `skein`, and the
// volume plugins in the folders.
//
// A plugin with the name `skein` or `local` is ignored.
// No call of this class waits for a plugin. Threads: any but an actor's.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/containers/drivers/built_in_driver.h"
#include "runtime/containers/drivers/volume_driver.h"
#include "runtime/plugins/plugin_address.h"
#include "runtime/system/callback_slot.h"
#include "runtime/system/gate.h"
#include "runtime/system/published.h"
#include "runtime/system/work_pool.h"

namespace skein {

class VolumePlugin;

class VolumeDrivers {
 public:
  explicit VolumeDrivers(PluginFolders folders) : folders_{std::move(folders)} {}
  ~VolumeDrivers() { stop(); }
  VolumeDrivers(const VolumeDrivers&) = delete;
  VolumeDrivers& operator=(const VolumeDrivers&) = delete;

  // For a name that a user has typed. Refused, with Docker's text: there is no such driver.
  Result<void> check(const std::string& name) const;
  // For a name that check() has once accepted. If the plugin is gone, its calls fail. Valid as long as this object.
  VolumeDriver& named(const std::string& name);
  BuiltInDriver& built_in() { return built_in_; }
  // Those that may have volumes: also plugins that have not said of which kind they are.
  std::vector<std::string> candidates() const;

  // `local` and the plugins that have answered since the daemon's start, sorted.
  std::vector<std::string> active_names() const;
  // Activates new plugins in the background.
  void look_for_plugins();
  // `changed` is called when active_names() has grown, and must not block.
  void on_change(std::function<void()> changed) { on_change_.set(std::move(changed)); }

  // Ends the calls in progress within a second. Later calls fail.
  void stop() { gate_.refuse(); }

 private:
  using Plugins = std::map<std::string, std::shared_ptr<VolumePlugin>>;
  VolumePlugin& plugin(const std::string& name);

  const PluginFolders folders_;
  Gate gate_;
  BuiltInDriver built_in_{gate_};
  CallbackSlot<> on_change_;
  Published<Plugins> plugins_{Plugins{}};  // written by jobs of writer_ only; no entry is ever removed
  WorkPool writer_{1};
  WorkPool activations_{4, WorkPool::Stalls::replaced};
};

}  // namespace skein
