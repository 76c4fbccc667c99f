// Facts about the files of crun and conmon, and copies of such files in memory. Threads: any.
#pragma once
#include <string>
#include <string_view>

#include "events/base/unique_fd.h"

namespace skein {

// Changes when the file is written or replaced. Empty if it is missing.
std::string version_of_file(const std::string& path);
bool is_elf_file(const std::string& path);

// A file in memory that nobody can change. Empty if it cannot be made, or could not be executed.
UniqueFd sealed_file(const char* name, std::string_view bytes);
// By this path, other programs open a descriptor of this process.
std::string path_of_descriptor(int fd);

}  // namespace skein
