// The steps that give a pool its writable data. That gets its name only when it is complete and on the disk.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <string>

#include "events/base/files.h"
#include "runtime/volumes/pools/pool.h"
#include "runtime/volumes/pools/pool_programs.h"
#include "runtime/volumes/pools/subvolumes.h"

namespace skein::pools {
namespace {

Result<void> rename_and_flush(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return cannot("rename " + from);
  return flush_file_system(to);
}

// btrfs frees a deleted subvolume in the background. Until then the pool is full: writes of tasks would fail, and the
// leader would drop snapshots. A pool without a size may shrink meanwhile.
void await_free_space(const PoolFile& file, const PoolSpace& before, const Gate& gate) {
  constexpr int kLooksMax = 120;
  constexpr std::chrono::milliseconds kPause{500};
  for (int look = 0; look < kLooksMax; ++look) {
    const Result<PoolSpace> space = file.space();
    if (!space) return;
    const std::uint64_t shrunk = before.total_bytes - std::min(before.total_bytes, space->total_bytes);
    if (space->free_bytes >= (before.free_bytes - std::min(before.free_bytes, shrunk)) / 4 * 3) return;
    if (!run_programs({{"btrfs", "filesystem", "sync", file.root()}}, gate) || !gate.wait_for(kPause)) return;
  }
}

}  // namespace

Result<bool> Pool::keep_live(const PoolJob& job) {
  const std::uint64_t epoch = live_epoch();
  if (job.epoch == 0) return invalid("the data of a volume needs an epoch");
  if (epoch == 0 && !job.keeps_live) return false;
  if (epoch == 0) return Refusal{Errc::failed_precondition, "this node has no writable data of volume " + name_};
  if (epoch != job.epoch && (!job.keeps_live || epoch > job.epoch))
    return Refusal{Errc::conflict, "this node has data of volume " + name_ + " of epoch " + std::to_string(epoch)};
  if (Result<void> renamed = rename_and_flush(live_path(epoch), live_path(job.epoch)); !renamed)
    return renamed.refusal();
  return true;
}

// `build` creates the subvolume whose path it gets, and may put other things beside it.
Result<void> Pool::build_draft(const Fill& build, const std::string& final_path) {
  const std::string folder = path("draft"), draft = folder + "/.live";
  if (Result<void> free = delete_tree(folder); !free) return free;
  std::error_code ignored;  // `build` reports it
  std::filesystem::create_directory(folder, ignored);
  const Result<PoolSpace> before = file_.space();
  Result<void> built = build(draft);
  if (built && !open_folder(draft + "/_data")) built = cannot("open the new data of volume " + name_);
  if (built) built = flush_file_system(folder);
  if (built) built = rename_and_flush(draft, final_path);
  (void)delete_tree(folder);
  if (!built && before) await_free_space(file_, *before, gate_);
  return built;
}

// A snapshot is complete from the start, so it needs no draft.
Result<void> Pool::activate_snapshot(const std::string& snapshot, std::uint64_t epoch) {
  const Result<std::string> source = snapshot_folder(snapshot);
  return source ? snapshot_subvolume(*source, live_path(epoch), false) : source.refusal();
}

Result<void> Pool::activate_filled(const Fill& fill, std::uint64_t epoch) {
  const auto build = [&](const std::string& draft) {
    const Result<void> made = create_subvolume(draft);
    return made ? fill(draft) : made;
  };
  return build_draft(build, live_path(epoch));
}

Result<void> Pool::activate_copy(const std::string& other_snapshot_folder, std::uint64_t epoch) {
  const auto build = [&](const std::filesystem::path& draft) {
    const std::filesystem::path folder = draft.parent_path();
    Result<void> copied = run_programs(
        {{"btrfs", "--quiet", "send", other_snapshot_folder}, {"btrfs", "--quiet", "receive", "--chroot", folder}},
        gate_);
    if (!copied) return copied;
    return snapshot_subvolume(folder / std::filesystem::path{other_snapshot_folder}.filename(), draft, false);
  };
  return build_draft(build, live_path(epoch));
}

// With --archive alone, cp does not report extended attributes that it cannot copy.
Result<void> Pool::prepare_adoption(const std::string& plain_data) {
  if (Result<void> free = delete_tree(path("adopted")); !free) return free;
  const auto build = [&](const std::string& draft) {
    if (Result<void> made = create_subvolume(draft); !made) return made;
    return run_programs({{"cp", "--archive", "--preserve=xattr", "--", plain_data + "/.", draft + "/_data"}}, gate_);
  };
  return build_draft(build, path("adopted"));
}

bool Pool::has_prepared_adoption() const { return subvolume_info(path("adopted")).has_value(); }

Result<bool> Pool::finish_adoption(std::uint64_t epoch) {
  if (!has_prepared_adoption()) return false;
  if (Result<void> renamed = rename_and_flush(path("adopted"), live_path(epoch)); !renamed) return renamed.refusal();
  return true;
}

}  // namespace skein::pools
