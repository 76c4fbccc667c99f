// PoolFile: the file of a pool, its loop device, and the mount of its btrfs (docs/dev/design/volumes.md#pools).
//
//   <folder>/NAME.ID.img   the file; NAME.ID.new while it is made
//   <folder>/ID            the mount point, which exists only while it is used
//
// Invariants: the file's space is reserved, except for what fit() offers. It has at most one loop device, which holds a
// lock on it, and which the kernel releases with the last mount. The mount outlives the daemon.
// Threads: space(), fit() and grow() at any time; the others one at a time. Calls block.
#pragma once
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "actors/ports/volume_store.h"
#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "runtime/system/gate.h"

namespace skein::pools {

// For ids, and for names of volumes and snapshots, which become parts of paths.
bool is_plain_name(const std::string& name);
std::vector<PoolName> pools_in(const std::string& folder);  // without sizes
// Containers that have a pool keep it until they end.
void unmount_pools(const std::string& folder);
inline std::string folder_in(const std::string& data_root) { return data_root + "/pools"; }

struct PoolSpace {
  std::uint64_t total_bytes = 0, free_bytes = 0;
  std::uint64_t unallocated_bytes = 0;  // not yet given to data or metadata
  std::uint64_t reserved_bytes = 0;     // on the node's disk
  bool is_read_only = false;            // btrfs has met an error

  std::uint64_t used_bytes() const { return total_bytes - std::min(total_bytes, free_bytes); }
  bool is_ahead_of_reserve() const { return reserved_bytes < total_bytes; }
};

class PoolFile {
 public:
  PoolFile(const std::string& folder, const PoolName& name);

  const std::string& root() const { return root_; }
  bool exists() const;
  bool is_mounted() const;

  Result<void> create(std::uint64_t bytes, const Gate& gate) const;
  Result<void> mount(const Gate& gate) const;
  // Of a new pool, so that one whose files have taken all other space still gets snapshots.
  Result<void> reserve_metadata() const;
  Result<void> remove() const;
  Result<void> set_aside(const char* suffix) const;  // unmounts it, and adds this to the name of its file
  void unmount() const;

  // Reserves all that btrfs has allocated, and at least `least_bytes` of the file, if the node's disk can spare it.
  // That also undoes `fstrim`. With `offers`, the pool gets half of what the disk can spare in addition, unreserved.
  void fit(std::uint64_t least_bytes, bool offers) const;
  Result<PoolSpace> space() const;
  // To `bytes`, or to as much as the disk can spare, if that is at least `least_bytes`.
  Result<void> grow(std::uint64_t bytes, std::uint64_t least_bytes) const;

 private:
  Result<UniqueFd> open_root() const;
  Result<void> resize(int root, int file, std::uint64_t bytes) const;
  Result<void> reserve(int file, std::uint64_t bytes, std::uint64_t least_bytes) const;

  const std::string folder_, root_, image_, draft_;
};

}  // namespace skein::pools
