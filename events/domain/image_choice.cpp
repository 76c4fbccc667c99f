#include "events/domain/image_choice.h"

#include <algorithm>

#include "events/domain/image_pins.h"
#include "events/domain/service_dirty.h"
#include "events/domain/stamp.h"

namespace skein::image_choice {
namespace {

ImagePin& pin_in(ServiceSpec& spec) { return *spec.mutable_task()->mutable_container()->mutable_pin(); }

// Without what the managers add to a spec.
ServiceSpec as_a_user_sets_it(ServiceSpec spec) {
  ContainerSpec& container = *spec.mutable_task()->mutable_container();
  container.clear_pin();
  for (auto* files : {container.mutable_secrets(), container.mutable_configs()})
    for (FileReference& file : *files) file.clear_content();
  return spec;
}

bool changes_nothing(const ServiceSpec& current, const ServiceSpec& wanted) {
  ServiceSpec before = as_a_user_sets_it(current), after = as_a_user_sets_it(wanted);
  if (tasks_differ(before, after)) return false;
  for (ServiceSpec* spec : {&before, &after}) {
    spec->clear_task();
    spec->clear_endpoint();
  }
  return same(before, after);
}

bool is_rolled_back(const Service& service) {
  const UpdateStatus::State state = service.update_status().state();
  return state == UpdateStatus::ROLLBACK_STARTED || state == UpdateStatus::ROLLBACK_PAUSED ||
         state == UpdateStatus::ROLLBACK_COMPLETED;
}

}  // namespace

// Every spec is shown with the runtime, and clients send it back. Those that write a spec leave it out.
void inherit(UpdateService& update, const ServiceSpec& current, bool is_scaling) {
  ServiceSpec& wanted = *update.mutable_spec();
  if (!wanted.task().has_container()) return;
  update.set_renews_image(wanted.task().runtime().empty() || (!is_scaling && changes_nothing(current, wanted)));
  if (image_pins::pinned(current.task()) != nullptr) pin_in(wanted) = current.task().container().pin();
}

bool replaces_tasks(const ServiceSpec& current, const ServiceSpec& wanted) {
  ServiceSpec before = as_a_user_sets_it(current), after = as_a_user_sets_it(wanted);
  for (ServiceSpec* spec : {&before, &after}) spec->mutable_task()->clear_placement();
  return tasks_differ(before, after);
}

Plan plan_update(UpdateService& update, const Service& current) {
  ServiceSpec& wanted = *update.mutable_spec();
  ContainerSpec& container = *wanted.mutable_task()->mutable_container();
  if (update.renews_image()) container.clear_pin();
  image_pins::drop_outdated(wanted);
  if (!container.has_pin())
    return {update.renews_image() || image_pins::pinned(current.spec().task()) != nullptr ||
            replaces_tasks(current.spec(), wanted)};
  ImagePin& pin = pin_in(wanted);
  if (!same(pin, current.spec().task().container().pin())) return {};  // the caller's own choice
  if (is_rolled_back(current) && !pin.adopted()) pin.clear_resolved_at_ns();
  if (!replaces_tasks(current.spec(), wanted)) return {};
  if (pin.resolved_at_ns() == 0 && !pin.adopted())
    return {.warning = "service " + current.spec().name() + " keeps image " + image_pins::short_image_id(pin.image()) +
                       ", to which it was reverted or rolled back; to run the present " + container.image() +
                       ", update it with --force"};
  container.clear_pin();
  return {true};
}

std::optional<ExactImage> last_meaning(const ServiceSpec& current, const std::string& name) {
  const ContainerSpec& container = current.task().container();
  if (container.image().starts_with(name + "@")) {
    ExactImage image;
    image.set_digest(container.image());
    return image;
  }
  const ExactImage* image = container.image() == name ? image_pins::pinned(current.task()) : nullptr;
  if (image == nullptr || (container.pin().adopted() && container.pin().resolved_at_ns() == 0)) return std::nullopt;
  return *image;
}

void pin_found(ServiceSpec& wanted, const ExactImage& found, WallTime now, const ServiceSpec* current,
               std::span<const ExactImage> ran) {
  image_pins::pin(wanted, found);
  ImagePin& pin = pin_in(wanted);
  if (current != nullptr && !replaces_tasks(*current, wanted)) {
    const auto is_found = [&found](const ExactImage& image) { return image_pins::is_same_image(image, found); };
    const ExactImage* before = image_pins::pinned(current->task());
    if (before != nullptr && is_found(*before)) pin = current->task().container().pin();
    if (before == nullptr) pin.set_adopted(!ran.empty() && std::ranges::all_of(ran, is_found));
  }
  if (pin.resolved_at_ns() == 0) pin.set_resolved_at_ns(now.ns);
}

}  // namespace skein::image_choice
