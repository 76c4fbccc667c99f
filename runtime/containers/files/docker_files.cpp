#include "runtime/containers/files/docker_files.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "events/base/unique_fd.h"
#include "runtime/containers/files/root_fs.h"

namespace skein {
namespace {

constexpr const char* kMarkFile = ".dockerenv";
constexpr const char* kMountsFile = "/proc/mounts";

Result<void> outcome(int done, const char* name) {
  if (done >= 0 || errno == EEXIST) return {};
  // overlayfs mounts a root read-only if it cannot create its work folder.
  const char* why = errno == EROFS ? "the data root's disk was full or read-only" : ::strerror(errno);
  return Refusal{Errc::fault, std::string{"cannot create "} + name + ": " + why};
}

// crun up to 1.27 follows a link at /dev, and creates its devices on the node (CVE-2026-47766).
Result<void> make_dev_a_folder(int root) {
  if (::unlinkat(root, "dev", 0) != 0) return outcome(errno == EISDIR || errno == ENOENT ? 0 : -1, "/dev");
  return outcome(::mkdirat(root, "dev", 0755), "/dev");
}

}  // namespace

Result<void> add_docker_files(const std::string& root) {
  const UniqueFd top = open_in_root(root, "/", O_PATH | O_DIRECTORY);
  const UniqueFd mark{::openat(top.get(), kMarkFile, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0755)};
  if (auto made = outcome(mark.get(), kMarkFile); !made) return made;
  if (auto plain = make_dev_a_folder(top.get()); !plain) return plain;
  if (auto made = make_dirs_in_root(root, "/etc", 0, 0); !made) return made;
  const UniqueFd etc = open_in_root(root, "/etc", O_PATH | O_DIRECTORY);
  return outcome(::symlinkat(kMountsFile, etc.get(), "mtab"), "/etc/mtab");
}

bool is_docker_file(const std::string& changed, const std::string& path) {
  if (path != "/.dockerenv" && path != "/etc/mtab") return false;
  const UniqueFd file = open_in_root(changed, path, O_PATH | O_NOFOLLOW);
  struct stat info = {};
  if (!file || ::fstat(file.get(), &info) != 0) return false;
  return path == "/etc/mtab" ? link_at(file.get(), "") == kMountsFile : S_ISREG(info.st_mode) && info.st_size == 0;
}

}  // namespace skein
