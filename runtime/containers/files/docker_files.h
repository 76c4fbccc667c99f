// The files that Docker adds to the root of each container. Programs look for /.dockerenv to learn that they run in a
// container, and for /etc/mtab to learn what is mounted.
//
// They belong to neither the image nor the changes of the container.
#pragma once
#include <string>

#include "events/base/result.h"

namespace skein {

// `root`: of the container, mounted. What the image has stays, except a /dev that is no folder.
Result<void> add_docker_files(const std::string& root);
// `changed`: the folder with the changes of the container; `path`: absolute inside of the container.
bool is_docker_file(const std::string& changed, const std::string& path);

}  // namespace skein
