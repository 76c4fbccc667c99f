// Which images a service runs in a View, live or past (events/domain/image_runs.h). Threads: the View's.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "events/views/view.h"

namespace skein {

// The pinned image, if there is one. Else the distinct images of its running tasks that follow its spec, the newest
// first. Without such tasks, the one that it last ran under the name in its spec. Empty: unknown, because no task has
// started yet, or its node has not reported the image.
std::vector<ExactImage> ran_images(const View& view, const Service& service);

// The image to pin so that the service runs again what it runs in `view`. nullopt: unknown; or its spec has a digest,
// which is exact already; or its tasks run images of several architectures.
std::optional<ExactImage> image_to_pin(const View& view, const Service& service);

// For Tag.images: those of all services, and of their tasks that still run an older spec.
std::vector<std::string> images_of_moment(const View& view);

}  // namespace skein
