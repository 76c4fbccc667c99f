#include "runtime/volumes/pools/last_change.h"

#include <endian.h>
#include <linux/btrfs.h>
#include <linux/btrfs_tree.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <cstring>
#include <limits>

#include "events/base/clock.h"
#include "events/base/files.h"
#include "runtime/volumes/pools/subvolumes.h"

namespace skein::pools {
namespace {

constexpr std::int64_t kNoChange = 0;
constexpr std::int64_t kChangeSecondsMax = std::numeric_limits<std::int64_t>::max() / kSecondNs - 5;
// Writing a file's cached data updates its inode, but not its time. That can be so many commits after the change.
constexpr std::uint64_t kWritebackTransactions = 4;

// A search returns all items of the leaves that have changed, so also inodes that have not.
std::int64_t change_ns_since(const char* item, std::uint64_t transaction) {
  btrfs_inode_item inode = {};
  std::memcpy(&inode, item, sizeof inode);
  if (le64toh(inode.transid) < transaction) return kNoChange;
  const auto seconds = std::clamp(static_cast<std::int64_t>(le64toh(inode.ctime.sec)), {}, kChangeSecondsMax);
  return seconds * kSecondNs + le32toh(inode.ctime.nsec);
}

// Of the inodes that this transaction or a later one has changed. An inode's other items follow it, and are skipped.
std::optional<std::int64_t> last_change_since(int subvolume, std::uint64_t transaction) {
  std::int64_t last_ns = kNoChange;
  for (std::uint64_t next = BTRFS_FIRST_FREE_OBJECTID + 1; next <= BTRFS_LAST_FREE_OBJECTID;) {
    btrfs_ioctl_search_args search = {};
    search.key.min_objectid = next;
    search.key.max_objectid = BTRFS_LAST_FREE_OBJECTID;
    search.key.max_type = BTRFS_INODE_ITEM_KEY;
    search.key.min_transid = transaction;
    search.key.max_transid = std::numeric_limits<std::uint64_t>::max();
    search.key.nr_items = std::numeric_limits<std::uint32_t>::max();
    if (::ioctl(subvolume, BTRFS_IOC_TREE_SEARCH, &search) != 0) return std::nullopt;
    if (search.key.nr_items == 0) break;
    const char* at = search.buf;
    for (std::uint32_t item = 0; item < search.key.nr_items; ++item) {
      btrfs_ioctl_search_header header = {};
      std::memcpy(&header, at, sizeof header);
      if (header.type == BTRFS_INODE_ITEM_KEY && header.len >= sizeof(btrfs_inode_item))
        last_ns = std::max(last_ns, change_ns_since(at + sizeof header, transaction));
      at += sizeof header + header.len;
      next = header.objectid + 1;
    }
  }
  return last_ns;
}

}  // namespace

// The last transaction may have changed only the top folder, so the search goes back until it finds an inode.
std::optional<std::int64_t> last_change_ns(const std::string& subvolume) {
  const UniqueFd folder = open_folder(subvolume);
  const std::optional<SubvolumeInfo> info = flush_file_system(subvolume) ? subvolume_info(subvolume) : std::nullopt;
  if (!folder || !info) return std::nullopt;
  for (std::uint64_t since = info->changed_in, step = 1;; since -= std::min(since, step), step *= 2) {
    const std::optional<std::int64_t> last_ns = last_change_since(folder.get(), since);
    if (!last_ns || (since == 0 && last_ns == kNoChange)) return std::nullopt;
    if (last_ns != kNoChange) return last_change_since(folder.get(), since - std::min(since, kWritebackTransactions));
  }
}

}  // namespace skein::pools
