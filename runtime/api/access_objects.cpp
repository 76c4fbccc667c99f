#include "runtime/api/access_objects.h"

#include "runtime/containers/standalone_containers.h"

namespace skein {

LabelMap label_map(const Labels& labels) {
  LabelMap map;
  for (const Label& label : labels) map[label.key()] = label.value();
  return map;
}

AccessObject object_of(const ContainerRecord& container) {
  AccessObject object{"container", container.id, container.name, {}};
  if (!container.task) return object;
  object.labels = label_map(container.task->spec().container().labels());
  if (is_standalone(container)) return object;
  object.id = container.task_id;
  object.labels.merge(label_map(container.task->service_labels()));
  return object;
}

AccessObject object_of(const Volume& volume) { return {"volume", volume.name, volume.name, volume.labels}; }

AccessObject object_of(const Image& image, const std::string& name) {
  const std::string& own = image.tags.empty() ? image.id : image.tags.front();
  return {"image", image.id, name.empty() ? own : name, {image.config.labels.begin(), image.config.labels.end()}};
}

// Without the barrier, a manager that lags would not find a new service, and the handler then would.
AccessObject service_object(Gateway& gateway, const std::string& typed) {
  AccessObject object{"service", typed, typed, {}};
  if (!gateway.barrier()) return object;
  gateway.read([&](const View& view) {
    if (const auto service = view.find_service(typed)) object.labels = label_map((*service)->spec().labels());
  });
  return object;
}

AccessObject task_object(Gateway& gateway, const std::string& typed) {
  AccessObject object{"task", typed, typed, {}};
  if (!gateway.barrier()) return object;
  gateway.read([&](const View& view) {
    const auto task = view.find_task(typed);
    if (!task) return;
    if (const ServicePtr service = view.service((*task)->service_id()))
      object.labels = label_map(service->spec().labels());
    else if (const SpecPtr spec = view.spec_of(**task))
      object.labels = label_map(spec->spec().labels());
  });
  return object;
}

}  // namespace skein
