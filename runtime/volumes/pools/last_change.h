// When the files of a btrfs subvolume were last changed.
//
// The time that btrfs keeps for a subvolume misses the writes that it replays after a power cut, so this reads the
// times of the inodes. It skips the parts of the tree that have not changed lately. Threads: any; the call blocks.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

namespace skein::pools {

// The latest ctime of anything inside the subvolume; its top folder does not count. Flushes the file system first.
// nullopt: it is empty, or cannot be read.
std::optional<std::int64_t> last_change_ns(const std::string& subvolume);

}  // namespace skein::pools
