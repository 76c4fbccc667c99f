#include "runtime/build/file_listing.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "runtime/containers/files/root_fs.h"
#include "runtime/images/store/files.h"

namespace skein::build {
namespace {

class FileWalk {
 public:
  FileWalk(const std::string& root, const std::string& folder, const ListingRules& rules)
      : root_{root}, folder_{folder}, rules_{rules} {}

  Result<std::vector<ListedFile>> list() {
    if (auto entered = enter(""); !entered) return entered.refusal();
    while (!ahead_.empty()) {
      ListedFile next = std::move(ahead_.back());
      ahead_.pop_back();
      if (auto visited = visit(std::move(next)); !visited) return visited.refusal();
    }
    return std::move(kept_);
  }

 private:
  Result<void> enter(const std::string& name) {
    auto entries = list_folder(root_, path_below(folder_, name));
    if (!entries) return entries.refusal();
    for (auto each = entries->rbegin(); each != entries->rend(); ++each) {
      ahead_.push_back({path_below(name, each->name), each->info});
      rules_.listed_bytes += ahead_.back().name.size() + kEntryOverheadBytes;
    }
    if (rules_.listed_bytes <= kListedBytesMax) return {};
    return invalid("too many files to copy: the limit is " + std::to_string(kListedBytesMax) + " bytes of paths");
  }

  Result<void> visit(ListedFile file) {
    while (!excluded_.empty() && !file.name.starts_with(excluded_.back().name + "/")) excluded_.pop_back();
    bool is_excluded = S_ISSOCK(file.info.st_mode), enters = S_ISDIR(file.info.st_mode);
    for (const IgnoreRules* rules : rules_.ignored) {
      if (!rules->excludes(file.name, rules_.matcher)) continue;
      is_excluded = true;
      enters = enters && rules->may_keep_below(file.name, rules_.matcher);
    }
    if (auto fine = rules_.matcher.check(); !fine) return fine;
    if (auto entered = enters ? enter(file.name) : Result<void>{}; !entered)
      return is_excluded ? skip(entered) : entered;
    if (is_excluded) {
      if (enters) excluded_.push_back(std::move(file));
      return {};
    }
    for (ListedFile& above : std::exchange(excluded_, {})) kept_.push_back(std::move(above));
    kept_.push_back(std::move(file));
    return {};
  }

  // People exclude folders that they may not read, such as the data of a database.
  static Result<void> skip(const Result<void>& entered) {
    return entered.refusal().code == Errc::forbidden ? Result<void>{} : entered;
  }

  const std::string &root_, &folder_;
  const ListingRules& rules_;
  std::vector<ListedFile> ahead_;     // the next one last
  std::vector<ListedFile> excluded_;  // folders above the current entry, in which nothing is kept so far
  std::vector<ListedFile> kept_;
};

}  // namespace

Result<std::vector<ListedFile>> list_folder(const std::string& root, const std::string& folder) {
  const auto fault = [&folder] {
    const int error = errno;
    return Refusal{error == EACCES ? Errc::forbidden : Errc::fault, images::disk_fault("read " + folder, error).text};
  };
  const UniqueFd opened = open_in_root(root, folder, O_RDONLY | O_DIRECTORY);
  std::vector<ListedFile> files;
  const auto add = [&](const std::string& name) {
    ListedFile file{name};
    if (::fstatat(opened.get(), name.c_str(), &file.info, AT_SYMLINK_NOFOLLOW) != 0) return errno == ENOENT;
    files.push_back(std::move(file));
    return true;
  };
  if (!opened || !visit_names(opened.get(), add)) return fault();
  std::sort(files.begin(), files.end(), [](const ListedFile& a, const ListedFile& b) { return a.name < b.name; });
  return files;
}

Result<std::vector<ListedFile>> list_files(const std::string& root, const std::string& folder,
                                           const ListingRules& rules) {
  return FileWalk{root, folder, rules}.list();
}

}  // namespace skein::build
