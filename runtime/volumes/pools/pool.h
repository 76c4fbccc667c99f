// Pool: the data and the snapshots of one volume on this node (docs/dev/design/volumes.md#pools).
//
//   live-EPOCH/_data   the writable data
//   snapshots/NAME     read-only; the root of `btrfs receive`
//   markers/NAME       a link whose target is the HeldSnapshot in base64. A full pool still has room for a link
//   snapshots/.parent  stands in for the parent of the snapshot that is being received
//   draft/             what becomes the writable data
//   adopted            a complete copy of the plain volume, which has its own name until this one is renamed
//   kept-EPOCH         former writable data that contains subvolumes
//
// Threads: one call at a time, except where noted. Calls block.
#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/ports/volume_store.h"
#include "runtime/system/gate.h"
#include "runtime/volumes/pools/pool_file.h"

namespace skein::pools {

inline constexpr std::uint64_t kPoolMiB = std::uint64_t{1} << 20;
inline constexpr std::uint64_t kFirstPoolBytes = 1024 * kPoolMiB;   // without `size`
inline constexpr std::uint64_t kKeptFreeBytesMin = 512 * kPoolMiB;  // in such a pool; or a quarter of it

std::string data_folder(const std::string& pools_folder, const std::string& id, std::uint64_t epoch);

class Pool {
 public:
  // The names of those who have the volume mounted. Any thread.
  using Users = std::function<std::vector<std::string>()>;
  Pool(const std::string& folder, const PoolName& name, Users users, const Gate& gate);

  const std::string& name() const { return name_; }
  void set_size(std::int64_t bytes) { size_bytes_ = static_cast<std::uint64_t>(bytes); }

  // Mounts the pool, and gives it its size. False: it does not exist. The calls below REQUIRE true.
  Result<bool> open(bool creates);
  // `flushes`: otherwise, `live_changed` is as of the last snapshot or flush.
  Result<PoolContents> contents(bool flushes);
  Result<void> snapshot(const PoolJob& job);
  Result<void> retire(const PoolJob& job);
  Result<void> drop(const std::vector<std::string>& names);
  Result<void> discard();  // needs no open()
  // Any thread. Refused: the pool has no such snapshot, or is not mounted.
  Result<std::string> snapshot_folder(const std::string& snapshot) const;

  // The steps of an activation. The first returns true if the epoch has its data, and the others are not needed.
  Result<bool> keep_live(const PoolJob& job);
  Result<void> activate_snapshot(const std::string& snapshot, std::uint64_t epoch);
  // `fill` puts `_data` into the folder that it gets.
  using Fill = std::function<Result<void>(const std::string& folder)>;
  Result<void> activate_filled(const Fill& fill, std::uint64_t epoch);
  Result<void> activate_copy(const std::string& other_snapshot_folder, std::uint64_t epoch);
  Result<void> prepare_adoption(const std::string& plain_data);
  bool has_prepared_adoption() const;
  Result<bool> finish_adoption(std::uint64_t epoch);  // false: none was prepared

  // Returns the folder to receive into. After that, end_receive() must be called.
  Result<std::string> begin_receive(const SnapshotOffered& offer);
  Result<void> end_receive(const HeldSnapshot& snapshot, const Result<void>& received);

  // Any thread. Grows the pool if little of it is free.
  void keep_space_free();
  bool is_written() const { return writers_ > 0 || !users_().empty(); }
  void count_writer(int change) { writers_ += change; }
  std::atomic<bool> is_watched{false};  // keep_space_free() is called regularly

 private:
  std::string path(const std::string& inside) const { return file_.root() + "/" + inside; }
  std::string live_path(std::uint64_t epoch) const { return path("live-" + std::to_string(epoch)); }
  std::uint64_t live_epoch() const;
  std::vector<HeldSnapshot> snapshots() const;
  std::optional<HeldSnapshot> read_marker(const std::string& snapshot) const;
  Result<void> write_marker(const HeldSnapshot& snapshot) const;
  Result<bool> equals_any(std::uint64_t epoch, const std::vector<HeldSnapshot>& held, bool flushes) const;
  Result<void> take(const PoolJob& job, std::uint64_t epoch);
  Result<void> check_unused() const;
  Result<void> remount();
  Result<void> mark_replayed_writes();
  void note_growth(const Result<void>& grown);
  void measure_data(const PoolSpace& space);
  void keep_size_free(const PoolSpace& space);
  void sweep() const;
  Result<void> build_draft(const Fill& build, const std::string& final_path);

  const std::string name_;
  const PoolFile file_;
  const Users users_;
  const Gate& gate_;
  std::atomic<std::uint64_t> size_bytes_{0};  // 0: it grows
  std::atomic<int> writers_{0};               // other than containers
  std::atomic<bool> cannot_grow_{false}, is_receiving_{false};
  std::atomic<std::uint64_t> data_bytes_{0}, measured_at_bytes_{0};  // of the files, and of the pool at that time
  std::atomic<std::int64_t> next_measuring_ns_{0};
  bool may_have_unmarked_writes_ = true;  // see mark_replayed_writes()
  std::set<std::string> receiving_;
};

}  // namespace skein::pools
