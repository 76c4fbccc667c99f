#include "runtime/build/step_mounts.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text_file.h"
#include "runtime/build/cache_mounts.h"
#include "runtime/build/file_copier.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/digest.h"

namespace skein::build {
namespace {

constexpr std::size_t kCacheKeyDigits = 24;
constexpr mode_t kCrunFolderMode = 01755;  // of the folders that crun creates for a mount

// As in BuildKit, a cache with another owner, mode or first content is another cache.
std::string cache_key(const StepMount& mount) {
  const RunMount& flag = mount.flag;
  const std::string all = std::to_string(flag.uid) + " " + std::to_string(flag.gid) + " " + std::to_string(flag.mode) +
                          " " + mount.hash + " " + flag.id;
  return images::hex_of(images::sha256_of(all)).substr(0, kCacheKeyDigits);
}

// Creates "data" in the folder.
Result<void> copy_as_data(const std::vector<CopySource>& source, const ScratchFolder& folder) {
  const struct stat& info = source.front().info;
  if (source.front().is_folder())
    if (auto made = folder.add_folder("data", info.st_mode & 07777U, {info.st_uid, info.st_gid}); !made)
      return made.refusal();
  return copy_into(source, {folder.path(), "/data"});
}

void add_bind(const std::string& source, const std::string& target, bool read_only, StandaloneSpec& into) {
  Mount& mount = *into.common.mutable_spec()->mutable_container()->add_mounts();
  mount.set_type(Mount::BIND);
  mount.set_source(source);
  mount.set_target(target);
  mount.set_read_only(read_only);
}

void add_tmpfs(const RunMount& flag, StandaloneSpec& into) {
  Mount& mount = *into.common.mutable_spec()->mutable_container()->add_mounts();
  mount.set_type(Mount::TMPFS);
  mount.set_target(flag.target);
  into.options["Tmpfs"][flag.target] = std::string{"exec,mode=1777"} + (flag.read_only ? ",ro" : "") +
                                       (flag.size_bytes > 0 ? ",size=" + std::to_string(flag.size_bytes) : "");
}

}  // namespace

Result<const ScratchFolder*> StepMounts::new_folder() {
  auto folder = context_.scratch();
  if (!folder) return folder.refusal();
  return &folders_.emplace_back(*std::move(folder));
}

// All steps claim in the order of the keys, so that none waits for another that waits for it.
void StepMounts::claim_caches(const std::vector<StepMount>& mounts) {
  std::map<std::string, bool> caches;  // by key: whether it is exclusive
  for (const StepMount& mount : mounts)
    if (mount.flag.type == RunMount::Type::cache) caches[cache_key(mount)] |= mount.flag.exclusive;
  for (const auto& [key, exclusive] : caches) {
    ports_.claims.use(CacheMounts::resource(key), id_);
    if (exclusive) locks_.push_back(ports_.claims.lock(CacheMounts::resource(key + " locked")).held);
  }
}

Result<std::string> StepMounts::bind_source(const StepMount& mount, bool may_change) {
  const CopySource& source = mount.source.front();
  if (mount.flag.from.empty() && !may_change) return source.root + source.path;
  const auto folder = new_folder();
  if (!folder) return folder.refusal();
  if (auto copied = copy_as_data(mount.source, **folder); !copied) return copied.refusal();
  return (*folder)->path() + "/data";
}

Result<std::string> StepMounts::cache_source(const StepMount& mount) {
  auto scratch = context_.scratch();
  if (!scratch) return scratch.refusal();
  const auto fill = [&mount](const ScratchFolder& folder) -> Result<void> {
    if (!mount.source.empty()) return copy_as_data(mount.source, folder);
    const auto made = folder.add_folder("data", mount.flag.mode, {mount.flag.uid, mount.flag.gid});
    return made ? Result<void>{} : made.refusal();
  };
  return CacheMounts{ports_.data_root}.open(cache_key(mount), mount.flag.id, *std::move(scratch), fill);
}

// Empty: there is nothing to mount.
Result<std::string> StepMounts::secret_source(const RunMount& flag, const std::map<std::string, std::string>& secrets,
                                              StandaloneSpec& into) {
  const auto secret = secrets.find(flag.id);
  if (secret == secrets.end() && flag.required)
    return invalid("secret " + flag.id + ": not found; pass it with skein build --secret id=" + flag.id + ",src=FILE");
  if (!flag.env.empty()) {
    const std::string value = secret == secrets.end() ? "" : secret->second;
    if (value.find('\0') != std::string::npos || !is_utf8(value))
      return invalid("secret " + flag.id + " is no text, so it cannot be a variable");
    auto& env = *into.common.mutable_spec()->mutable_container()->mutable_env();
    const auto is_same = [&](const std::string& each) { return each.starts_with(flag.env + "="); };
    env.erase(std::remove_if(env.begin(), env.end(), is_same), env.end());
    env.Add(flag.env + "=" + value);
  }
  if (secret == secrets.end() || flag.target.empty()) return std::string{};
  const auto folder = new_folder();
  return folder ? (*folder)->add_file("secret", secret->second, flag.mode, {flag.uid, flag.gid}) : folder.refusal();
}

Result<void> StepMounts::add(const std::vector<StepMount>& mounts, const std::map<std::string, std::string>& secrets,
                             StandaloneSpec& into) {
  claim_caches(mounts);
  const std::string work_dir = into.common.spec().container().dir();
  for (const StepMount& mount : mounts) {
    const RunMount& flag = mount.flag;
    if (flag.type == RunMount::Type::tmpfs) {
      add_tmpfs(flag, into);
      continue;
    }
    // The runtime creates missing mount points and the working directory also in a mount that becomes read-only.
    const std::string below = flag.target + "/";
    const auto is_below = [&](const StepMount& other) { return other.flag.target.starts_with(below); };
    const bool may_change =
        !flag.read_only || work_dir.starts_with(below) || std::any_of(mounts.begin(), mounts.end(), is_below);
    const auto source = flag.type == RunMount::Type::bind    ? bind_source(mount, may_change)
                        : flag.type == RunMount::Type::cache ? cache_source(mount)
                                                             : secret_source(flag, secrets, into);
    if (!source) return source.refusal();
    if (!source->empty()) add_bind(*source, flag.target, flag.read_only || flag.type == RunMount::Type::secret, into);
  }
  return {};
}

Result<std::string> StepMounts::add_script(const HereDocument& script, StandaloneSpec& into) {
  const auto folder = new_folder();
  auto file = folder ? (*folder)->add_file("script", script.content, 0755) : folder.refusal();
  if (!file) return file;
  const bool is_plain = std::all_of(script.name.begin(), script.name.end(),
                                    [](char c) { return is_alphanumeric(c) || c == '.' || c == '_' || c == '-'; });
  std::string path = "/dev/pipes/" + (is_plain && !script.name.starts_with('.') ? script.name : "script");
  add_bind(*file, path, true, into);
  return path;
}

void StepMounts::note_mount_points(const std::string& root, const StandaloneSpec& spec) {
  for (const Mount& mount : spec.common.spec().container().mounts())
    for (std::string path = resolve_in_root(root, mount.target());
         path != "/" && !open_in_root(root, path, O_PATH | O_NOFOLLOW); path = folder_above(path))
      mount_points_.insert(path);
}

// A folder in which the step has put something cannot be removed, and stays.
void StepMounts::remove_mount_points(const std::string& changes) const {
  for (auto path = mount_points_.rbegin(); path != mount_points_.rend(); ++path) {
    const UniqueFd above = open_in_root(changes, folder_above(*path), O_PATH | O_DIRECTORY);
    const std::string name = last_name_of(*path);
    struct stat info = {};
    if (!above || ::fstatat(above.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) continue;
    if (S_ISREG(info.st_mode) && info.st_size == 0) ::unlinkat(above.get(), name.c_str(), 0);
    const bool stays = S_ISDIR(info.st_mode) && ::unlinkat(above.get(), name.c_str(), AT_REMOVEDIR) != 0;
    if (stays && (info.st_mode & 07777U) == kCrunFolderMode) ::fchmodat(above.get(), name.c_str(), 0755, 0);
  }
}

}  // namespace skein::build
