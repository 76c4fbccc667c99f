#include "events/domain/update_warnings.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <string_view>

#include "events/domain/canary.h"
#include "events/domain/network.h"
#include "events/domain/service.h"
#include "events/domain/service_dirty.h"
#include "events/domain/spec/label_warnings.h"
#include "events/domain/spec/volume_options.h"
#include "events/domain/stamp.h"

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

// A node creates a volume with the driver and options of the first task that mounts it, and later tasks get that one.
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

void warn_of_lost_snapshots(const ServiceSpec& present, const ServiceSpec& wanted, std::vector<std::string>& warnings) {
  std::map<std::string_view, const Mount*> before;
  for (const Mount& mount : present.task().container().mounts())
    if (volume::names_driver(mount)) before.emplace(mount.source(), &mount);
  for (const Mount& mount : wanted.task().container().mounts())
    if (const auto old = before.find(mount.source());
        old != before.end() && volume::ends_snapshots(old->second->volume_options(), mount.volume_options()))
      warnings.push_back("volume " + mount.source() + " gets keep=off, which removes its automatic snapshots for good");
}

bool has_host_and_other_network(const ServiceSpec& spec) {
  const auto& all = networks(spec);
  return all.size() > 1 && std::ranges::count(all, network::kHost, &NetworkAttachmentConfig::target) > 0;
}

std::vector<std::string> warnings_of_spec(const ServiceSpec& present, const ServiceSpec& wanted) {
  std::vector<std::string> warnings = warnings_of_labels(present, wanted);
  if (has_host_and_other_network(wanted) && !has_host_and_other_network(present))
    warnings.push_back("service " + wanted.name() +
                       " has the network host, so its tasks cannot use its other networks, and do not answer there");
  return warnings;
}

bool changes_labels_or_scale(const ServiceSpec& present, const ServiceSpec& wanted) {
  return !same_list(present.labels(), wanted.labels()) ||
         (wanted.has_replicated() && present.replicated().replicas() != wanted.replicated().replicas());
}

}  // namespace

std::vector<std::string> warnings_of_creation(const ServiceSpec& wanted) {
  return warnings_of_spec(ServiceSpec::default_instance(), wanted);
}

std::vector<std::string> warnings_of_update(const Service& present, const ServiceSpec& wanted) {
  std::vector<std::string> warnings = warnings_of_mounts(present.spec(), wanted);
  warn_of_lost_snapshots(present.spec(), wanted, warnings);
  std::ranges::move(warnings_of_spec(present.spec(), wanted), std::back_inserter(warnings));
  if (!changes_labels_or_scale(present.spec(), wanted) || tasks_differ(present.spec(), wanted)) return warnings;
  const std::string& name = present.spec().name();
  if (present.canary().active()) {
    if (canary::policy_of(wanted))
      warnings.push_back("service " + name + " has a canary. If that fails or is rejected, this change is undone too");
  } else if (present.update_status().state() == UpdateStatus::PAUSED) {
    warnings.push_back("the paused update of service " + name +
                       " continues, and replaces further tasks. A rollback would undo only this change; to return to "
                       "an earlier version, use skein revert");
  } else if (present.update_status().state() == UpdateStatus::ROLLBACK_STARTED) {
    warnings.push_back("the rollback of service " + name +
                       " continues as an update, with the parallelism, delay and order of updates");
  }
  return warnings;
}

}  // namespace skein::service
