#include "runtime/containers/drivers/volume_drivers.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "runtime/containers/drivers/volume_plugin.h"

namespace skein {

Result<void> VolumeDrivers::check(const std::string& name) const {
  const std::string prefix = "error looking up volume plugin " + name + ": ";
  if (name == kBuiltInVolumeDriver) return {};
  const Result<PluginAddress> address = find_plugin(name, folders_);
  if (address) return {};
  if (address.refusal().code != Errc::not_found) return invalid(prefix + address.refusal().text);
  return Refusal{Errc::not_found, prefix + "plugin \"" + name + "\" not found"};
}

VolumeDriver& VolumeDrivers::named(const std::string& name) {
  if (name == kBuiltInVolumeDriver) return built_in_;
  return plugin(name);
}

VolumePlugin& VolumeDrivers::plugin(const std::string& name) {
  if (const auto known = plugins_.get(); known->contains(name)) return *known->at(name);
  writer_.call([&] {
    Plugins next = *plugins_.get();
    next.emplace(name, std::make_shared<VolumePlugin>(name, folders_, gate_, [this] { on_change_(); }));
    plugins_.set(std::move(next));
  });
  return *plugins_.get()->at(name);
}

std::vector<std::string> VolumeDrivers::candidates() const {
  const auto known = plugins_.get();
  std::vector<std::string> names;
  for (const std::string& name : plugin_names(folders_)) {
    const bool is_of_other_kind = known->contains(name) && known->at(name)->is_of_other_kind();
    if (!is_of_other_kind && name != kLocalVolumeDriver && name != kBuiltInVolumeDriver) names.push_back(name);
  }
  if (built_in_.may_have_volumes()) names.insert(names.begin(), kBuiltInVolumeDriver);
  return names;
}

std::vector<std::string> VolumeDrivers::active_names() const {
  const auto known = plugins_.get();
  std::vector<std::string> names{kLocalVolumeDriver};
  for (const auto& [name, each] : *known)
    if (each->is_active()) names.push_back(name);
  std::ranges::sort(names);
  return names;
}

void VolumeDrivers::look_for_plugins() {
  const std::vector<std::string> active = active_names();
  for (const std::string& name : candidates()) {
    if (name == kBuiltInVolumeDriver || std::ranges::binary_search(active, name)) continue;
    activations_.post([this, name] {
      if (const Result<void> activated = plugin(name).activate(VolumeDriver::Patience::short_answer); !activated)
        spdlog::debug("volumes: plugin not activated plugin={:?} error={:?}", name, activated.refusal().text);
    });
  }
}

}  // namespace skein
