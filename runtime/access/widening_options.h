// The options of `docker run` that let a container do more than others, as words for the log of accesses.
#pragma once
#include <string>
#include <vector>

#include "runtime/containers/container_directory.h"

namespace skein {

// "privileged", "pid=host", "device=/dev/sda" ... A word has no content of a profile, and no value of an annotation.
// REQUIRES a standalone container with its task.
std::vector<std::string> widening_options(const ContainerRecord& container);

}  // namespace skein
