#include "runtime/containers/files/inode_spread.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <filesystem>

#include "events/base/files.h"
#include "events/base/unique_fd.h"

namespace skein {
namespace {

bool is_ext4_without_journal(dev_t device) {
  std::error_code error;
  const auto block =
      std::filesystem::read_symlink(fmt::format("/sys/dev/block/{}:{}", major(device), minor(device)), error);
  return !error && read_text("/sys/fs/ext4" / block.filename() / "journal_task").starts_with("<none>");
}

}  // namespace

void spread_subfolders(const std::string& folder) {
  const UniqueFd opened{::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  struct stat info = {};
  if (!opened || ::fstat(opened.get(), &info) != 0 || !is_ext4_without_journal(info.st_dev)) return;
  int flags = 0;
  if (::ioctl(opened.get(), FS_IOC_GETFLAGS, &flags) != 0 || (flags & FS_TOPDIR_FL) != 0) return;
  flags |= FS_TOPDIR_FL;
  ::ioctl(opened.get(), FS_IOC_SETFLAGS, &flags);
}

}  // namespace skein
