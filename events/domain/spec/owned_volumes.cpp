#include "events/domain/spec/owned_volumes.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>

#include "events/domain/service.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/spec/template_fields.h"
#include "events/domain/spec/volume_options.h"

namespace skein::service {
namespace {

constexpr std::string_view kSlotField = ".Task.Slot";

bool mentions(const std::string& name, std::string_view field) {
  const auto open = name.find("{{");
  return open != std::string::npos && name.find(field, open) != std::string::npos;
}

}  // namespace

bool is_plain_local_volume(const Mount& mount) {
  const bool local = mount.volume_driver().empty() || mount.volume_driver() == "local";
  const std::string& name = mount.source();
  return mount.type() == Mount::VOLUME && local && mount.volume_options().empty() && !name.empty() &&
         !mentions(name, ".Task.ID") && !mentions(name, ".Task.Name") && !mentions(name, ".Node.");
}

std::string volume_name(const std::string& name, const std::string& service, std::uint64_t slot) {
  const std::string out = with_template_fields(name, [&](std::string_view field) -> std::optional<std::string> {
    if (field == kSlotField) return std::to_string(slot);
    return field == ".Service.Name" ? std::optional{service} : std::nullopt;
  });
  return mentions(out, kSlotField) ? out + "." + std::to_string(slot) : out;
}

std::vector<LocalVolume> local_volumes(const ServiceSpec& spec, std::uint64_t slot) {
  return is_global(spec) ? std::vector<LocalVolume>{} : plain_volumes(spec, slot);
}

std::vector<LocalVolume> plain_volumes(const ServiceSpec& spec, std::uint64_t slot) {
  std::vector<LocalVolume> volumes;
  for (const Mount& mount : spec.task().container().mounts())
    if (is_plain_local_volume(mount))
      volumes.push_back(
          {volume_name(mount.source(), spec.name(), slot), mentions(mount.source(), kSlotField), !mount.read_only()});
  return volumes;
}

bool follows(const ServiceSpec& current, const LocalVolume& volume) {
  return (volume.by_slot || has_one_slot(current)) && !has_disposable_volumes(current);
}

bool owns(const ServiceSpec& current, const LocalVolume& volume) { return volume.writable && follows(current, volume); }

bool owns_volumes(const ServiceSpec& spec) {
  if (!is_global(spec) && volume::names_driver(spec)) return true;
  return std::ranges::any_of(local_volumes(spec, 1), [&](const LocalVolume& volume) { return owns(spec, volume); });
}

bool has_on_each_node(const ServiceSpec& spec, const std::string& volume) {
  if (has_disposable_volumes(spec)) return mounts_in_any_slot(spec, volume);
  if (!is_global(spec) && spec.replicated().replicas() <= 1 && spec.replicated_job().total_completions() <= 1)
    return false;
  return std::ranges::any_of(spec.task().container().mounts(), [&](const Mount& mount) {
    return is_plain_local_volume(mount) && !mentions(mount.source(), kSlotField) &&
           volume_name(mount.source(), spec.name(), 0) == volume;
  });
}

// The digits of the slot begin where the names of two slots differ.
bool names_in_any_slot(const std::string& source, const std::string& service, const std::string& volume) {
  const std::string first = volume_name(source, service, 1);
  const std::string second = volume_name(source, service, 2);
  const auto at = static_cast<std::size_t>(std::ranges::mismatch(first, second).in1 - first.begin());
  if (at == first.size()) return first == volume;
  for (std::size_t end = at + 1; end <= volume.size(); ++end) {
    std::uint64_t slot = 0;
    if (std::from_chars(&volume[at], &volume[end], slot).ptr != &volume[end]) break;
    if (volume_name(source, service, slot) == volume) return true;
  }
  return false;
}

bool mounts_in_any_slot(const ServiceSpec& spec, const std::string& volume) {
  return std::ranges::any_of(spec.task().container().mounts(), [&](const Mount& mount) {
    return is_plain_local_volume(mount) && names_in_any_slot(mount.source(), spec.name(), volume);
  });
}

}  // namespace skein::service
