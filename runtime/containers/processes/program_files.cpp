#include "runtime/containers/processes/program_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>

#include "events/base/files.h"

namespace skein {

std::string version_of_file(const std::string& path) {
  struct stat info = {};
  if (::stat(path.c_str(), &info) != 0) return {};
  return fmt::format("{} {} {}.{}", info.st_dev, info.st_ino, info.st_ctim.tv_sec, info.st_ctim.tv_nsec);
}

bool is_elf_file(const std::string& path) {
  std::string magic(4, '\0');
  std::ifstream{path}.read(magic.data(), std::ssize(magic));
  return magic == "\177ELF";
}

UniqueFd sealed_file(const char* name, std::string_view bytes) {
  UniqueFd memory{::memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING)};
  if (!memory || !write_all(memory.get(), bytes)) return {};
  constexpr int kSeals = F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE;
  if (::fcntl(memory.get(), F_ADD_SEALS, kSeals) != 0 || ::fcntl(memory.get(), F_GET_SEALS) != kSeals) return {};
  return memory;  // with vm.memfd_noexec it would have one more seal, and could not be executed
}

std::string path_of_descriptor(int fd) { return fmt::format("/proc/{}/fd/{}", ::getpid(), fd); }

}  // namespace skein
