#include "runtime/volumes/pools/pool.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fcntl.h>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "events/base/files.h"
#include "events/base/text.h"
#include "events/base/text_encoding.h"
#include "runtime/containers/system_time.h"
#include "runtime/volumes/pools/last_change.h"
#include "runtime/volumes/pools/subvolumes.h"

namespace skein::pools {
namespace {

constexpr std::uint64_t kNearlyFullBytesMin = 16 * kPoolMiB;  // or a twentieth of the pool

Refusal bad_snapshot_name(const std::string& name) {
  return invalid(fmt::format("{:?} is not the name of a snapshot", bounded_text(name, 100)));
}

}  // namespace

std::string data_folder(const std::string& pools_folder, const std::string& id, std::uint64_t epoch) {
  return fmt::format("{}/{}/live-{}/_data", pools_folder, id, epoch);
}

Pool::Pool(const std::string& folder, const PoolName& name, Users users, const Gate& gate)
    : name_{name.name}, file_{folder, name}, users_{std::move(users)}, gate_{gate} {}

// ---- mounting and space --------------------------------------------------------------------------------------------

Result<bool> Pool::open(bool creates) {
  const std::uint64_t size = size_bytes_;
  if (!file_.exists()) {
    if (!creates) return false;
    if (Result<void> made = file_.create(size != 0 ? size : kFirstPoolBytes, gate_); !made) return made.refusal();
  }
  const bool was_mounted = file_.is_mounted();
  if (!was_mounted) may_have_unmarked_writes_ = true;
  if (Result<void> mounted = file_.mount(gate_); !mounted) return mounted.refusal();
  const Result<PoolSpace> space = file_.space();
  if (!space) return space.refusal();
  if (space->is_read_only)
    if (Result<void> again = remount(); !again) return again.refusal();
  if (::access(path("markers").c_str(), F_OK) != 0) {
    if (Result<void> reserved = file_.reserve_metadata(); !reserved) return reserved.refusal();
    for (const char* folder : {"snapshots", "markers"})
      if (::mkdir(path(folder).c_str(), 0700) != 0 && errno != EEXIST) return cannot("create " + path(folder));
  }
  if (size != 0 && space->is_ahead_of_reserve()) file_.fit(size, false);
  if (size >= std::min(space->total_bytes, space->reserved_bytes) + kPoolMiB) note_growth(file_.grow(size, size));
  if (size == 0 && cannot_grow_) keep_space_free();
  if (!was_mounted) sweep();
  (void)mark_replayed_writes();  // a full pool must open; take() reports the failure
  return true;
}

// After a power cut, btrfs replays its log of fsync calls without raising `changed_in`. The data would count as equal
// to its last snapshot, and a move would lose those writes.
Result<void> Pool::mark_replayed_writes() {
  if (may_have_unmarked_writes_ && live_epoch() == 0) may_have_unmarked_writes_ = false;
  if (!may_have_unmarked_writes_) return {};
  const std::string folder = live_path(live_epoch());
  const std::optional<SubvolumeInfo> live = subvolume_info(folder);
  if (!live) return cannot("examine " + folder);
  std::uint64_t known_write = std::max(live->created_in, live->changed_in);
  for (const HeldSnapshot& one : snapshots())
    if (const auto info = subvolume_info(path("snapshots/" + one.name())); info && info->parent_uuid == live->uuid)
      known_write = std::max(known_write, info->created_in);
  if (live->written_in > known_write) {
    if (::utimensat(AT_FDCWD, folder.c_str(), nullptr, 0) != 0) return cannot("touch " + folder);
    if (Result<void> flushed = flush_file_system(folder); !flushed) return flushed;
  }
  may_have_unmarked_writes_ = false;
  return {};
}

Result<void> Pool::remount() {
  const std::string trouble = "btrfs has made the pool of volume " + name_ + " read-only; the kernel's log says why";
  if (is_written()) return Refusal{Errc::fault, trouble + ". It is mounted again when no container uses it"};
  spdlog::warn("volumes: pool is read-only, mounting it again volume={:?}", name_);
  file_.unmount();
  may_have_unmarked_writes_ = true;
  if (Result<void> mounted = file_.mount(gate_); !mounted) return mounted;
  const Result<PoolSpace> space = file_.space();
  if (space && !space->is_read_only) return {};
  return Refusal{Errc::fault, trouble};
}

// ---- reading -------------------------------------------------------------------------------------------------------

std::uint64_t Pool::live_epoch() const {
  constexpr std::string_view kPrefix = "live-";
  std::uint64_t highest = 0;
  for (const std::string& name : names_in(file_.root()))
    if (name.starts_with(kPrefix))
      highest = std::max(highest, leading_number<std::uint64_t>(name.substr(kPrefix.size())));
  return highest;
}

std::optional<HeldSnapshot> Pool::read_marker(const std::string& snapshot) const {
  if (!is_plain_name(snapshot) || !subvolume_info(path("snapshots/" + snapshot))) return std::nullopt;
  std::error_code error;
  const auto bytes = from_base64(std::filesystem::read_symlink(path("markers/" + snapshot), error).native());
  HeldSnapshot held;
  if (error || !bytes || !held.ParseFromString(*bytes) || held.name() != snapshot) return std::nullopt;
  return held;
}

std::vector<HeldSnapshot> Pool::snapshots() const {
  std::vector<HeldSnapshot> held;
  for (const std::string& name : names_in(path("markers")))
    if (std::optional<HeldSnapshot> one = read_marker(name)) held.push_back(*std::move(one));
  std::sort(held.begin(), held.end(), [](const HeldSnapshot& a, const HeldSnapshot& b) {
    return std::pair{a.epoch(), a.sequence()} < std::pair{b.epoch(), b.sequence()};
  });
  return held;
}

Result<std::string> Pool::snapshot_folder(const std::string& snapshot) const {
  if (!is_plain_name(snapshot)) return bad_snapshot_name(snapshot);
  if (read_marker(snapshot)) return path("snapshots/" + snapshot);
  return Refusal{Errc::not_found, "this node has no snapshot " + snapshot + " of volume " + name_};
}

// A difference that is committed needs no flush to be seen.
Result<bool> Pool::equals_any(std::uint64_t epoch, const std::vector<HeldSnapshot>& held, bool flushes) const {
  const auto compare = [&] {
    const std::optional<SubvolumeInfo> live = subvolume_info(live_path(epoch));
    return live && std::ranges::any_of(held, [&](const HeldSnapshot& one) {
             const std::optional<SubvolumeInfo> info = subvolume_info(path("snapshots/" + one.name()));
             return info && is_same_content(*live, *info);
           });
  };
  if (may_have_unmarked_writes_ || !compare()) return false;
  if (!flushes) return true;
  if (Result<void> flushed = flush_file_system(file_.root()); !flushed) return flushed.refusal();
  return compare();
}

Result<PoolContents> Pool::contents(bool flushes) {
  PoolContents now{.exists = true, .live_epoch = live_epoch(), .snapshots = snapshots()};
  now.live_changed = now.live_epoch != 0;
  if (now.live_changed && !now.snapshots.empty()) {
    const Result<bool> is_same = equals_any(now.live_epoch, {now.snapshots.back()}, flushes);
    if (!is_same) return is_same.refusal();
    now.live_changed = !*is_same;
  }
  const Result<PoolSpace> space = file_.space();
  if (!space) return space.refusal();
  measure_data(*space);
  now.pool_bytes = size_bytes_ != 0 ? space->total_bytes : space->reserved_bytes;
  now.used_bytes = space->used_bytes();
  now.data_bytes = data_bytes_;
  const bool is_nearly_full = space->free_bytes < std::max(kNearlyFullBytesMin, space->total_bytes / 20);
  now.short_of_space = size_bytes_ != 0 ? is_nearly_full : cannot_grow_ && space->free_bytes < kKeptFreeBytesMin;
  return now;
}

Result<void> Pool::check_unused() const {
  const std::vector<std::string> users = users_();
  if (users.empty()) return {};
  return Refusal{Errc::conflict, fmt::format("volume {} is in use by {}", name_, fmt::join(users, ", "))};
}

// ---- snapshots -----------------------------------------------------------------------------------------------------

Result<void> Pool::write_marker(const HeldSnapshot& snapshot) const {
  const std::string draft = path("markers/.new"), marker = path("markers/" + snapshot.name());
  ::unlink(draft.c_str());
  if (::symlink(base64(snapshot.SerializeAsString()).c_str(), draft.c_str()) != 0 ||
      ::rename(draft.c_str(), marker.c_str()) != 0)
    return cannot("write " + marker);
  return {};
}

// The marker comes first: the snapshot is made in one step, whose commit includes the marker.
Result<void> Pool::take(const PoolJob& job, std::uint64_t epoch) {
  HeldSnapshot snapshot = job.snapshot;
  const std::string folder = path("snapshots/" + snapshot.name());
  if (!is_plain_name(snapshot.name())) return bad_snapshot_name(snapshot.name());
  if (receiving_.contains(snapshot.name())) return Refusal{Errc::conflict, folder + " is being received"};
  if (Result<void> marked = mark_replayed_writes(); !marked) return marked;  // a snapshot would hide them
  if (Result<void> free = delete_tree(folder); !free) return free;
  const std::vector<HeldSnapshot> held = snapshots();
  snapshot.set_epoch(epoch);
  snapshot.set_sequence(1);
  for (const HeldSnapshot& one : held) snapshot.set_sequence(std::max(snapshot.sequence(), one.sequence() + 1));
  snapshot.set_at_ns(system_time().ns);
  snapshot.set_changed_at_ns(snapshot.at_ns());
  if (job.is_dated_by_data) snapshot.set_at_ns(last_change_ns(live_path(epoch)).value_or(snapshot.at_ns()));
  if (Result<void> marked = write_marker(snapshot); !marked) return marked;
  if (Result<void> taken = snapshot_subvolume(live_path(epoch), folder, true); !taken) return taken;
  if (held.empty()) return {};
  if (const Result<bool> is_same = equals_any(epoch, {held.back()}, false); !is_same || !*is_same) return {};
  snapshot.set_changed_at_ns(held.back().changed_at_ns());
  const Result<void> marked = write_marker(snapshot);
  return marked ? flush_file_system(file_.root()) : marked;
}

Result<void> Pool::snapshot(const PoolJob& job) {
  const std::uint64_t epoch = live_epoch();
  if (epoch == 0) return Refusal{Errc::failed_precondition, "this node has no writable data of volume " + name_};
  if (job.needs_unused)
    if (Result<void> unused = check_unused(); !unused) return unused;
  if (read_marker(job.snapshot.name())) return flush_file_system(file_.root());
  const Result<bool> is_nested = contains_subvolume(live_path(epoch));
  if (!is_nested) return is_nested.refusal();
  if (*is_nested)
    return Refusal{Errc::failed_precondition,
                   "volume " + name_ + " contains a btrfs subvolume, whose files would be missing from a snapshot"};
  if (const auto held = snapshots(); job.only_if_changed && !held.empty() && held.back().epoch() == epoch) {
    const Result<bool> is_same = equals_any(epoch, {held.back()}, true);
    if (!is_same) return is_same.refusal();
    if (*is_same) return {};
  }
  return take(job, epoch);
}

// A snapshot of this name that an earlier attempt has taken is of the same data: nothing mounts it in between.
Result<void> Pool::retire(const PoolJob& job) {
  const std::uint64_t epoch = live_epoch();
  if (epoch == 0) return {};
  if (Result<void> unused = check_unused(); !unused) return unused;
  if (!job.snapshot.name().empty() && !read_marker(job.snapshot.name()))
    if (Result<void> taken = take(job, epoch); !taken) return taken;
  const Result<bool> is_saved = equals_any(epoch, snapshots(), true);
  const Result<bool> is_nested = is_saved ? contains_subvolume(live_path(epoch)) : is_saved;
  if (!is_nested) return is_nested.refusal();
  if (!*is_saved && job.snapshot.name().empty())
    return Refusal{Errc::failed_precondition, "the data of volume " + name_ + " on this node is in no snapshot"};
  if (*is_nested || !*is_saved) {
    const std::string kept = path("kept-" + std::to_string(epoch));
    if (::rename(live_path(epoch).c_str(), kept.c_str()) != 0) return cannot("rename " + live_path(epoch));
    spdlog::warn("volumes: data that its snapshot lacks is kept volume={:?} folder={:?}", name_, kept);
  } else if (Result<void> deleted = delete_tree(live_path(epoch)); !deleted) {
    return deleted;
  }
  return flush_file_system(file_.root());
}

// A subvolume that is being sent cannot be deleted. A later sweep gets it.
void Pool::sweep() const {
  for (const char* folder : {"snapshots/", "markers/"})
    for (const std::string& name : names_in(path(folder)))
      if (!receiving_.contains(name) && !read_marker(name))
        if (const Result<void> deleted = delete_tree(path(folder + name)); !deleted)
          spdlog::debug("volumes: snapshot not deleted yet error={:?}", deleted.refusal().text);
}

Result<void> Pool::drop(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (!is_plain_name(name)) return bad_snapshot_name(name);
    if (::unlink(path("markers/" + name).c_str()) != 0 && errno != ENOENT) return cannot("delete snapshot " + name);
  }
  sweep();
  return free_deleted_subvolumes(file_.root());
}

Result<void> Pool::discard() {
  if (Result<void> unused = file_.exists() ? check_unused() : Result<void>{}; !unused) return unused;
  cannot_grow_ = false;
  return file_.remove();
}

// ---- receiving -----------------------------------------------------------------------------------------------------

Result<std::string> Pool::begin_receive(const SnapshotOffered& offer) {
  const std::string& name = offer.snapshot().name();
  if (!is_plain_name(name)) return bad_snapshot_name(name);
  if (read_marker(name)) return Refusal{Errc::already_exists, "this node has snapshot " + name + " already"};
  if (receiving_.contains(name)) return Refusal{Errc::conflict, "snapshot " + name + " is still being received"};
  sweep();
  if (!offer.parent().empty()) {
    const Result<std::string> parent = snapshot_folder(offer.parent());
    if (!parent) return parent.refusal();
    // Before version 6.3, `btrfs receive` finds shared extents only in a parent that was received.
    if (Result<void> made = stand_in_as_received(*parent, path("snapshots/.parent")); !made) return made.refusal();
  }
  ::unlink(path("markers/" + name).c_str());
  receiving_.insert(name);
  is_receiving_ = true;
  return path("snapshots");
}

// The sender may have made the stream up. `_data` is mounted into containers and backed up, so it must be no link.
Result<void> Pool::end_receive(const HeldSnapshot& snapshot, const Result<void>& received) {
  receiving_.erase(snapshot.name());
  is_receiving_ = !receiving_.empty();
  if (!file_.is_mounted()) return Refusal{Errc::not_found, "volume " + name_ + " was removed from this node"};
  const std::string folder = path("snapshots/" + snapshot.name());
  Result<void> result = received ? flush_file_system(file_.root()) : received;
  const std::optional<SubvolumeInfo> info = subvolume_info(folder);
  if (result && !(info && info->is_read_only && info->is_received && open_folder(folder + "/_data")))
    result = invalid("the stream does not contain snapshot " + snapshot.name() + " of a volume");
  HeldSnapshot known = snapshot;
  known.DiscardUnknownFields();
  if (result) result = write_marker(known);
  sweep();
  return result ? flush_file_system(file_.root()) : result;
}

}  // namespace skein::pools
