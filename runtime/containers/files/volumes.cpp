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

Volumes::Volumes(std::string root) : root_{std::move(root)} {
  for (const Volume& volume : list())
    if (!volume.options.empty()) mounts_.insert(volume.name);
}

std::vector<std::string> Volumes::names_of_mounts() const {
  const std::lock_guard lock{users_mutex_};
  return {mounts_.begin(), mounts_.end()};
}

void Volumes::on_change(OnChange told) {
  const std::lock_guard lock{told_mutex_};
  told_ = std::move(told);
}

void Volumes::tell(const std::string& name, bool made) {
  const std::lock_guard lock{told_mutex_};
  if (told_) told_(name, made);
}

Result<Volume> Volumes::create(Volume wanted) {
  bool made = false;
  auto volume = make(std::move(wanted), made);
  if (made) tell(volume->name, true);
  return volume;
}

Result<Volume> Volumes::make(Volume wanted, bool& made) {
  if (!is_name(wanted.name)) return bad_name(wanted.name);
  const std::lock_guard lock{mutex_};
  if (auto there = find(wanted.name)) return there;
  if (auto fine = check_options(wanted); !fine) return fine.refusal();
  std::error_code error;
  fs::create_directories(dir(wanted.name) + "/_data", error);
  if (error) return Refusal{Errc::fault, "create " + wanted.name + ": " + error.message()};
  wanted.created = system_time();
  if (auto written = write_volume(wanted, dir(wanted.name)); !written) return written.refusal();
  auto volume = find(wanted.name);
  made = static_cast<bool>(volume);
  if (made && !volume->options.empty()) {
    const std::lock_guard names{users_mutex_};
    mounts_.insert(volume->name);
  }
  return volume;
}

Result<Volume> Volumes::find(const std::string& name) const {
  struct stat info = {};
  const std::string data = dir(name) + "/_data";
  if (!is_name(name) || ::stat(data.c_str(), &info) != 0)
    return Refusal{Errc::not_found, "get " + name + ": no such volume"};
  Volume volume{.name = name, .mountpoint = data, .options = {}, .labels = {}};
  const auto about = json_or_null(read_text(dir(name) + "/volume.json"), kStoredJson);
  if (!about.is_object()) {  // made before there was such a file
    volume.created = {info.st_mtim.tv_sec * 1'000'000'000 + info.st_mtim.tv_nsec};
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
  const auto volume = create(std::move(wanted));
  if (!volume) return volume.refusal();
  if (auto mounted = mount_if_needed(*volume); !mounted) return mounted.refusal();
  return volume->mountpoint;
}

bool Volumes::is_mounted(const std::string& name) const { return is_mount_point(dir(name) + "/_data"); }

Result<void> Volumes::mount_if_needed(const Volume& volume) {
  const std::lock_guard lock{mutex_};
  if (volume.options.empty() || is_mounted(volume.name)) return {};
  const auto mounted = mount_volume(volume.options, volume.mountpoint, dir(volume.name));
  if (mounted) return {};
  return Refusal{Errc::fault, "error while mounting volume '" + volume.mountpoint +
                                  "': failed to mount local volume: " + mounted.refusal().text};
}

void Volumes::unmount(const std::string& name) const {
  if (is_name(name) && is_mounted(name)) ::umount2((dir(name) + "/_data").c_str(), MNT_DETACH | UMOUNT_NOFOLLOW);
}

void Volumes::add_user(const std::string& name, const std::string& container) {
  const std::lock_guard lock{users_mutex_};
  users_[name].insert(container);
}

std::set<std::string> Volumes::users_of(const std::string& name) const {
  const std::lock_guard lock{users_mutex_};
  const auto found = users_.find(name);
  return found == users_.end() ? std::set<std::string>{} : found->second;
}

void Volumes::remove_user(const std::string& container) {
  std::vector<std::string> unused;
  {
    const std::lock_guard lock{users_mutex_};
    for (auto& [name, users] : users_)
      if (users.erase(container) > 0 && users.empty()) unused.push_back(name);
    for (const std::string& name : unused) users_.erase(name);
  }
  for (const std::string& name : unused) {
    const std::lock_guard lock{mutex_};
    if (users_of(name).empty()) unmount(name);
  }
}

// Containers that have the volume already may put anything into it at any moment, links too.
Result<void> Volumes::copy_up(const std::string& data_dir, const std::string& root, const std::string& target) {
  const std::lock_guard lock{mutex_};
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

// A container that becomes a user after the check waits for mutex_ in ensure(), and then creates a new volume.
Result<void> Volumes::remove(const std::string& name) {
  const std::string removed = dir(kRemovedPrefix + random_hex(16));
  std::error_code error;
  {
    const std::lock_guard lock{mutex_};
    if (!is_name(name) || !fs::exists(dir(name), error))
      return Refusal{Errc::not_found, "get " + name + ": no such volume"};
    if (const auto users = users_of(name); !users.empty())
      return Refusal{Errc::conflict, fmt::format("remove {}: volume is in use - [{}]", name, fmt::join(users, ", "))};
    unmount(name);
    if (is_mounted(name)) return Refusal{Errc::fault, "remove " + name + ": cannot unmount " + dir(name) + "/_data"};
    fs::rename(dir(name), removed, error);
    if (error) fs::remove_all(dir(name), error);  // a full disk may have no space for the new name
    if (error) return Refusal{Errc::fault, "remove " + name + ": " + error.message()};
    tell(name, false);
    const std::lock_guard names{users_mutex_};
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
