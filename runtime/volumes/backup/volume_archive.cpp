#include "runtime/volumes/backup/volume_archive.h"

#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <vector>

#include "events/base/ascii.h"
#include "events/base/files.h"
#include "events/base/text_encoding.h"
#include "events/base/unique_fd.h"

namespace skein {
namespace {

constexpr std::size_t kTarErrorBytesShown = 400;

ProcessSpec volume_tar(const std::string& folder, const std::vector<std::string>& words) {
  ProcessSpec spec;
  spec.argv = {"/bin/tar", "--file=-", "--directory=" + folder, "--numeric-owner", "--xattrs", "--xattrs-include=*"};
  spec.argv.append_range(words);
  spec.argv.emplace_back("_data");
  return spec;
}

}  // namespace

// A fixed order, and no times of access: restic then finds the same bytes for unchanged files.
ProcessSpec volume_packer(const std::string& folder) {
  return volume_tar(folder, {"--create", "--format=posix", "--sparse", "--sort=name", "--warning=no-file-ignored",
                             "--pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime"});
}

// With --ignore-zeros, it reads the padding at the end, too.
ProcessSpec volume_unpacker(const std::string& folder) {
  return volume_tar(folder, {"--extract", "--same-permissions", "--ignore-zeros", "--delay-directory-restore",
                             "--warning=no-timestamp"});
}

Result<void> run_with_tar(ProcessSpec tar, const std::function<Result<void>(int socket)>& other_end) {
  std::array<int, 2> ends{};
  const UniqueFd errors{::memfd_create("tar-errors", MFD_CLOEXEC)};
  if (!errors || ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return Refusal{Errc::exhausted, "the daemon has too many open files"};
  UniqueFd ours{ends[0]}, its{ends[1]};
  tar.in_fd = tar.out_fd = its.get();
  tar.err_fd = errors.get();
  const Result<pid_t> pid = spawn(tar);
  if (!pid) return pid.refusal();
  its.reset();
  Result<void> done = other_end(ours.get());
  ours.reset();
  if (wait_for(*pid) == 0) return done;
  ::lseek(errors.get(), 0, SEEK_SET);
  const std::string text = bounded_text(trimmed(read_all(errors.get()).value_or("")), kTarErrorBytesShown);
  return Refusal{Errc::fault, done ? text : done.refusal().text + "; " + text};
}

}  // namespace skein
