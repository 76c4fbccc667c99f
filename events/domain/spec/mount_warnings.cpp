#include "events/domain/spec/mount_warnings.h"

#include <map>

#include "events/domain/spec/volume_options.h"

namespace skein::service {
namespace {

struct VolumeRecipe {
  std::string driver;
  std::map<std::string, std::string> options = {};
  bool operator==(const VolumeRecipe&) const = default;
};

std::map<std::string, VolumeRecipe> recipes_by_volume(const ServiceSpec& spec) {
  std::map<std::string, VolumeRecipe> recipes;
  for (const Mount& mount : spec.task().container().mounts()) {
    if (mount.type() != Mount::VOLUME || mount.source().empty() || volume::names_driver(mount)) continue;
    VolumeRecipe recipe{mount.volume_driver().empty() ? "local" : mount.volume_driver()};
    for (const Label& option : mount.volume_options()) recipe.options[option.key()] = option.value();
    recipes.emplace(mount.source(), std::move(recipe));
  }
  return recipes;
}

}  // namespace

std::vector<std::string> warnings_of_mounts(const ServiceSpec& present, const ServiceSpec& wanted) {
  const std::map<std::string, VolumeRecipe> before = recipes_by_volume(present);
  std::vector<std::string> warnings;
  for (const auto& [name, recipe] : recipes_by_volume(wanted))
    if (const auto old = before.find(name); old != before.end() && old->second != recipe)
      warnings.push_back("volume " + name +
                         " gets its new driver or options only on nodes that do not have it yet, so tasks may find "
                         "different data on different nodes. Use another name, or remove the volume on each node");
  return warnings;
}

}  // namespace skein::service
