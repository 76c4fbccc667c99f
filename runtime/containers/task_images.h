// The images of tasks: pulling one that may be pinned, and saying which one a container has. Threads: any; pulls block.
#pragma once
#include <stop_token>

#include "actors/ports/executor.h"
#include "runtime/containers/container_directory.h"
#include "runtime/images/image_store.h"

namespace skein {

// The leader names a pinned image by its id, which no registry knows. It is pulled by its digest, if it has one.
Result<void> pull_task_image(const ContainerSpec& spec, const RegistryCredentials& credentials, ImageStore& images,
                             const std::stop_token& stop);

// Fills in ContainerInfo::image, unless the image cannot be read.
ContainerInfo with_image(ContainerInfo info, const ContainerRecord& container, const ImageStore& images);

}  // namespace skein
