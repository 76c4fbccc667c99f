#include <algorithm>
#include <map>
#include <utility>

#include "actors/plan/revert/revert_planner.h"
#include "actors/plan/service/roll_out.h"
#include "events/domain/canary.h"
#include "events/domain/file_versions.h"
#include "events/domain/image_pins.h"
#include "events/domain/kept_contents.h"
#include "events/domain/service.h"
#include "events/domain/service_dirty.h"
#include "events/domain/spec/service_spec.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/stamp.h"

namespace skein::plan {
namespace {

// Another placement restarts only the tasks whose nodes it excludes.
TaskSpec without_pin_and_placement(TaskSpec task) {
  task.mutable_container()->clear_pin();
  task.clear_placement();
  return task;
}

void copy_pin(const ServiceSpec& from, ServiceSpec& to) {
  ContainerSpec& container = *to.mutable_task()->mutable_container();
  container.clear_pin();
  if (from.task().container().has_pin()) *container.mutable_pin() = from.task().container().pin();
}

bool mounts_volumes(const ServiceSpec& spec) {
  const auto is_volume = [](const Mount& mount) { return mount.type() == Mount::VOLUME && !mount.source().empty(); };
  return std::ranges::any_of(spec.task().container().mounts(), is_volume);
}

}  // namespace

// True if the secret or config is outside the revert, and its content was replaced after the moment. A service that is
// created again gets the new content, like all other users of it: the old one may have leaked.
bool RevertPlanner::has_changed_outside(const ObjectName& object) const {
  const FilePtr then = object_named(past_.files(object.first), object.second);
  const FilePtr now = object_named(now_.files(object.first), object.second);
  return !selected_.contains(object) && then && now && then->id() == now->id() &&
         !is_same_data(then->spec().payload(), now->spec().payload());
}

// `present`: portable; empty if there is no such service.
ServiceSpec RevertPlanner::wanted_spec(const Service& past, const ServiceSpec& present) const {
  std::map<ObjectName, std::string> in_use;
  file_versions::each_reference(present, [&](const FileReference& reference, bool secret) {
    in_use[{secret ? Aggregate::secret : Aggregate::config, reference.name()}] = reference.content();
  });
  ServiceSpec wanted = past_.portable(past.spec());
  ContainerSpec& container = *wanted.mutable_task()->mutable_container();
  for (const Aggregate kind : {Aggregate::secret, Aggregate::config})
    for (FileReference& file :
         kind == Aggregate::secret ? *container.mutable_secrets() : *container.mutable_configs()) {
      const ObjectName object{kind, file.name()};
      if (present.name().empty() && has_changed_outside(object)) {
        file.set_content(now_.files(kind).at(file.name())->spec().payload());
        continue;
      }
      const auto used = in_use.find(object);
      const bool keeps = used != in_use.end() && !removed_first_.contains(object) && !options_.current_secrets &&
                         is_same_data(file.content(), used->second);
      file.set_content(keeps ? used->second : content_for(object, file.content()));
    }
  return wanted;
}

// A service that was rolled back uses an older content than its file. It can pin that only if the file has had it, or
// was restored from one that has.
void RevertPlanner::find_older_contents(const Service& past) {
  const ServicePtr now = object_named(now_.services, past.spec().name());
  const ServiceSpec wanted = wanted_spec(past, now ? now_.portable(now->spec()) : ServiceSpec{});
  file_versions::each_reference(wanted, [&](const FileReference& reference, bool secret) {
    const ObjectName object{secret ? Aggregate::secret : Aggregate::config, reference.name()};
    const FilePtr then = object_named(past_.files(object.first), object.second);
    const FilePtr present =
        removed_first_.contains(object) ? nullptr : object_named(now_.files(object.first), object.second);
    if (!then || !selected_.contains(object)) return;
    const std::string content = content_for(object, then->spec().payload());
    if (content == reference.content() ||
        (present && file_versions::can_pin(*now_.kept, *present, reference.content())))
      return;
    const auto older = kept_contents::named(*now_.kept, secret, object.second, reference.content());
    const auto restored = kept_contents::named(*now_.kept, secret, object.second, content);
    const auto of_one_file = [](const KeptContent* a, const KeptContent* b) { return a->file_id() == b->file_id(); };
    const bool is_restored = !present || restored_.contains(object);
    if (older.empty() || (is_restored && std::ranges::find_first_of(older, restored, of_one_file) != older.end()))
      return;
    if (!items_.contains(object)) add_item(object, RevertPart::UPDATE);
    if (present) restored_.insert(object);
    if (older_contents_[object].insert(reference.content()).second)
      items_[object].add_notes("it first gets an older content, which service " + wanted.name() + " used");
  });
}

// For a service whose containers stay. Nodes pull the images of registries again, and what they get is not known here.
bool RevertPlanner::may_start_other_image(const ServiceSpec& present, const ServiceSpec& wanted,
                                          const ExactImage& image) const {
  if (service::is_job(wanted)) return false;
  if (!same(wanted.endpoint(), present.endpoint())) return true;  // all tasks are replaced
  const bool starts_tasks = service::replicas_of(wanted) > service::replicas_of(present) ||
                            !same(wanted.task().placement(), present.task().placement());
  if (starts_tasks && !image.digest().empty()) return true;
  const auto node = items_.lower_bound({Aggregate::node, {}});
  const bool changes_nodes = node != items_.end() && node->first.first == Aggregate::node;
  const bool is_settled = object_named(now_.runs, wanted.name()).is_up && !is_rolling(*now_.services.at(wanted.name()));
  if (!starts_tasks && !changes_nodes && is_settled) return false;
  return !options_.name_has_moved || options_.name_has_moved(wanted.task().container().image(), image.id());
}

// Another pin restarts the tasks, so a service whose tasks run the right image, and will, keeps its pin or has none.
void RevertPlanner::choose_image(ServiceSpec& wanted, const ServiceSpec* present) const {
  const ServiceRun then = object_named(past_.runs, wanted.name());
  const bool same_tasks = present != nullptr && !task_specs_differ(without_pin_and_placement(wanted.task()),
                                                                   without_pin_and_placement(present->task()));
  if (same_tasks && (options_.current_images || !then.image)) return copy_pin(*present, wanted);
  const ExactImage* pinned = same_tasks ? image_pins::pinned(present->task()) : nullptr;
  if (pinned != nullptr ? image_pins::is_same_image(*pinned, *then.image)
                        : same_tasks && then.image_ids == object_named(now_.runs, wanted.name()).image_ids &&
                              !may_start_other_image(*present, wanted, *then.image))
    return copy_pin(*present, wanted);
  if (options_.current_images) return wanted.mutable_task()->mutable_container()->clear_pin();
  if (then.image) image_pins::pin(wanted, *then.image);
}

// The spec was on trial at that moment, and the tasks that it was compared with are still those of the service.
bool RevertPlanner::returns_to_canary(const ServiceTarget& target) const {
  if (!target.past->canary().active() || !target.updated || options_.with_data) return false;
  const ServiceSpec then = past_.portable(target.past->previous_spec());
  ServiceSpec present = now_.portable(canary::baseline_spec(*target.updated));
  copy_pin(then, present);  // a revert to the old version has pinned its image
  return !canary::needs_other_tasks(then, present);
}

// Empty if an update can do it. An update that only detached the service from an object would start tasks without it.
std::string RevertPlanner::why_replaced(const ServiceSpec& present, const ServiceSpec& wanted) const {
  if (present.mode_case() != wanted.mode_case()) return "an update cannot change its mode";
  if (!same_list(present.networks(), wanted.networks()) &&
      same_list(present.task().networks(), wanted.task().networks()))
    return "an update cannot change networks that are outside its task template";
  for (const ObjectName& object : removed_first_)
    if (const auto users = users_.find(object); users != users_.end() && users->second.contains(present.name()))
      return std::string{"it uses "} + aggregate_name(object.first) + " " + object.second +
             ", which must be removed first";
  return {};
}

void RevertPlanner::add_service_notes(RevertItem& item, const ServiceTarget& target) const {
  const ServiceSpec& spec = target.spec;
  const bool was_up = object_named(past_.runs, spec.name()).is_up;
  if (!target.updated) {
    const ExactImage* image = image_pins::pinned(spec.task());
    item.add_notes("image " + spec.task().container().image() +
                   (image != nullptr ? " (" + image_pins::short_image_id(*image) + ")" : ""));
  }
  if (target.past->canary().active())
    item.add_notes(target.is_canary ? "this spec was a canary at that moment, and is one after the revert"
                                    : "this spec was a canary that had not passed at that moment; all tasks get it");
  if (service::cron_of(spec))
    item.add_notes("the job runs at its next scheduled time");
  else if (service::is_job(spec))
    item.add_notes(was_up ? "the job does not run again"
                          : "the job does not run, although it was not complete at that moment");
  else if (!was_up)
    item.add_notes("not all of its tasks were running at that moment");
  if (!service::auth_of(target.past->spec()).empty() &&
      (!target.updated || service::auth_for(target.updated->spec(), spec.task().container().image()).empty()))
    item.add_notes("its registry login is not restored; \"docker service update --with-registry-auth\" gives it one");
}

void RevertPlanner::add_needed_image(const ServiceTarget& target) {
  const TaskSpec& task = target.spec.task();
  const std::string& name = task.container().image();
  const ExactImage* image = image_pins::pinned(task);
  if (image == nullptr && object_named(past_.runs, target.spec.name()).image_ids.empty()) {
    if (!options_.current_images && name.find('@') == std::string::npos)
      items_[{Aggregate::service, target.spec.name()}].add_notes(
          "the log does not say which image it ran; it gets the one that its name means at present");
    return;
  }
  draft_.images.push_back({target.spec.name(), name, image_pins::pin_or_name(task),
                           image != nullptr ? image->digest() : name,
                           target.updated ? service::auth_for(target.updated->spec(), name) : std::string{}});
}

void RevertPlanner::plan_service(const std::string& name) {
  const ObjectName object{Aggregate::service, name};
  const ServicePtr past = object_named(past_.services, name), now = object_named(now_.services, name);
  if (!past) {
    RevertItem& item = add_item(object, RevertPart::REMOVE);
    if (mounts_volumes(now->spec())) item.add_notes("its volumes stay");
    return;
  }
  const ServiceSpec present = now ? now_.portable(now->spec()) : ServiceSpec{};
  ServiceTarget target{past, nullptr, wanted_spec(*past, present)};
  const std::string replaced = now ? why_replaced(present, target.spec) : std::string{};
  if (now && replaced.empty()) target.updated = now;
  target.is_canary = returns_to_canary(target);
  choose_image(target.spec, target.updated ? &present : nullptr);
  // Without an update from the revert, the leader would give it the restored content.
  const auto is_restored = [this](const ObjectName& used) { return restored_.contains(used); };
  const bool is_same = target.updated && same(target.spec, present);
  if (is_same && std::ranges::none_of(references_of(present), is_restored)) return;
  RevertItem& item = add_item(object, target.updated ? RevertPart::UPDATE
                                      : now          ? RevertPart::REPLACE
                                                     : RevertPart::CREATE);
  if (now) add_fields(item, present, target.spec);
  if (is_same) item.add_notes("it keeps the versions of its secrets and configs");
  if (!replaced.empty()) item.add_notes("it is removed and created again, because " + replaced);
  if (!now)
    file_versions::each_reference(past_.portable(past->spec()), [&](const FileReference& file, bool secret) {
      const Aggregate kind = secret ? Aggregate::secret : Aggregate::config;
      const std::string note = std::string{"it gets the new content of "} + aggregate_name(kind) + " " + file.name();
      if (has_changed_outside({kind, file.name()}) && std::ranges::count(item.notes(), note) == 0) item.add_notes(note);
    });
  add_service_notes(item, target);
  if (!target.updated || task_specs_differ(target.spec.task(), present.task())) add_needed_image(target);
  targets_.emplace(name, std::move(target));
}

}  // namespace skein::plan
