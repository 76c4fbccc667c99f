#include "runtime/containers/files/volume_fill.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "events/base/unique_fd.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/files/tree_copy.h"
#include "runtime/containers/random_hex.h"

namespace skein {
namespace {

constexpr const char* kFillingPrefix = ".skein-filling-";
constexpr const char* kFilledName = ".skein-filled";

Refusal cannot_fill(const std::string& what) { return {Errc::fault, what + ": " + std::strerror(errno)}; }

UniqueFd open_fill_folder(int parent, const std::string& name) {
  return UniqueFd{::openat(parent, name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
}

Result<std::vector<std::string>> names_in_folder(int folder) {
  std::vector<std::string> names;
  const auto add = [&names](const std::string& name) {
    names.push_back(name);
    return true;
  };
  if (!visit_names(folder, add)) return cannot_fill("read a folder");
  return names;
}

bool is_unfilled(int volume) {
  return visit_names(volume, [](const std::string& name) { return name.starts_with(kFillingPrefix); });
}

// Ignores errors. Other containers may create links meanwhile, so each entry is removed by name in an open folder.
void discard_fill_folder(int volume, const std::string& name) {
  struct Level {
    UniqueFd folder;
    std::string name;
    std::vector<std::string> left;
  };
  std::vector<Level> levels;
  const auto enter = [&levels](int parent, const std::string& entry) {
    UniqueFd folder = open_fill_folder(parent, entry);
    if (auto names = names_in_folder(folder.get())) levels.push_back({std::move(folder), entry, *std::move(names)});
  };
  for (enter(volume, name); !levels.empty();) {
    Level& level = levels.back();
    if (level.left.empty()) {
      ::unlinkat(levels.size() > 1 ? levels[levels.size() - 2].folder.get() : volume, level.name.c_str(), AT_REMOVEDIR);
      levels.pop_back();
      continue;
    }
    const std::string entry = std::move(level.left.back());
    level.left.pop_back();
    if (::unlinkat(level.folder.get(), entry.c_str(), 0) != 0) enter(level.folder.get(), entry);
  }
}

// NFS has no RENAME_NOREPLACE.
Result<void> move_filled_up(int volume) {
  const UniqueFd filled = open_fill_folder(volume, kFilledName);
  if (!filled) return {};
  const auto names = names_in_folder(filled.get());
  if (!names) return names.refusal();
  for (const std::string& name : *names) {
    struct stat there = {};
    if (::fstatat(volume, name.c_str(), &there, AT_SYMLINK_NOFOLLOW) == 0) continue;
    if (::renameat(filled.get(), name.c_str(), volume, name.c_str()) != 0 && errno != ENOENT)
      return cannot_fill("move " + name);
  }
  if (const auto all = names_in_folder(volume))
    for (const std::string& name : *all)
      if (name.starts_with(kFillingPrefix)) discard_fill_folder(volume, name);
  discard_fill_folder(volume, kFilledName);
  return {};
}

}  // namespace

Result<void> fill_volume(int source, int volume, Flush flush) {
  if (!is_unfilled(volume)) return move_filled_up(volume);
  struct stat info = {};
  if (::fstat(source, &info) != 0 || ::fchown(volume, info.st_uid, info.st_gid) != 0 ||
      ::fchmod(volume, info.st_mode & 07777) != 0)
    return cannot_fill("set the owner");
  if (visit_names(source, [](const std::string&) { return false; })) return {};  // it is empty
  const std::string name = kFillingPrefix + random_hex(16);
  if (::mkdirat(volume, name.c_str(), 0700) != 0) return cannot_fill("create " + name);
  Result<void> copied = copy_tree(source, open_fill_folder(volume, name).get());
  if (copied && flush != Flush::none && ::syncfs(volume) != 0) copied = cannot_fill("flush the copy");
  if (!copied || !is_unfilled(volume) || ::renameat(volume, name.c_str(), volume, kFilledName) != 0) {
    discard_fill_folder(volume, name);
    // If no other node has filled it, copy directly: some file systems cannot rename folders.
    if (is_unfilled(volume)) return copied ? copy_tree(source, volume) : copied;
  }
  return move_filled_up(volume);
}

}  // namespace skein
