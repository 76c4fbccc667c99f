#include "events/domain/service_dirty.h"

#include <algorithm>

#include "events/domain/image_pins.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/stamp.h"

namespace skein {
namespace {

// The part of a task spec that a running task cannot follow.
TaskSpec essence(const TaskSpec& spec) {
  TaskSpec task = spec;
  task.mutable_container()->clear_pull();
  task.mutable_container()->clear_pin();
  if (const ExactImage* image = image_pins::pinned(spec); image != nullptr && !spec.container().pin().adopted())
    task.mutable_container()->mutable_image()->append("@").append(image_pins::identity_of(*image));  // as clients do
  if (task.runtime() == "container") task.clear_runtime();  // clients send back the default that they are shown
  // Their order has no effect, and `docker service update` sorts them even if it changes only a label.
  auto& mounts = *task.mutable_container()->mutable_mounts();
  std::stable_sort(mounts.pointer_begin(), mounts.pointer_end(),
                   [](const Mount* a, const Mount* b) { return a->target() < b->target(); });
  auto& ulimits = *task.mutable_container()->mutable_ulimits();
  std::stable_sort(ulimits.pointer_begin(), ulimits.pointer_end(),
                   [](const Ulimit* a, const Ulimit* b) { return a->name() < b->name(); });
  return task;
}

bool endpoint_differs(const ServiceSpec& a, const ServiceSpec& b) {
  return !same(a.endpoint(), b.endpoint()) || route::needs_ingress(a) != route::needs_ingress(b);
}

}  // namespace

bool task_specs_differ(const TaskSpec& one, const TaskSpec& other) { return !same(essence(one), essence(other)); }

bool tasks_differ(const ServiceSpec& one, const ServiceSpec& other) {
  return endpoint_differs(one, other) || task_specs_differ(one.task(), other.task());
}

bool tasks_dirty(const SpecVersion& born_with, const Service& now) {
  return born_with.version() != now.spec_version() && tasks_differ(born_with.spec(), now.spec());
}

bool only_placement_differs(const SpecVersion& born_with, const Service& now) {
  if (!tasks_dirty(born_with, now) || endpoint_differs(born_with.spec(), now.spec())) return false;
  TaskSpec before = essence(born_with.spec().task());
  TaskSpec after = essence(now.spec().task());
  before.clear_placement();
  after.clear_placement();
  return same(before, after);
}

}  // namespace skein
