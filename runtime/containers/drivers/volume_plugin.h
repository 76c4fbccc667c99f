// VolumePlugin: the VolumeDriver for one of Docker's volume plugins, which listens on a socket.
//
// The plugin is activated by the first call, and its address is looked up for each. A request is sent again only if the
// plugin has not received it, because a second Mount or Unmount would change its count of users.
// Threads: any at once. Source: moby volume/drivers, and Docker's "Volume plugins" page.
#pragma once
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <utility>
#include <vector>

#include "runtime/containers/drivers/volume_driver.h"
#include "runtime/plugins/plugin_request.h"
#include "runtime/system/published.h"

namespace skein {

class VolumePlugin final : public VolumeDriver {
 public:
  // `folders` and `gate` outlive it. `on_active` is called when it has turned out to be a volume plugin.
  VolumePlugin(std::string name, const PluginFolders& folders, const Gate& gate, std::function<void()> on_active)
      : name_{std::move(name)}, folders_{folders}, gate_{gate}, on_active_{std::move(on_active)} {}

  Result<void> activate(Patience patience);
  // Both are false until the plugin has answered Plugin.Activate. They do not block.
  bool is_active() const;
  bool is_of_other_kind() const;

  Result<Volume> get(const Volume& volume, Patience patience) override;
  Result<std::vector<Volume>> list() override;
  Result<void> create(const Volume& volume) override;
  Result<void> remove(const Volume& volume) override;
  Result<std::string> mount(const Volume& volume, const std::string& id) override;
  Result<void> unmount(const Volume& volume, const std::string& id, Patience patience) override;

 private:
  struct Manifest {
    bool has_volumes = false, is_global = false;
  };
  Result<Manifest> read_manifest(Patience patience) const;
  // `volume`: whose options are hidden in errors. call() activates the plugin first.
  Result<nlohmann::json> call(PluginRequest request, const Volume& volume, Patience patience);
  Result<nlohmann::json> send(PluginRequest request, const Volume& volume, Patience patience) const;
  Volume as_own(Volume volume) const;

  const std::string name_;
  const PluginFolders& folders_;
  const Gate& gate_;
  const std::function<void()> on_active_;
  Published<Manifest> manifest_;
};

}  // namespace skein
