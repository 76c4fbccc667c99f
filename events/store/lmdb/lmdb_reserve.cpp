// The disk space that an LmdbEnv keeps for dropping records (docs/dev/design/retention.md).
#include <fcntl.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>

#include "events/store/lmdb/disk_usage.h"
#include "events/store/lmdb/lmdb_env.h"

namespace skein {
namespace {

// For what is in the journal, a snapshot, and the pages that a drop rewrites. A very small disk cannot spare that much.
std::uint64_t reserve_bytes_for(std::uint64_t file_bytes, int fd) {
  constexpr std::uint64_t kLeast = std::uint64_t{8} << 20, kMost = std::uint64_t{1} << 30;
  struct statvfs disk = {};
  const std::uint64_t part_of_disk = ::fstatvfs(fd, &disk) == 0 ? disk.f_blocks * disk.f_frsize / 8 : kMost;
  return std::min({kLeast + file_bytes / 16, kMost, part_of_disk});
}

}  // namespace

// A file system without fallocate counts as having a reserve.
void LmdbEnv::refill_reserve() {
  keeps_reserve_ = true;
  const Result<std::uint64_t> size = data_ ? data_->size() : Result<std::uint64_t>{Refusal{}};
  if (!size) return;
  const std::uint64_t reserve = reserve_bytes_for(*size, data_->fd());
  const std::uint64_t end = std::max(*size, allocated_.load());
  if (end >= *size + reserve) return;
  const std::uint64_t wanted = *size + reserve + reserve / 8;  // so that few commits allocate
  if (::fallocate(data_->fd(), FALLOC_FL_KEEP_SIZE, static_cast<off_t>(end), static_cast<off_t>(wanted - end)) == 0)
    allocated_ = wanted;
  else if (errno == ENOSPC || errno == EDQUOT)
    return void(has_reserve_ = usage_of(*this).used_bytes + reserve <= end);
  has_reserve_ = true;
}

}  // namespace skein
