#include "runtime/containers/files/file_changes.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <set>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/containers/files/archive_packer.h"
#include "runtime/containers/files/docker_files.h"
#include "runtime/containers/files/file_view.h"
#include "runtime/containers/files/overlay_redirects.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/archive/byte_pipe.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

// What the runtime has created: empty files and folders as mount points, such as "/etc/hosts", and docker_files.h.
class MountPoints {
 public:
  explicit MountPoints(const std::string& dir) : upper_{dir + "/upper"} {
    const auto config = json_or_null(read_text(dir + "/config.json"), kStoredJson);
    if (!config.is_object()) return;  // it was never started
    for (const auto& mount : config.value("mounts", nlohmann::json::array()))
      points_.insert(fs::path{mount.value("destination", "")}.lexically_normal().string());
  }
  bool has(const std::string& path) const {
    if (is_docker_file(upper_, path)) return true;
    if (!points_.contains(path)) return false;
    const UniqueFd point = open_in_root(upper_, path, O_PATH | O_NOFOLLOW);
    std::error_code error;
    return point && fs::is_empty("/proc/self/fd/" + std::to_string(point.get()), error) && !error;
  }

 private:
  const std::string upper_;
  std::set<std::string> points_;
};

struct Seen {
  FileChange change;
  bool only_holds_others = false;  // the folder itself is unchanged: listed only if something below it has changed
};

bool same_metadata(const struct stat& a, const struct stat& b) {
  return a.st_mode == b.st_mode && a.st_uid == b.st_uid && a.st_gid == b.st_gid;
}

Seen look(const std::string& lower, const std::string& path, const struct stat& now) {
  Seen seen{{path, FileChange::Kind::changed}, false};
  if (S_ISCHR(now.st_mode) && now.st_rdev == 0) {
    seen.change.kind = FileChange::Kind::deleted;
    return seen;
  }
  struct stat before = {};
  const UniqueFd there = open_in_root(lower, path, O_PATH | O_NOFOLLOW);
  const bool existed = there && ::fstat(there.get(), &before) == 0;
  if (!existed) seen.change.kind = FileChange::Kind::added;
  seen.only_holds_others = existed && S_ISDIR(now.st_mode) && same_metadata(before, now);
  return seen;
}

// True of a folder that was removed and made again.
bool hides_lower_folder(const std::string& upper, const std::string& path) {
  const UniqueFd folder = open_in_root(upper, path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  return folder && is_opaque_folder(folder.get());
}

void add_hidden_entries(const std::string& lower, const std::string& upper, const std::string& path,
                        std::vector<Seen>& into) {
  const UniqueFd folder = open_in_root(lower, path, O_PATH | O_DIRECTORY | O_NOFOLLOW);
  if (!folder) return;
  std::error_code error;
  for (fs::directory_iterator at{"/proc/self/fd/" + std::to_string(folder.get()), error}, end; !error && at != end;
       at.increment(error))
    if (std::string entry = path + "/" + at->path().filename().string();
        !open_in_root(upper, entry, O_PATH | O_NOFOLLOW))
      into.push_back({{std::move(entry), FileChange::Kind::deleted}, false});
}

// Removes unchanged folders below which nothing has changed. In `all`, a folder precedes its content.
std::vector<FileChange> without_mere_holders(std::vector<Seen> all) {
  std::set<std::string> needed;
  std::vector<FileChange> out;
  for (auto each = all.rbegin(); each != all.rend(); ++each) {
    if (each->only_holds_others && !needed.contains(each->change.path)) continue;
    needed.insert(fs::path{each->change.path}.parent_path());
    out.push_back(std::move(each->change));
  }
  std::reverse(out.begin(), out.end());
  return out;
}

Result<void> pack(const std::string& dir, const ArchivePacker::Sink& sink) {
  const MountPoints mount_points{dir};
  const UniqueFd upper{::open((dir + "/upper").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!upper) return Refusal{Errc::fault, "cannot open " + dir + "/upper: " + ::strerror(errno)};
  ArchivePacker packer{
      sink, {.as_layer = true, .leaves_out = [&](const std::string& shown) { return mount_points.has("/" + shown); }}};
  if (auto added = packer.add_content(upper.get()); !added) return added;
  return packer.finish();
}

}  // namespace

Result<std::vector<FileChange>> changes_of(const std::string& dir) {
  const auto lower = FileView::of_layers(dir, false);
  if (!lower) return lower.refusal();
  const MountPoints mount_points{dir};
  const std::string upper = dir + "/upper";
  std::vector<Seen> seen;
  std::set<std::string> replaced;  // folders that hide those of the image
  std::error_code error;
  for (fs::recursive_directory_iterator at{upper, error}, end; !error && at != end; at.increment(error)) {
    const std::string path = at->path().string().substr(upper.size());
    struct stat now = {};
    const UniqueFd entry = open_in_root(upper, path, O_PATH | O_NOFOLLOW);
    if (!entry || ::fstat(entry.get(), &now) != 0) continue;  // removed in the meantime
    if (mount_points.has(path)) continue;
    seen.push_back(look(lower->path(), path, now));
    if (!S_ISDIR(now.st_mode) || seen.back().change.kind == FileChange::Kind::added) continue;
    if (!replaced.contains(fs::path{path}.parent_path()) && !hides_lower_folder(upper, path)) continue;
    replaced.insert(path);
    add_hidden_entries(lower->path(), upper, path, seen);
  }
  if (error) return Refusal{Errc::fault, "cannot read " + upper + ": " + error.message()};
  std::sort(seen.begin(), seen.end(), [](const Seen& a, const Seen& b) { return a.change.path < b.change.path; });
  return without_mere_holders(std::move(seen));
}

Result<ByteSource> layer_of_changes(const std::string& dir) {
  if (are_redirects_default() && has_redirects(dir + "/upper"))
    return Refusal{Errc::failed_precondition,
                   "the container's changes refer to files of its image (overlayfs's metacopy or redirect_dir), so "
                   "they cannot be a layer; use docker export and docker import"};
  return images::piped([dir](const ArchivePacker::Sink& sink) { return pack(dir, sink); });
}

}  // namespace skein
