#include "events/views/ran_images.h"

#include <algorithm>
#include <set>

#include "events/domain/image_pins.h"
#include "events/domain/image_runs.h"
#include "events/domain/task_state.h"
#include "events/views/spec_followers.h"

namespace skein {
namespace {

bool runs_as_wanted(const Task& task) {
  return task.status().state() == TASK_RUNNING && is_runnable_desired(task.desired());
}

std::set<const ImageRun*> current_runs(const View& view, const Service& service, const ServiceImages& images) {
  std::set<const ImageRun*> runs;
  SpecFollowers followers{view, service};
  for (const TaskPtr& task : view.tasks_of_service(service.id())) {
    if (!runs_as_wanted(*task) || !followers.includes(*task)) continue;
    for (const ImageRun* run : image_runs::runs_of(images, *task)) runs.insert(run);
  }
  return runs;
}

}  // namespace

std::vector<ExactImage> ran_images(const View& view, const Service& service) {
  const ExactImage* pinned = image_pins::pinned(service.spec().task());
  if (pinned != nullptr && !pinned->id().empty()) return {*pinned};
  const ServiceImages* images = view.images_of(service.id());
  if (images == nullptr) return {};
  const std::set<const ImageRun*> current = current_runs(view, service, *images);
  std::vector<ExactImage> found;
  for (auto run = images->runs().rbegin(); run != images->runs().rend(); ++run) {
    const bool is_of_spec = run->reference() == service.spec().task().container().image() &&
                            (pinned == nullptr || image_pins::is_same_image(*pinned, run->image()));
    if (current.empty() && is_of_spec) return {run->image()};
    if (current.contains(&*run)) found.push_back(run->image());
  }
  return found;
}

std::optional<ExactImage> image_to_pin(const View& view, const Service& service) {
  if (const ExactImage* pinned = image_pins::pinned(service.spec().task())) return *pinned;
  if (!image_pins::is_movable(service.spec().task().container().image())) return std::nullopt;
  const std::vector<ExactImage> images = ran_images(view, service);
  const auto differs = [&](const ExactImage& image) { return image.architecture() != images.front().architecture(); };
  if (images.empty() || std::ranges::any_of(images, differs)) return std::nullopt;
  return images.front();
}

std::vector<std::string> images_of_moment(const View& view) {
  std::set<std::string> ids;
  for (const ServicePtr& service : view.services()) {
    for (const ExactImage& image : ran_images(view, *service)) ids.insert(image_pins::short_image_id(image.id()));
    const ServiceImages* images = view.images_of(service->id());
    if (images == nullptr || images->runs_size() == 0) continue;
    for (const TaskPtr& task : view.tasks_of_service(service->id())) {
      if (!runs_as_wanted(*task)) continue;
      for (const ImageRun* run : image_runs::runs_of(*images, *task))
        ids.insert(image_pins::short_image_id(run->image().id()));
    }
  }
  return {ids.begin(), ids.end()};
}

}  // namespace skein
