// Changes of a volume's options, by a command or by the services that mount it.
#include <fmt/format.h>

#include <algorithm>

#include "actors/plan/volume/planner_parts.h"
#include "events/base/sizes.h"
#include "events/domain/stamp.h"

namespace skein::plan {
namespace {

constexpr std::uint64_t kPoolSizeUnitBytes = std::uint64_t{1} << 20;

bool had_volume_options(const Service& service, const Mount& mount) {
  return std::ranges::any_of(service.previous_spec().task().container().mounts(), [&](const Mount& before) {
    return before.source() == mount.source() && same_list(before.volume_options(), mount.volume_options());
  });
}

}  // namespace

// A size that the owner has not been able to reserve can be taken back.
Result<Decision> decide_update(const VolumeFacts& facts, const ClusterVolume& volume, const UpdateVolume& command) {
  Result<Decision> decision = volume::decide(volume, command);
  const std::int64_t before = volume::options_of(volume).size_bytes;
  const std::int64_t size = volume::options_of(command.spec().options()).size_bytes;
  if (!decision || size == 0 || size >= before || volume.owner().empty()) return decision;
  const VolumeReport* report = facts.owner_report(volume);
  const std::int64_t has =
      report != nullptr && report->known() ? std::min(before, static_cast<std::int64_t>(report->pool_bytes())) : before;
  if (size >= has) return decision;
  return invalid(fmt::format("volume {} has {} and cannot shrink", volume.spec().name(), binary_size(has)));
}

// Docker ignores the options of a volume that exists. Here the newest spec that has changed them sets them.
std::optional<ServiceOptions> options_of_services(const VolumeFacts& facts, const ClusterVolume& volume) {
  const std::string& name = volume.spec().name();
  const auto users = facts.users.find(name);
  const std::uint64_t slot = users == facts.users.end() ? 1 : users->second.begin()->second.task->slot();
  std::optional<ServiceOptions> newest;
  for (const VolumeFacts::KnownService* known : facts.services_of(name))
    for (const volume::Mounted& each : volume::mounted_by(known->service->spec(), slot)) {
      const bool is_newer = known->spec->version() > (newest ? newest->version : volume.spec_index());
      if (each.name != name || each.mount->volume_options().empty() || !is_newer) continue;
      if (known->service->has_previous_spec() && had_volume_options(*known->service, *each.mount)) continue;
      UpdateVolume update;
      *update.mutable_spec() = volume.spec();
      *update.mutable_spec()->mutable_options() = each.mount->volume_options();
      newest.emplace(
          ServiceOptions{known->service->spec().name(), known->spec->version(), decide_update(facts, volume, update)});
    }
  return newest;
}

std::string problem_of_options(const VolumeFacts& facts, const ClusterVolume& volume) {
  if (const auto wanted = options_of_services(facts, volume); wanted && !wanted->decision)
    return fmt::format("the options of service {} are not applied: {}", wanted->service,
                       wanted->decision.refusal().text);
  const VolumeReport* report = facts.owner_report(volume);
  const std::int64_t size = volume::options_of(volume).size_bytes;
  if (report == nullptr || report->pool_bytes() + kPoolSizeUnitBytes > static_cast<std::uint64_t>(size)) return {};
  return fmt::format("{} has not reserved its size of {}, only {}", volume.owner_hostname(), binary_size(size),
                     binary_size(static_cast<std::int64_t>(report->pool_bytes())));
}

}  // namespace skein::plan
