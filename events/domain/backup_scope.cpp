#include "events/domain/backup_scope.h"

#include <algorithm>
#include <ranges>
#include <string_view>

#include "events/base/ascii.h"
#include "events/domain/backup.h"
#include "events/domain/service.h"
#include "events/domain/spec/owned_volumes.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/spec/volume_options.h"
#include "events/domain/spec/ways_out.h"
#include "events/domain/volume_snapshots.h"

namespace skein::backup {
namespace {

constexpr std::size_t kOmissionsNamed = 10;

bool is_listed_to_skip(const ServiceSpec& spec, std::string_view word) {
  const auto label = std::ranges::find(spec.labels(), "skein.backup.skip", &Label::key);
  if (label == spec.labels().end() || word.empty()) return false;
  return std::ranges::any_of(label->value() | std::views::split(','),
                             [word](const auto& each) { return trimmed(std::string_view{each}) == word; });
}

// A stack puts its name before those of its volumes.
bool skips_mount(const ServiceSpec& spec, const Mount& mount) {
  const std::string prefix = service::stack_prefix(spec);
  return service::has_disposable_volumes(spec) || is_listed_to_skip(spec, mount.source()) ||
         is_listed_to_skip(spec, mount.target()) ||
         (mount.source().starts_with(prefix) && is_listed_to_skip(spec, mount.source().substr(prefix.size())));
}

bool ends_with_its_task(const Mount& volume) {
  const auto is_tmpfs = [](const Label& option) { return option.key() == "type" && option.value() == "tmpfs"; };
  const std::string& name = volume.source();
  return name.empty() || name.contains(".Task.ID") || name.contains(".Task.Name") ||
         std::ranges::any_of(volume.volume_options(), is_tmpfs);
}

// Empty: it is not left out.
std::string why_volume_is_omitted(const ServiceSpec& spec, const Mount& mount,
                                  const std::function<bool(const std::string&)>& is_backed_up) {
  constexpr const char* kOnEachNode = "no single task owns it, so each node has its own";
  if (volume::names_driver(mount) || ends_with_its_task(mount)) return {};
  if (!service::is_plain_local_volume(mount))
    return mount.source().contains(".Node.") ? kOnEachNode : "it has a plugin or mount options";
  if (spec.has_replicated() && spec.replicated().replicas() == 0) return {};
  const std::string name = service::volume_name(mount.source(), spec.name(), 1);
  const service::LocalVolume local{name, name != service::volume_name(mount.source(), spec.name(), 2),
                                   !mount.read_only()};
  return (!service::is_global(spec) && service::owns(spec, local)) || is_backed_up(name) ? "" : kOnEachNode;
}

}  // namespace

bool skips_image(const ServiceSpec& spec) { return is_listed_to_skip(spec, "image"); }

bool skips_volume(const ServiceSpec& spec, const std::string& volume) {
  if (service::has_disposable_volumes(spec) || is_listed_to_skip(spec, volume)) return true;
  const auto is_skipped = [&spec](const Mount& mount) { return skips_mount(spec, mount); };
  return std::ranges::any_of(spec.task().container().mounts(), is_skipped) &&
         std::ranges::any_of(volume::mounted_by_all_slots(spec), [&](const volume::Mounted& each) {
           return each.name == volume && is_skipped(*each.mount);
         });
}

std::vector<Omission> omissions(const ServiceSpec& spec, const std::function<bool(const std::string&)>& is_backed_up) {
  std::vector<Omission> found;
  for (const Mount& mount : spec.task().container().mounts()) {
    if (skips_mount(spec, mount)) continue;
    const std::string what = mount.source() + " of " + spec.name();
    if (mount.type() == Mount::BIND && !mount.read_only() && !service::may_contain_socket(mount.source()))
      found.push_back({"bind mount " + what, "it is writable, and not a volume"});
    if (mount.type() != Mount::VOLUME) continue;
    if (std::string why = why_volume_is_omitted(spec, mount, is_backed_up); !why.empty())
      found.push_back({"volume " + what, std::move(why)});
  }
  return found;
}

std::string omissions_text(const std::vector<Omission>& missing) {
  if (missing.empty()) return {};
  std::string text = "no backup of " + missing[0].what;
  for (std::size_t i = 1; i < std::min(missing.size(), kOmissionsNamed); ++i) text += ", " + missing[i].what;
  if (missing.size() > kOmissionsNamed) text += " and " + std::to_string(missing.size() - kOmissionsNamed) + " more";
  if (missing.size() > 1) text += "; " + missing[0].what;
  return text + ": " + missing[0].why;
}

}  // namespace skein::backup
