#include "runtime/containers/files/volumes.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "events/base/files.h"
#include "events/base/text.h"
#include "runtime/containers/drivers/driver_volumes.h"
#include "runtime/containers/files/disk_use.h"
#include "runtime/containers/files/known_volumes.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/files/volume_disks.h"
#include "runtime/containers/files/volume_file.h"
#include "runtime/containers/files/volume_fill.h"
#include "runtime/containers/files/volume_mount.h"
#include "runtime/containers/processes/mount_namespace.h"
#include "runtime/containers/random_hex.h"
#include "runtime/containers/system_time.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

constexpr const char* kRemovedPrefix = ".removed-";         // no name of a volume begins with a dot
constexpr const char* kKeptMarker = "/kept-for-task";       // an empty file beside _data
constexpr const char* kPlaceholderMarker = "/placeholder";  // likewise; the volume was created in place of a lost one

// A failure is ignored, so that a volume can leave a full disk. mknod follows no link that another node has sent.
void mark_as_kept(const std::string& folder) { (void)::mknod((folder + kKeptMarker).c_str(), S_IFREG | S_IRUSR, 0); }

NodeResource volume_resource(const std::string& name) { return {NodeResource::Kind::volume, name}; }

Refusal no_such_volume(const std::string& name) { return {Errc::not_found, "get " + name + ": no such volume"}; }

Refusal failed_on(const char* action, const std::string& name, const Refusal& why) {
  return {why.code, fmt::format("{} {}: {}", action, name, why.text)};
}

Refusal bad_name(const std::string& name) {
  if (name.size() == 1)
    return invalid("create " + name +
                   ": volume name is too short, names should be at least two alphanumeric characters");
  return {Errc::invalid,
          "create " + name + ": \"" + name +
              "\" includes invalid characters for a local volume name, only \"[a-zA-Z0-9][a-zA-Z0-9_.-]\" "
              "are allowed. If you intended to pass a host directory, use absolute path"};
}

Result<void> check_options(const Volume& volume) {
  constexpr std::array<std::string_view, 4> kKnown{"type", "device", "o", "size"};
  for (const auto& [key, value] : volume.options) {
    if (std::find(kKnown.begin(), kKnown.end(), key) == kKnown.end())
      return Refusal{Errc::invalid, "create " + volume.name + ": invalid option: \"" + key + "\""};
  }
  if (volume.options.empty()) return {};
  for (const char* key : {"device", "type"}) {
    if (!volume.options.contains(key))
      return Refusal{Errc::invalid, "create " + volume.name + ": missing required option: \"" + key + "\""};
  }
  return {};
}

// Deletes the folder of a volume whose name is free already.
Result<void> delete_removed(const std::string& folder) {
  std::error_code error;
  fs::remove_all(folder, error);
  if (error) return Refusal{Errc::fault, "files remain in " + folder + ": " + error.message()};
  return {};
}

// Without its options, a volume would be a plain folder, and the data would go to the wrong disk.
enum class OptionsAre : unsigned char { optional, needed };

// Does not ask the server of a mounted volume, which may not answer.
Result<Volume> read_volume(const std::string& name, const std::string& dir, OptionsAre options) {
  if (!is_volume_name(name)) return no_such_volume(name);
  struct statx info = {};
  const std::string data = dir + "/_data";
  if (::statx(AT_FDCWD, data.c_str(), AT_STATX_DONT_SYNC, STATX_MTIME, &info) != 0) {
    if (options == OptionsAre::optional || errno == ENOENT || errno == ENAMETOOLONG) return no_such_volume(name);
    return failed_on("get", name, {Errc::fault, std::strerror(errno)});
  }
  Result<Volume> stored = read_volume_file(dir);
  if (!stored && options == OptionsAre::needed) return failed_on("get", name, stored.refusal());
  Volume volume = stored ? *std::move(stored) : Volume{};
  volume.name = name;
  volume.mountpoint = data;
  if (volume.created.ns == 0) volume.created = {info.stx_mtime.tv_sec * 1'000'000'000 + info.stx_mtime.tv_nsec};
  return volume;
}

}  // namespace

bool is_volume_name(const std::string& name) {
  return name.size() >= 2 && is_alphanumeric(name.front()) && is_alphanumeric_or(name, "_.-");
}

bool has_other_driver(const std::vector<Mount>& mounts) {
  return std::ranges::any_of(mounts, [](const Mount& mount) {
    return mount.type() == Mount::VOLUME && is_other_driver(mount.volume_driver());
  });
}

Volumes::Volumes(std::string root, ClaimRegistry& claims, PluginFolders plugins)
    : root_{std::move(root)},
      claims_{claims},
      known_{std::make_unique<KnownVolumes>(root_ + ".places",
                                            [this](const std::string& name) { return absences_.was_present(name); })},
      others_{std::make_unique<DriverVolumes>(
          root_ + "/.drivers", std::move(plugins), claims, [this](const Volume& volume, DriverVolumes::Change change) {
            using Change = DriverVolumes::Change;
            note_mount(volume, change == Change::created || change == Change::found);
            if (change == Change::created || change == Change::removed) on_change_(volume, change == Change::created);
          })} {
  for (const Volume& volume : list()) {
    note_mount(volume, true);
    note_presence(volume);
  }
  for (const Volume& volume : others_->records().list()) note_mount(volume, true);
}

Volumes::~Volumes() = default;

VolumeDrivers& Volumes::drivers() const { return others_->drivers(); }

void Volumes::note_mount(const Volume& volume, bool exists) {
  const bool is_elsewhere = is_other_driver(volume.driver)
                                ? volume.is_global && !volume.anonymous && is_volume_name(volume.name)
                                : !volume.options.empty();
  const MutexLock lock{mutex_};
  if (exists && is_elsewhere)
    mounts_.insert(volume.name);
  else
    mounts_.erase(volume.name);
}

// No service owns an anonymous volume.
void Volumes::note_presence(const Volume& volume) const {
  if (volume.anonymous) return;
  absences_.note_presence(volume.name);
  if (!volume.options.empty()) return;
  // A volume whose file cannot be read may have options, and then the mount is the daemon's.
  if (!is_mounted(volume.name) || read_volume_file(dir(volume.name))) note_volume_disks(root_, volume.name);
}

std::vector<std::string> Volumes::names_of_mounts() const {
  const MutexLock lock{mutex_};
  return {mounts_.begin(), mounts_.end()};
}

void Volumes::on_change(OnChange told) { on_change_.set(std::move(told)); }

void Volumes::on_name_change(std::function<void(const std::string&)> told) { on_name_change_.set(std::move(told)); }

void Volumes::notify(const Volume& volume, bool made) const {
  on_change_(volume, made);
  on_name_change_(volume.name);
}

// The first look needs no lock, which a mount of that volume may hold for long.
Result<Volume> Volumes::create(Volume wanted) {
  if (auto there = find_local(wanted.name); there && !there->options.empty() && !is_other_driver(wanted.driver))
    return there;
  const ResourceLock lock = claims_.lock(volume_resource(wanted.name));
  Result<Volume> volume = find_or_make(std::move(wanted));
  if (volume && is_volume_name(volume->name)) {
    absences_.forget(volume->name);
    known_->accept_older_data(volume->name);
    ::unlink((dir(volume->name) + kPlaceholderMarker).c_str());
    forget_volume_disks(root_, volume->name);
    if (!is_other_driver(volume->driver)) note_presence(*volume);
  }
  return volume;
}

// A volume of the cluster may come to a node that has a local one of the same name.
Result<Volume> Volumes::find_or_make(Volume wanted) {
  Result<Volume> there = read_volume(wanted.name, dir(wanted.name), OptionsAre::needed);
  if (!there && there.refusal().code != Errc::not_found) return there;
  if (there && wanted.driver != kBuiltInVolumeDriver) {
    if (!is_other_driver(wanted.driver)) return there;
    const Result<void> known = drivers().check(wanted.driver);
    return failed_on("create", wanted.name, known ? volume_name_taken(wanted.name, there->driver) : known.refusal());
  }
  wanted.created = system_time();
  DriverVolumes::Found other = others_->find_or_create(wanted);
  if (!other) return failed_on("create", wanted.name, other.refusal());
  if (std::optional<Volume> volume = *std::move(other)) return *std::move(volume);
  return make(wanted);
}

Result<Volume> Volumes::make(const Volume& wanted) {
  if (!is_volume_name(wanted.name)) return bad_name(wanted.name);
  if (auto fine = check_options(wanted); !fine) return fine.refusal();
  std::error_code error;
  const std::string folder = dir(wanted.name);
  fs::create_directories(folder, error);
  if (error) return Refusal{Errc::fault, "create " + wanted.name + ": " + error.message()};
  if (wanted.options.empty() && absences_.was_present(wanted.name))
    (void)::mknod((folder + kPlaceholderMarker).c_str(), S_IFREG | S_IRUSR, 0);
  if (auto written = write_volume_file(wanted, folder); !written) return written.refusal();
  fs::create_directory(folder + "/_data", error);  // last, because the volume exists from then on
  if (error) return Refusal{Errc::fault, "create " + wanted.name + ": " + error.message()};
  if (is_flushed_at_creation(wanted))
    for (const std::string& made : {folder + "/_data", folder})
      if (auto flushed = flush_folder_of(made); !flushed) return failed_on("create", wanted.name, flushed.refusal());
  auto volume = read_volume(wanted.name, folder, OptionsAre::needed);
  if (!volume) return volume;
  note_mount(*volume, true);
  note_presence(*volume);
  notify(*volume, true);
  return volume;
}

Result<Volume> Volumes::find(const std::string& name) const {
  if (auto local = find_local(name)) return local;
  if (std::optional<Volume> recorded = others_->records().find(name)) return *std::move(recorded);
  return no_such_volume(name);
}

// The first two looks need no lock, which a mount of that volume may hold for long.
Result<Volume> Volumes::inspect(const std::string& name) {
  if (auto local = find_local(name)) return local;
  if (const std::optional<Volume> recorded = others_->records().find(name)) {
    Result<Volume> volume = drivers().named(recorded->driver).get(*recorded, VolumeDriver::Patience::answer);
    if (volume) return volume;
    if (volume.refusal().code != Errc::not_found) return failed_on("get", name, {Errc::fault, volume.refusal().text});
  }
  const ResourceLock lock = claims_.lock(volume_resource(name));
  if (auto local = find_local(name)) return local;
  DriverVolumes::Found other = others_->look_up(name);
  if (!other) return failed_on("get", name, other.refusal());
  if (std::optional<Volume> volume = *std::move(other)) return *std::move(volume);
  return no_such_volume(name);
}

Result<Volume> Volumes::find_local(const std::string& name) const {
  return read_volume(name, dir(name), OptionsAre::optional);
}

std::vector<Volume> Volumes::list() const {
  std::vector<Volume> out;
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator{root_, ignored}) {
    if (auto volume = find_local(entry.path().filename().string())) out.push_back(std::move(*volume));
  }
  std::sort(out.begin(), out.end(), [](const Volume& a, const Volume& b) { return a.name < b.name; });
  return out;
}

// Of two volumes with one name, the one that a container would get is listed.
VolumeListing Volumes::list_of(const std::function<bool(const std::string&)>& is_wanted) {
  VolumeListing listing = others_->list(is_wanted);
  std::vector<Volume>& all = listing.volumes;
  std::erase_if(all, [this](const Volume& volume) { return static_cast<bool>(find_local(volume.name)); });
  if (is_wanted(kLocalVolumeDriver))
    for (Volume& volume : list()) all.push_back(std::move(volume));
  std::stable_sort(all.begin(), all.end(), [](const Volume& a, const Volume& b) { return a.name < b.name; });
  const auto is_same = [](const Volume& a, const Volume& b) { return a.name == b.name; };
  all.erase(std::unique(all.begin(), all.end(), is_same), all.end());
  return listing;
}

std::uint64_t Volumes::size_bytes(const std::string& name) const {
  return is_mounted(name) ? 0 : file_bytes_below(dir(name) + "/_data");
}

bool Volumes::is_placeholder(const std::string& name) const {
  return ::access((dir(name) + kPlaceholderMarker).c_str(), F_OK) == 0;
}

Result<Volume> Volumes::ensure(const Mount& mount, bool anonymous) {
  Volume wanted{.name = mount.source(), .mountpoint = {}, .options = {}, .labels = {}};
  wanted.driver = mount.volume_driver();
  wanted.anonymous = anonymous;
  for (const auto& option : mount.volume_options()) wanted.options[option.key()] = option.value();
  for (const auto& label : mount.volume_labels()) wanted.labels[label.key()] = label.value();
  const ResourceLock lock = claims_.lock(volume_resource(wanted.name));
  Result<Volume> volume = find_or_make(std::move(wanted));
  if (!volume || is_other_driver(volume->driver)) return volume;
  if (auto mounted = mount_if_needed(*volume); !mounted) return mounted.refusal();
  note_presence(*volume);
  ::unlink((dir(volume->name) + kKeptMarker).c_str());
  if (!anonymous) ::utimensat(AT_FDCWD, dir(volume->name).c_str(), nullptr, 0);  // old copies expire by this time
  return volume;
}

Result<std::string> Volumes::mount_by_driver(const Mount& mount, const std::string& user) {
  Result<std::string> folder = others_->mounts().mount({user, random_hex(64), mount.volume_driver(), mount.source()});
  if (folder) return folder;
  return Refusal{Errc::fault, "error while mounting volume '" + mount.source() + "': " + folder.refusal().text};
}

bool Volumes::has_driver_mounts(const std::string& user) const { return others_->mounts().has_mounts(user); }

std::set<std::string> Volumes::mounters_of(const std::string& name) const {
  return others_->mounts().mounters_of(name);
}

Result<bool> Volumes::is_built_in(const std::string& name) const {
  BuiltInDriver& driver = drivers().built_in();
  if (name.empty() || !driver.may_have_volumes()) return false;
  const Result<Volume> volume = driver.get({.name = name, .options = {}}, VolumeDriver::Patience::start);
  if (volume || volume.refusal().code == Errc::not_found) return static_cast<bool>(volume);
  return volume.refusal();
}

bool Volumes::is_local_and_built_in(const std::string& name) const {
  BuiltInDriver& driver = drivers().built_in();
  return driver.may_have_volumes() && find_local(name) &&
         driver.get({.name = name, .options = {}}, VolumeDriver::Patience::answer);
}

void Volumes::forget_built_in(const std::string& name) {
  const std::optional<Volume> recorded = others_->records().find(name);
  if (recorded && recorded->driver == kBuiltInVolumeDriver) others_->records().forget(name);
}

void Volumes::release_driver_mounts(const std::string& user) { others_->mounts().release(user); }

void Volumes::release_driver_mounts_but(const std::set<std::string>& users) {
  others_->mounts().release_all_but(users);
}

bool Volumes::is_mounted(const std::string& name) const { return is_mount_point(dir(name) + "/_data"); }

Result<void> Volumes::mount_if_needed(const Volume& volume) {
  if (volume.options.empty() || is_mounted(volume.name)) return {};
  const auto mounted = mount_volume(volume.options, volume.mountpoint, dir(volume.name));
  if (mounted) return {};
  return Refusal{Errc::fault, "error while mounting volume '" + volume.mountpoint +
                                  "': failed to mount local volume: " + mounted.refusal().text};
}

void Volumes::unmount(const std::string& name) const {
  if (is_volume_name(name)) unmount_own_volume(dir(name));
}

void Volumes::use(const std::string& name, const std::string& container) {
  claims_.use(volume_resource(name), container);
}

void Volumes::unmount_unused(const std::vector<NodeResource>& released) {
  for (const NodeResource& each : released) {
    if (each.kind != NodeResource::Kind::volume || !is_volume_name(each.name) || !is_mounted(each.name)) continue;
    if (const ResourceLock lock = claims_.lock_unused(each); lock.held) unmount(each.name);
  }
}

// Containers that have the volume already may put anything into it at any moment, links too.
Result<void> Volumes::copy_up(const std::string& name, const std::string& data_dir, const std::string& root,
                              const std::string& target) {
  const ResourceLock lock = claims_.lock(volume_resource(name));
  const auto source = open_in_root(root, target, O_RDONLY | O_DIRECTORY);
  if (!source) return {};
  // Only an administrator can replace _data itself by a link. A container can do that to a subpath.
  const int no_follow = data_dir == dir(name) + "/_data" ? 0 : O_NOFOLLOW;
  const UniqueFd data{::open(data_dir.c_str(), O_RDONLY | O_DIRECTORY | no_follow | O_CLOEXEC)};
  std::error_code error;
  if (!data && (!fs::is_empty(data_dir, error) || error)) return {};
  if (!data) return Refusal{Errc::fault, "cannot open the folder of volume " + data_dir};
  const Result<Volume> volume = find(name);
  const auto copied = fill_volume(source.get(), data.get(), volume && volume->anonymous ? Flush::none : Flush::content);
  if (copied) return {};
  return Refusal{Errc::fault,
                 "cannot copy the image's " + target + " into volume " + data_dir + ": " + copied.refusal().text};
}

void Volumes::keep_for_task(const std::string& name) {
  const ResourceLock lock = claims_.lock(volume_resource(name));
  if (find_local(name)) mark_as_kept(dir(name));
}

Result<void> Volumes::remove(const std::string& name, bool force) { return remove_unused(name, force, false); }

Result<void> Volumes::prune(const std::string& name) { return remove_unused(name, false, true); }

// A container that becomes a user after the check waits for the end of the lock, and then creates a new volume.
Result<void> Volumes::remove_unused(const std::string& name, bool force, bool is_prune) {
  const std::string removed = dir(kRemovedPrefix + random_hex(16));
  std::error_code error;
  {
    const ResourceLock lock = claims_.lock_unused(volume_resource(name));
    const bool is_local = is_volume_name(name) && fs::exists(dir(name), error);
    if (!is_local && lock.held) {
      const Result<void> other = others_->remove(name, force);
      if (other) return {};
      return other.refusal().code == Errc::not_found ? no_such_volume(name)
                                                     : failed_on("remove", name, other.refusal());
    }
    if (!is_local && !find(name)) return no_such_volume(name);
    if (!lock.held)
      return Refusal{Errc::conflict,
                     fmt::format("remove {}: volume is in use - [{}]", name, fmt::join(lock.users, ", "))};
    if (is_prune && (is_owned(name) || fs::exists(dir(name) + kKeptMarker, error)))
      return Refusal{Errc::conflict, "remove " + name + ": volume is kept for a task"};
    if (auto allowed = check_removal(name); !allowed) return allowed;
    unmount(name);
    if (const Result<void> own = check_no_mounts(dir(name)); !own) return failed_on("remove", name, own.refusal());
    if (!is_placeholder(name)) {
      absences_.note_removal(name);
      forget_volume_disks(root_, name);
    }
    fs::rename(dir(name), removed, error);
    if (error) fs::remove_all(dir(name), error);  // a full disk may have no space for the new name
    if (error) return Refusal{Errc::fault, "remove " + name + ": " + error.message()};
    (void)flush_folder_of(dir(name));  // a full disk must not prevent the removal
    const Volume volume{.name = name, .options = {}};
    notify(volume, false);
    note_mount(volume, false);
  }
  const Result<void> deleted = delete_removed(removed);
  return deleted ? deleted : failed_on("remove", name, deleted.refusal());
}

Result<void> Volumes::give_name(const std::string& folder, const std::string& name) {
  if (!is_volume_name(name)) return bad_name(name);
  if (find(name)) return Refusal{Errc::already_exists, "a volume named " + name + " exists"};
  const UniqueFd root{::open(root_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!root || ::rename(folder.c_str(), dir(name).c_str()) != 0 || ::fsync(root.get()) != 0)
    return Refusal{Errc::fault, "cannot rename " + folder + " to " + name + ": " + std::strerror(errno)};
  absences_.forget(name);
  known_->accept_older_data(name);
  forget_volume_disks(root_, name);
  if (const Result<Volume> volume = find_local(name)) {
    note_presence(*volume);
    notify(*volume, true);
  }
  return {};
}

Result<void> Volumes::adopt(const std::string& folder, const std::string& name) {
  const ResourceLock lock = claims_.lock(volume_resource(name));
  mark_as_kept(folder);
  return give_name(folder, name);
}

// The locks are taken in the order of the names, so that two calls cannot wait for each other.
Result<void> Volumes::rename(const std::string& name, const std::string& new_name, const MayRename& may) {
  if (name == new_name) return Refusal{Errc::already_exists, "a volume named " + name + " exists"};
  const ResourceLock first = claims_.lock(volume_resource(std::min(name, new_name)));
  const ResourceLock second = claims_.lock(volume_resource(std::max(name, new_name)));
  const Result<Volume> volume = find_local(name);
  if (!volume) return volume.refusal();
  if (!volume->options.empty()) return Refusal{Errc::failed_precondition, "volume " + name + " has mount options"};
  if (is_mount_point(dir(name)))
    return Refusal{Errc::conflict,
                   dir(name) + " is a mount point, and cannot be renamed; copy its files, and unmount it"};
  if (may)
    if (auto allowed = may((name < new_name ? first : second).users); !allowed) return allowed;
  if (auto named = give_name(dir(name), new_name); !named) return named;
  ::unlink((dir(new_name) + kKeptMarker).c_str());
  set_home_name(new_name, new_name);
  absences_.note_removal(name);
  forget_volume_disks(root_, name);
  notify(*volume, false);
  return {};
}

void Volumes::finish_removals() const {
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator{root_, ignored}) {
    if (!entry.path().filename().string().starts_with(kRemovedPrefix)) continue;
    Result<void> done = check_no_mounts(entry.path());
    if (done) done = delete_removed(entry.path());
    if (!done) spdlog::warn("volumes: cannot delete a removed volume error={:?}", done.refusal().text);
  }
}

}  // namespace skein
