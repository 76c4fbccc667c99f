// How a Pool grows (docs/dev/design/volumes.md#pools).
#include <fts.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <memory>

#include "runtime/system/system_ports.h"
#include "runtime/volumes/pools/pool.h"
#include "runtime/volumes/pools/subvolumes.h"

namespace skein::pools {
namespace {

constexpr std::uint64_t kGrowthBytes = 256 * kPoolMiB, kGrowthBytesMin = 64 * kPoolMiB;
constexpr std::uint64_t kSizeFactorMax = 4;  // of a pool with `size`, and its snapshots
constexpr std::uint64_t kReceivingFreeBytesMin = 128 * kPoolMiB;
constexpr std::uint64_t kNoticedBytes = 8 * kPoolMiB;
constexpr std::int64_t kPausePerMeasuring = 10;  // times as long as it took

// As du(1) counts them.
std::uint64_t bytes_of_files(std::string folder, const Gate& gate) {
  const std::array<char*, 2> tops{folder.data(), nullptr};
  const std::unique_ptr<FTS, int (*)(FTS*)> walk{
      ::fts_open(tops.data(), FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, nullptr), ::fts_close};
  std::uint64_t bytes = 0;
  while (const FTSENT* const entry = walk && !gate.is_closed() ? ::fts_read(walk.get()) : nullptr)
    if (const struct stat* file = entry->fts_statp; entry->fts_info == FTS_F && file->st_nlink != 0)
      bytes += static_cast<std::uint64_t>(file->st_blocks) * S_BLKSIZE / file->st_nlink;
  return bytes;
}

}  // namespace

void Pool::note_growth(const Result<void>& grown) {
  if (!cannot_grow_.exchange(!grown) && !grown)
    spdlog::warn("volumes: pool cannot grow volume={:?} error={:?}", name_, grown.refusal().text);
}

// Deleting a file that a snapshot has changes nothing else, so a pool that is nearly full is measured in any case.
void Pool::measure_data(const PoolSpace& space) {
  const std::uint64_t used = space.used_bytes(), before = measured_at_bytes_;
  const bool has_changed = std::max(used, before) - std::min(used, before) > std::max(kNoticedBytes, used / 32);
  const std::int64_t began_ns = SystemClock{}.steady_ns();
  if ((!has_changed && space.free_bytes > size_bytes_ / 4) || began_ns < next_measuring_ns_) return;
  const std::uint64_t epoch = live_epoch();
  if (epoch == 0 || names_in(path("markers")).empty()) return void(data_bytes_ = measured_at_bytes_ = 0);
  data_bytes_ = std::max<std::uint64_t>(bytes_of_files(live_path(epoch), gate_), 1);
  measured_at_bytes_ = used;
  next_measuring_ns_ = began_ns + kPausePerMeasuring * (SystemClock{}.steady_ns() - began_ns);
}

// What snapshots hold is added to `size`. A copy takes whatever its owner has.
void Pool::keep_size_free(const PoolSpace& space) {
  const std::uint64_t size = size_bytes_;
  if (space.total_bytes + kNoticedBytes < size) return;  // the disk cannot give the size, so none of it is taken
  const std::uint64_t metadata = std::min(size / 8, kGrowthBytes) + 2 * kNoticedBytes;
  const std::uint64_t in_snapshots = measured_at_bytes_ - std::min(measured_at_bytes_.load(), data_bytes_ + metadata);
  std::uint64_t needed = space.free_bytes < size / 2 ? size + in_snapshots : size;
  if (is_receiving_) needed = std::max(needed, space.used_bytes() + std::max(size / 4, kReceivingFreeBytesMin));
  const std::uint64_t most = kSizeFactorMax * size;
  if (std::min(needed, most) < space.total_bytes + kNoticedBytes) return;
  note_growth(file_.grow(std::min(needed + size / 8, most), space.total_bytes + kNoticedBytes));
}

void Pool::keep_space_free() {
  const bool has_size = size_bytes_ != 0;
  file_.fit(has_size ? size_bytes_.load() : kFirstPoolBytes, !has_size && !users_().empty());
  const Result<PoolSpace> space = file_.space();
  if (!space || space->is_read_only) return;
  if (has_size) {
    measure_data(*space);
    return keep_size_free(*space);
  }
  const std::uint64_t taken = space->total_bytes - space->unallocated_bytes;
  const std::uint64_t needed = taken + std::max(kKeptFreeBytesMin, taken / 3);
  if (space->total_bytes >= needed || space->is_ahead_of_reserve()) return note_growth({});
  note_growth(file_.grow(needed + kGrowthBytes, space->total_bytes + kGrowthBytesMin));
}

}  // namespace skein::pools
