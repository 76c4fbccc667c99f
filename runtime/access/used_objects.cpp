#include "runtime/access/used_objects.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "events/domain/settings.h"
#include "events/domain/spec/owned_volumes.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/spec/volume_options.h"
#include "runtime/api/access_objects.h"

namespace skein {
namespace {

using UsedObjects = std::vector<AccessObject>;

// An object that does not exist has no labels: the leader refuses the command, or the same deployment creates it.
template <class Ptr>
AccessObject used_object(std::string_view kind, const std::string& typed, const Ptr& found) {
  if (!found) return {kind, {}, typed, {}};
  return {kind, found->id(), found->spec().name(), label_map(found->spec().labels())};
}

FilePtr file_of(const View& view, bool is_secret, const std::string& id, const std::string& name) {
  if (FilePtr file = is_secret ? view.secret(id) : view.config(id)) return file;
  return is_secret ? view.secret_named(name) : view.config_named(name);
}

void add_used_files(const ServiceSpec& spec, const View& view, UsedObjects& into) {
  const auto add = [&](bool is_secret, const std::string& id, const std::string& name) {
    into.push_back(used_object(is_secret ? "secret" : "config", name, file_of(view, is_secret, id, name)));
  };
  for (const FileReference& each : spec.task().container().secrets()) add(true, each.id(), each.name());
  for (const FileReference& each : spec.task().container().configs()) add(false, each.id(), each.name());
  for (const RouteSpec& each : route::routes_of(spec))
    for (const auto& [is_secret, typed] : {std::pair{true, each.passwords()}, std::pair{true, each.certificate()},
                                           std::pair{false, each.maintenance_page()}}) {
      if (typed.empty()) continue;
      const std::vector<std::string> names = route::file_names(spec, typed);
      const auto exists = [&](const std::string& name) { return file_of(view, is_secret, {}, name) != nullptr; };
      const auto found = std::ranges::find_if(names, exists);
      add(is_secret, {}, found != names.end() ? *found : typed);
    }
}

bool mounts_named_volume(const Mount& mount) {
  return (mount.type() == Mount::VOLUME || mount.type() == Mount::CLUSTER) && !mount.source().empty();
}

// Whether the first slot of the service has the volume under this name.
bool is_mount_of(const Mount& mount, const ServiceSpec& spec, const std::string& name) {
  if (!mounts_named_volume(mount)) return false;
  if (!mount.source().contains("{{")) return mount.source() == name;
  return service::volume_name(mount.source(), spec.name(), 1) == name;
}

void add_used_volumes(const ServiceSpec& spec, const View& view, UsedObjects& into) {
  for (const Mount& mount : spec.task().container().mounts()) {
    if (!mounts_named_volume(mount)) continue;
    const std::string name = service::volume_name(mount.source(), spec.name(), 1);
    into.push_back({"volume", name, name, label_map(mount.volume_labels())});
    std::ranges::move(volume_in_cluster(name, view), std::back_inserter(into));
    const Result<volume::Options> options = volume::parse_options(mount.volume_options());
    if (options && !options->from_volume.empty())
      std::ranges::move(volume_in_cluster(options->from_volume, view), std::back_inserter(into));
  }
}

UsedObjects objects_of_spec(const ServiceSpec& spec, const View& view) {
  UsedObjects used;
  add_used_files(spec, view, used);
  add_used_volumes(spec, view, used);
  for (const auto* networks : {&spec.networks(), &spec.task().networks()})
    for (const NetworkAttachmentConfig& each : *networks) {
      const Result<NetworkPtr> found = view.find_network(each.target());
      used.push_back(used_object("network", each.target(), found ? *found : nullptr));
    }
  return used;
}

}  // namespace

std::vector<AccessObject> volume_in_cluster(const std::string& name, const View& view) {
  UsedObjects all{{"volume", name, name, {}}};
  const auto add = [&](const Labels& labels) { all.push_back({"volume", name, name, label_map(labels)}); };
  if (const Result<Object> found = view.find(Aggregate::volume, name)) add(found->labels());
  for (const ServicePtr& each : view.services())
    for (const Mount& mount : each->spec().task().container().mounts())
      if (!mount.volume_labels().empty() && is_mount_of(mount, each->spec(), name)) add(mount.volume_labels());
  for (const VolumeHome& home : view.storage()->volumes())
    if (const ServicePtr owner = home.volume() == name ? view.service_named(home.service()) : nullptr)
      add(owner->spec().labels());
  return all;
}

std::vector<AccessObject> objects_used_by(const Command& command, const View& view) {
  if (command.has_create_service()) return objects_of_spec(command.create_service().spec(), view);
  if (const ChangeSetting& setting = command.change_setting(); command.has_change_setting()) {
    const bool is_secret = setting.name() == settings::kBackupSecret || setting.name() == settings::kAcmeBinding;
    const FilePtr file =
        is_secret || setting.name() == settings::kAcmeRoots ? file_of(view, is_secret, {}, setting.value()) : nullptr;
    return file ? UsedObjects{used_object(is_secret ? "secret" : "config", setting.value(), file)} : UsedObjects{};
  }
  if (command.has_create_volume()) {
    const Result<volume::Options> options = volume::parse_options(command.create_volume().spec().options());
    return options && !options->from_volume.empty() ? volume_in_cluster(options->from_volume, view) : UsedObjects{};
  }
  const UpdateService& update = command.update_service();
  if (!update.rollback()) return objects_of_spec(update.spec(), view);
  const ServicePtr present = view.service(update.service_id());
  return present ? objects_of_spec(present->previous_spec(), view) : UsedObjects{};
}

ReplacedContent content_replaced_by(const Command& command, const View& view) {
  const auto replaces = [](const auto& relabel) { return relabel.has_data() && relabel.compare_with().empty(); };
  FilePtr file;
  if (replaces(command.relabel_secret())) file = view.secret(command.relabel_secret().secret_id());
  if (replaces(command.relabel_config())) file = view.config(command.relabel_config().config_id());
  if (command.has_restore_secret()) file = view.secret(command.restore_secret().secret_id());
  if (command.has_restore_config()) file = view.config(command.restore_config().config_id());
  if (!file) return {};
  ReplacedContent replaced{file->spec().payload(), {}};
  const auto is_it = [&file](const FileReference& each) { return each.id() == file->id(); };
  for (const ServicePtr& each : view.services()) {
    const ContainerSpec& container = each->spec().task().container();
    if (std::ranges::any_of(container.secrets(), is_it) || std::ranges::any_of(container.configs(), is_it))
      replaced.services.push_back(label_map(each->spec().labels()));
  }
  return replaced;
}

}  // namespace skein
