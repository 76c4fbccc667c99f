// The images of tasks: pulling one that may be pinned, and saying which one a container has. Threads: any; pulls block.
#pragma once
#include <cstddef>
#include <stop_token>
#include <string>

#include "actors/ports/executor.h"
#include "events/proto/image_runs.pb.h"
#include "runtime/containers/container_directory.h"
#include "runtime/images/image_store.h"

namespace skein {

// The leader names a pinned image by its id, which no registry knows. It is pulled by its digest, if it has one.
Result<void> pull_task_image(const ContainerSpec& spec, const RegistryCredentials& credentials, ImageStore& images,
                             const std::stop_token& stop);

// Whether a task without a pin asks the registry, although this node has an image of that name.
bool may_have_moved(const ContainerSpec& spec, const Image& stored);
// The image of a task after its pull. An adopted one may exist only on another worker; this node's own then serves.
Result<Image> find_task_image(const ContainerSpec& spec, const ImageStore& images);
bool is_adopted_from_other_architecture(const ContainerSpec& spec);  // the name applies then
const std::string& name_of_image(const ContainerSpec& spec);         // as the service has it
// Equal for the first task of a version, and for the later ones, which have adopted its image.
std::size_t hash_of_version(const AssignedTask& task);

std::string digest_in_repository(const Image& image, const std::string& name);  // empty: it has none there
ExactImage exact_image(const Image& image, const std::string& name);

// Fills in ContainerInfo::image, unless the image cannot be read.
ContainerInfo with_image(ContainerInfo info, const ContainerRecord& container, const ImageStore& images);

}  // namespace skein
