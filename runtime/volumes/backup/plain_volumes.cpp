#include "runtime/volumes/backup/plain_volumes.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "events/base/files.h"
#include "runtime/containers/files/volume_file.h"
#include "runtime/containers/files/volume_mount.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/containers/live_containers.h"
#include "runtime/system/process.h"
#include "runtime/volumes/backup/instant_copy.h"
#include "runtime/volumes/local/changed_files.h"
#include "runtime/volumes/volume_users.h"

namespace skein {
namespace {

// A volume that has not changed for this long is read in place. If it cannot be copied, a shorter time must do.
constexpr std::chrono::seconds kQuietTime{60}, kQuietTimeWithoutCopy{5};
constexpr std::uint64_t kCopyReserveBytesMax = std::uint64_t{1} << 30;
constexpr std::int64_t kLaterAttempt_ns = 1'000'000;

// Resumes its containers when it is destroyed.
class BackupPause {
 public:
  explicit BackupPause(LiveContainers& live) : live_{live} {}
  ~BackupPause() {
    for (const auto& [container, guard] : paused_) (void)live_.end_pause(container, PauseCause::backup);
  }
  BackupPause(const BackupPause&) = delete;
  BackupPause& operator=(const BackupPause&) = delete;

  // One that cannot be paused is left out. If it writes, the copy notices that.
  void add(const std::string& container, std::chrono::seconds limit) {
    Result<UniqueFd> guard = live_.guard_backup_pause(container, limit);
    if (guard && live_.pause_for(container, PauseCause::backup)) paused_.emplace_back(container, *std::move(guard));
  }

 private:
  LiveContainers& live_;
  std::vector<std::pair<std::string, UniqueFd>> paused_;
};

Result<void> create_empty_folder(const std::string& folder) {
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  if (!error) std::filesystem::create_directories(folder, error);
  if (!error) return {};
  return Refusal{Errc::fault, "cannot create " + folder + ": " + error.message()};
}

}  // namespace

void PlainVolumeBackups::discard_copy() const { discard_path(copy_folder()); }

void PlainVolumeBackups::discard_fetch() const { discard_path(fetch_folder()); }

// ---- storing -------------------------------------------------------------------------------------------------------

// An empty volume that stands in for a lost one must not take its place in the repository.
Result<std::string> PlainVolumeBackups::folder_to_store(const BackupOrder& order) const {
  const std::string& name = order.volume();
  const Result<Volume> volume = options_.volumes.find(name);
  if (!volume && order.may_be_absent() && !options_.volumes.is_lost(name)) return std::string{};
  if (auto here = options_.volumes.check_home({name, options_.node_id, order.home_index()}); !here)
    return here.refusal();
  if (!volume) return Refusal{Errc::not_found, "its node does not have it"};
  if (is_other_driver(volume->driver) || !volume->options.empty()) return invalid("it has a plugin or mount options");
  std::error_code error;
  const std::string folder = std::filesystem::canonical(options_.root + "/" + name, error);
  if (error) return Refusal{Errc::fault, "cannot read its folder: " + error.message()};
  if (std::filesystem::is_symlink(volume->mountpoint, error))
    return invalid(volume->mountpoint + " is a symbolic link; mount its target there instead");
  return folder;
}

// Flushes the volume, so that the next write through a mapping changes the time of its file. Returns rsync's path.
Result<std::string> PlainVolumeBackups::check_can_copy(const std::string& folder) const {
  const Result<ChangedFiles> all = find_changed_files(folder, nullptr, {}, options_.gate);
  if (!all) return all.refusal();
  std::string rsync = find_program("rsync");
  if (rsync.empty()) return invalid("it is being written, and its node needs the package rsync to copy it");
  if (Result<void> created = create_empty_folder(copy_folder()); !created) return created.refusal();
  std::error_code error;
  std::filesystem::permissions(options_.scratch, std::filesystem::perms::owner_all, error);
  const std::filesystem::space_info disk = std::filesystem::space(copy_folder(), error);
  const std::uint64_t needed = all->bytes + std::min<std::uint64_t>(disk.capacity / 20, kCopyReserveBytesMax);
  if (!error && disk.available >= needed) return rsync;
  return Refusal{Errc::exhausted, fmt::format("it is being written, and a copy of it needs {} MiB free in {}; a volume "
                                              "of the driver skein needs no copy",
                                              needed >> 20U, options_.scratch)};
}

std::shared_ptr<void> PlainVolumeBackups::pause_writers(const std::string& volume, std::chrono::seconds limit) const {
  const auto writes = [&volume](const Mount& mount) { return mount.source() == volume && !mount.read_only(); };
  const auto pause = std::make_shared<BackupPause>(options_.live);
  for (const ContainerRecord& container : options_.users.of_plain(volume))
    if (std::ranges::any_of(container.mounts, writes)) pause->add(container.id, limit);
  return pause;
}

Result<std::string> PlainVolumeBackups::store(BackupOrder order, BackupContext context) const {
  Result<std::string> folder = folder_to_store(order);
  if (!folder || folder->empty()) return folder;
  const std::shared_ptr<void> cleanup{nullptr, [this](void*) { discard_copy(); }};
  Result<std::string> rsync = check_can_copy(*folder);
  const auto has_changed = [&, since = ChangeMark::now()] {
    return has_changed_since(*folder + "/_data", since, rsync ? kQuietTime : kQuietTimeWithoutCopy, options_.gate);
  };
  if (!has_changed()) {
    context.snapshot = *folder;
    Result<std::string> id = run_backup_order(order, context, options_.gate);
    if (!has_changed()) return id;
    order.set_at_ns(order.at_ns() + kLaterAttempt_ns);  // so that restic does not call the first one the latest
  }
  if (!rsync) return rsync;
  const auto pause = [&](std::chrono::seconds limit) { return pause_writers(order.volume(), limit); };
  if (auto copied = copy_at_one_instant({*folder, copy_folder(), *rsync, pause}, options_.gate); !copied)
    return copied.refusal();
  context.snapshot = copy_folder();
  return run_backup_order(order, context, options_.gate);
}

// ---- fetching ------------------------------------------------------------------------------------------------------

Result<void> PlainVolumeBackups::check_replaceable(const std::string& volume) const {
  if (const std::vector<ContainerRecord> users = options_.users.of_plain(volume); !users.empty())
    return Refusal{Errc::conflict, "container " + users.front().name + " runs with it"};
  const Result<Volume> present = options_.volumes.find(volume);
  if (present && (is_other_driver(present->driver) || !present->options.empty()))
    return invalid("its node has a volume of that name with a plugin or mount options");
  return present ? check_no_mounts(options_.root + "/" + volume) : Result<void>{};
}

// Only `_data` is taken, because the backup may come from another node.
Result<void> PlainVolumeBackups::install(const std::string& volume) const {
  const std::string folder = fetch_folder() + "/volume";
  const Result<Volume> present = options_.volumes.find(volume);
  Volume restored{.name = volume, .options = {}};
  if (present) restored.labels = present->labels;
  std::error_code error;
  std::filesystem::create_directory(folder, error);
  if (!error) std::filesystem::rename(fetch_folder() + "/backup/_data", folder + "/_data", error);
  if (error) return Refusal{Errc::fault, "cannot create " + folder + ": " + error.message()};
  if (Result<void> written = write_volume_file(restored, folder); !written) return written;
  if (Result<void> flushed = flush_file_system(folder); !flushed) return flushed;
  std::string aside = volume + ".before-restore";
  for (int number = 2; options_.volumes.find(aside); ++number)
    aside = fmt::format("{}.before-restore-{}", volume, number);
  if (present)
    if (auto renamed = options_.volumes.rename(volume, aside, [&](const auto&) { return check_replaceable(volume); });
        !renamed)
      return renamed;
  Result<void> adopted = options_.volumes.adopt(folder, volume);
  if (!adopted && present) (void)options_.volumes.rename(aside, volume);
  return adopted;
}

Result<void> PlainVolumeBackups::fetch(const BackupOrder& order, const BackupContext& context) const {
  if (Result<void> replaceable = check_replaceable(order.volume()); !replaceable) return replaceable;
  discard_fetch();
  const std::string folder = fetch_folder() + "/backup";
  Result<void> done = create_empty_folder(folder);
  if (done) done = restore_volume_backup(order, folder, context, options_.gate);
  if (done) done = install(order.volume());
  discard_fetch();
  return done;
}

}  // namespace skein
