#include "runtime/build/cache_mounts.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

#include "runtime/build/file_listing.h"
#include "runtime/containers/files/disk_use.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/store/files.h"

namespace skein::build {
namespace {

WallTime modified_at(const struct stat& info) { return {info.st_mtim.tv_sec * 1'000'000'000 + info.st_mtim.tv_nsec}; }

// Both paths are the daemon's own.
int move_folder(const std::string& from, const std::string& to) {
  const UniqueFd above = open_in_root(folder_above(from), "/", O_PATH | O_DIRECTORY);
  const UniqueFd into = open_in_root(folder_above(to), "/", O_PATH | O_DIRECTORY);
  return ::renameat(above.get(), last_name_of(from).c_str(), into.get(), last_name_of(to).c_str()) == 0 ? 0 : errno;
}

}  // namespace

Result<std::string> CacheMounts::open(const std::string& key, const std::string& id, ScratchFolder scratch,
                                      const Fill& fill) const {
  const std::string entry = folder_ + "/" + key;
  if (!open_in_root(folder_, key, O_PATH)) {
    if (auto made = images::make_directory(folder_); !made) return made.refusal();
    if (auto named = scratch.add_file("id", id, 0600); !named) return named;
    if (auto filled = fill(scratch); !filled) return filled.refusal();
    if (const int error = move_folder(scratch.path(), entry);
        error != 0 && error != ENOTEMPTY)  // another step was first
      return images::disk_fault("create the cache " + id, error);
  }
  const UniqueFd name = open_in_root(entry, "id", O_WRONLY);
  ::futimens(name.get(), nullptr);
  return entry + "/data";
}

std::vector<CacheRecord> CacheMounts::list() const {
  std::vector<CacheRecord> records;
  const auto entries = list_folder(folder_, "/");
  if (!entries) return records;
  for (const ListedFile& entry : *entries) {
    const std::string folder = folder_ + "/" + entry.name;
    struct stat info = entry.info;
    if (const UniqueFd name = open_in_root(folder, "id", O_PATH)) ::fstat(name.get(), &info);
    records.push_back({entry.name, read_in_root(folder, "id").value_or(""), file_bytes_below(folder + "/data"),
                       modified_at(entry.info), modified_at(info)});
  }
  std::sort(records.begin(), records.end(), [](const auto& a, const auto& b) { return a.last_used < b.last_used; });
  return records;
}

// It is moved first, so that an end of the daemon leaves no part of a cache.
Result<bool> CacheMounts::remove(const std::string& key, ClaimRegistry& claims, const std::string& scratch_name) const {
  const auto scratch = ScratchFolder::make(data_root_ + "/build/" + scratch_name);
  if (!scratch) return scratch.refusal();
  const ResourceLock lock = claims.lock_unused(resource(key));
  if (!lock.held) return false;
  const int error = move_folder(folder_ + "/" + key, scratch->path() + "/removed");
  if (error != 0 && error != ENOENT) return images::disk_fault("remove the cache " + key, error);
  return error == 0;
}

}  // namespace skein::build
