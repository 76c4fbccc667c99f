// Admission: the limit on the volumes of the driver skein, which services create by mounting them.
#include <fmt/format.h>

#include <set>
#include <string>

#include "actors/leader/admission.h"
#include "events/domain/spec/volume_options.h"
#include "events/domain/volume.h"
#include "events/domain/volume_snapshots.h"

namespace skein {

// Tasks wait for their volumes if several services pass this at once.
Result<void> Admission::check_volume_limit(const ServiceSpec& spec) const {
  if (!volume::names_driver(spec)) return {};
  std::set<std::string> added;
  for (volume::Mounted& each : volume::mounted_by_all_slots(spec))
    if (volume::names_driver(*each.mount)) added.insert(std::move(each.name));
  const std::vector<Object> existing = objects(Aggregate::volume);
  for (const Object& each : existing) added.erase(each.name());
  if (added.empty() || existing.size() + added.size() <= volume::kVolumesMax) return {};
  return Refusal{
      Errc::invalid,
      fmt::format("too many volumes of the driver skein: the service needs {} more, and the cluster has {} of "
                  "at most {}",
                  added.size(), existing.size(), volume::kVolumesMax)};
}

}  // namespace skein
