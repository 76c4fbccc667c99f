#include "runtime/containers/files/volumes.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "events/base/files.h"
#include "runtime/containers/files/disk_use.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/files/tree_copy.h"
#include "runtime/containers/files/volume_mount.h"
#include "runtime/containers/processes/mount_namespace.h"
#include "runtime/containers/random_hex.h"
#include "runtime/containers/system_time.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr const char* kRemovedPrefix = ".removed-";  // no name of a volume begins with a dot

bool is_word(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

bool is_name(const std::string& name) {
  const auto allowed = [](char c) { return is_word(c) || c == '_' || c == '.' || c == '-'; };
  return name.size() >= 2 && is_word(name.front()) && std::all_of(name.begin(), name.end(), allowed);
}

NodeResource volume_resource(const std::string& name) { return {NodeResource::Kind::volume, name}; }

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

Result<void> write_volume(const Volume& volume, const std::string& dir) {
  const json about{{"created", volume.created.ns},
                   {"options", volume.options},
                   {"labels", volume.labels},
                   {"anonymous", volume.anonymous}};
  const std::string text = about.dump(-1, ' ', false, json::error_handler_t::replace);
  const Result<void> written = replace_file(dir + "/volume.json", text, Flush::none);
  return written ? written : Refusal{Errc::fault, "create " + volume.name + ": " + written.refusal().text};
}

}  // namespace

Volumes::Volumes(std::string root, ClaimRegistry& claims) : root_{std::move(root)}, claims_{claims} {
  for (const Volume& volume : list())
    if (!volume.options.empty()) mounts_.insert(volume.name);
}

std::vector<std::string> Volumes::names_of_mounts() const {
  const MutexLock lock{mutex_};
  return {mounts_.begin(), mounts_.end()};
}

void Volumes::on_change(OnChange told) { on_change_.set(std::move(told)); }

// The first look needs no lock, which a mount of that volume may hold for long.
Result<Volume> Volumes::create(Volume wanted) {
  if (!is_name(wanted.name)) return bad_name(wanted.name);
  if (auto there = find(wanted.name); there && !there->options.empty()) return there;
  const ResourceLock lock = claims_.lock(volume_resource(wanted.name));
  return make(std::move(wanted));
}

Result<Volume> Volumes::make(Volume wanted) {
  if (auto there = find(wanted.name)) return there;
  if (auto fine = check_options(wanted); !fine) return fine.refusal();
  std::error_code error;
  fs::create_directories(dir(wanted.name) + "/_data", error);
  if (error) return Refusal{Errc::fault, "create " + wanted.name + ": " + error.message()};
  wanted.created = system_time();
  if (auto written = write_volume(wanted, dir(wanted.name)); !written) return written.refusal();
  auto volume = find(wanted.name);
  if (!volume) return volume;
  if (!volume->options.empty()) {
    const MutexLock lock{mutex_};
    mounts_.insert(volume->name);
  }
  on_change_(volume->name, true);
  return volume;
}

// Does not ask the server of a mounted volume, which may not answer.
Result<Volume> Volumes::find(const std::string& name) const {
  struct statx info = {};
  const std::string data = dir(name) + "/_data";
  if (!is_name(name) || ::statx(AT_FDCWD, data.c_str(), AT_STATX_DONT_SYNC, STATX_MTIME, &info) != 0)
    return Refusal{Errc::not_found, "get " + name + ": no such volume"};
  Volume volume{.name = name, .mountpoint = data, .options = {}, .labels = {}};
  const auto about = json_or_null(read_text(dir(name) + "/volume.json"), kStoredJson);
  if (!about.is_object()) {  // made before there was such a file
    volume.created = {info.stx_mtime.tv_sec * 1'000'000'000 + info.stx_mtime.tv_nsec};
    return volume;
  }
  volume.created = {about.value("created", std::int64_t{0})};
  volume.options = about.value("options", volume.options);
  volume.labels = about.value("labels", volume.labels);
  volume.anonymous = about.value("anonymous", false);
  return volume;
}

std::vector<Volume> Volumes::list() const {
  std::vector<Volume> out;
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator{root_, ignored}) {
    if (auto volume = find(entry.path().filename().string())) out.push_back(std::move(*volume));
  }
  std::sort(out.begin(), out.end(), [](const Volume& a, const Volume& b) { return a.name < b.name; });
  return out;
}

std::uint64_t Volumes::size_bytes(const std::string& name) const {
  return is_mounted(name) ? 0 : file_bytes_below(dir(name) + "/_data");
}

Result<std::string> Volumes::ensure(const Mount& mount, bool anonymous) {
  const auto& driver = mount.volume_driver();
  Volume wanted{.name = mount.source(), .mountpoint = {}, .options = {}, .labels = {}};
  if (!driver.empty() && driver != "local") {
    return Refusal{Errc::not_found, "create " + wanted.name + ": error looking up volume plugin " + driver +
                                        ": plugin \"" + driver + "\" not found"};
  }
  wanted.anonymous = anonymous;
  for (const auto& option : mount.volume_options()) wanted.options[option.key()] = option.value();
  for (const auto& label : mount.volume_labels()) wanted.labels[label.key()] = label.value();
  if (!is_name(wanted.name)) return bad_name(wanted.name);
  const ResourceLock lock = claims_.lock(volume_resource(wanted.name));
  const auto volume = make(std::move(wanted));
  if (!volume) return volume.refusal();
  if (auto mounted = mount_if_needed(*volume); !mounted) return mounted.refusal();
  return volume->mountpoint;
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
  if (is_name(name) && is_mounted(name)) ::umount2((dir(name) + "/_data").c_str(), MNT_DETACH | UMOUNT_NOFOLLOW);
}

void Volumes::use(const std::string& name, const std::string& container) {
  claims_.use(volume_resource(name), container);
}

void Volumes::unmount_unused(const std::vector<NodeResource>& released) {
  for (const NodeResource& each : released) {
    if (each.kind != NodeResource::Kind::volume || !is_name(each.name) || !is_mounted(each.name)) continue;
    if (const ResourceLock lock = claims_.lock_unused(each); lock.held) unmount(each.name);
  }
}

// Containers that have the volume already may put anything into it at any moment, links too.
Result<void> Volumes::copy_up(const std::string& name, const std::string& data_dir, const std::string& root,
                              const std::string& target) {
  const ResourceLock lock = claims_.lock(volume_resource(name));
  std::error_code error;
  if (!fs::is_empty(data_dir, error) || error) return {};
  const auto source = open_in_root(root, target, O_RDONLY | O_DIRECTORY);
  struct stat info = {};
  if (!source || ::fstat(source.get(), &info) != 0) return {};
  const UniqueFd data{::open(data_dir.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  if (!data || ::fchown(data.get(), info.st_uid, info.st_gid) != 0 || ::fchmod(data.get(), info.st_mode & 07777) != 0)
    return Refusal{Errc::fault, "cannot set the owner of volume " + data_dir};
  const auto copied = copy_tree(source.get(), data.get());
  if (copied) return {};
  return Refusal{Errc::fault,
                 "cannot copy the image's " + target + " into volume " + data_dir + ": " + copied.refusal().text};
}

// A container that becomes a user after the check waits for the end of the lock, and then creates a new volume.
Result<void> Volumes::remove(const std::string& name) {
  const std::string removed = dir(kRemovedPrefix + random_hex(16));
  std::error_code error;
  {
    const ResourceLock lock = claims_.lock_unused(volume_resource(name));
    if (!is_name(name) || !fs::exists(dir(name), error))
      return Refusal{Errc::not_found, "get " + name + ": no such volume"};
    if (!lock.held)
      return Refusal{Errc::conflict,
                     fmt::format("remove {}: volume is in use - [{}]", name, fmt::join(lock.users, ", "))};
    unmount(name);
    if (is_mounted(name)) return Refusal{Errc::fault, "remove " + name + ": cannot unmount " + dir(name) + "/_data"};
    fs::rename(dir(name), removed, error);
    if (error) fs::remove_all(dir(name), error);  // a full disk may have no space for the new name
    if (error) return Refusal{Errc::fault, "remove " + name + ": " + error.message()};
    on_change_(name, false);
    const MutexLock names{mutex_};
    mounts_.erase(name);
  }
  fs::remove_all(removed, error);
  return {};
}

void Volumes::finish_removals() const {
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator{root_, ignored})
    if (entry.path().filename().string().starts_with(kRemovedPrefix)) fs::remove_all(entry.path(), ignored);
}

}  // namespace skein
