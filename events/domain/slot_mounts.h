// The volumes that each slot of a service mounts. Pure.
#pragma once
#include <algorithm>
#include <cstdint>
#include <string>

#include "events/domain/spec/volume_options.h"
#include "events/domain/volume.h"

namespace skein::volume {

// Calls `visit` with the named mounts of each slot whose names may differ from those of the others.
template <class Visit>
void each_slot_mounts(const ServiceSpec& spec, const Visit& visit) {
  const auto& mounts = spec.task().container().mounts();
  const auto has_template = [](const Mount& mount) { return mount.source().find(".Task.Slot") != std::string::npos; };
  const std::uint64_t first = spec.has_replicated() ? 1 : 0;
  const std::uint64_t slots = std::ranges::any_of(mounts, has_template)
                                  ? std::max(spec.replicated().replicas(), spec.replicated_job().total_completions())
                                  : 1;
  for (std::uint64_t n = 0; n < std::min<std::uint64_t>(std::max<std::uint64_t>(slots, 1), kVolumesMax); ++n)
    visit(mounted_by(spec, first + n));
}

}  // namespace skein::volume
