#include "runtime/build/scratch_folder.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "events/base/files.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/store/files.h"

namespace skein::build {

Result<ScratchFolder> ScratchFolder::make(std::string path) {
  if (auto made = images::make_directory(path); !made) return made.refusal();
  return ScratchFolder{std::move(path)};
}

ScratchFolder::~ScratchFolder() {
  if (!path_.empty()) discard_path(path_);
}

Result<std::string> ScratchFolder::add_folder(const std::string& name, mode_t mode, images::Owner owner) const {
  const UniqueFd top = open_in_root(path_, "/", O_PATH | O_DIRECTORY);
  if (::mkdirat(top.get(), name.c_str(), 0700) != 0 ||
      ::fchownat(top.get(), name.c_str(), owner.uid, owner.gid, 0) != 0 ||
      ::fchmodat(top.get(), name.c_str(), mode, 0) != 0)
    return images::disk_fault("mkdir " + name, errno);
  return path_ + "/" + name;
}

Result<std::string> ScratchFolder::add_file(const std::string& name, std::string_view content, mode_t mode,
                                            images::Owner owner) const {
  const UniqueFd top = open_in_root(path_, "/", O_PATH | O_DIRECTORY);
  const UniqueFd file{::openat(top.get(), name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!file) return images::disk_fault("create " + name, errno);
  if (auto written = images::write_all(file.get(), content, name); !written) return written.refusal();
  if (::fchown(file.get(), owner.uid, owner.gid) != 0 || ::fchmod(file.get(), mode) != 0)
    return images::disk_fault("chmod " + name, errno);
  return path_ + "/" + name;
}

}  // namespace skein::build
