// Objects as rules and the log of accesses see them: by id, name and labels. Any thread.
#pragma once
#include <string>

#include "actors/ports/gateway.h"
#include "runtime/api/json/json_out.h"
#include "runtime/containers/container_directory.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/http/permit.h"
#include "runtime/images/image_store.h"

namespace skein {

LabelMap label_map(const Labels& labels);

// The container of a task has the task's id, by which `skein why` finds its accesses, and its service's labels, too.
AccessObject object_of(const ContainerRecord& container);
AccessObject object_of(const Volume& volume);
AccessObject object_of(const Image& image, const std::string& name = {});  // without a name: by its first tag

// Only the typed name if there is no such object. A task has the labels of its service.
AccessObject service_object(Gateway& gateway, const std::string& typed);
AccessObject task_object(Gateway& gateway, const std::string& typed);

}  // namespace skein
