#include "runtime/build/copy_sources.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include "runtime/containers/files/archive_packer.h"
#include "runtime/containers/files/container_files.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/archive/byte_pipe.h"
#include "runtime/images/archive/decompressed_stream.h"
#include "runtime/images/archive/tar_reader.h"
#include "runtime/images/digest.h"

namespace skein::build {
namespace {

namespace fs = std::filesystem;

std::string clean(const std::string& path) { return (fs::path{"/"} / path).lexically_normal().string(); }

bool is_folder(const std::string& root, const std::string& path) {
  struct stat info = {};
  const UniqueFd there = open_in_root(root, path, O_PATH);
  return there && ::fstat(there.get(), &info) == 0 && S_ISDIR(info.st_mode);
}

std::vector<std::string> names_in(const std::string& root, const std::string& path) {
  const UniqueFd folder = open_in_root(root, path, O_RDONLY | O_DIRECTORY);
  std::vector<std::string> names;
  std::error_code ignored;
  if (!folder) return names;
  for (const auto& each : fs::directory_iterator{"/proc/self/fd/" + std::to_string(folder.get()), ignored})
    names.push_back(each.path().filename());
  std::sort(names.begin(), names.end());
  return names;
}

Result<void> count_searched(const std::string& path, std::size_t& searched) {
  searched += path.size() + kPathOverheadBytes;
  if (searched <= kSearchedBytesMax) return {};
  return invalid("too many paths to search: the limit is " + std::to_string(kSearchedBytesMax) + " bytes of paths");
}

Result<std::vector<std::string>> expand_pattern(const std::string& root, const std::string& pattern,
                                                std::size_t& searched) {
  std::vector<std::string> found{"/"};
  for (const fs::path& part : fs::path{clean(pattern)}.relative_path()) {
    std::vector<std::string> next;
    for (const std::string& folder : found) {
      for (const std::string& name : names_in(root, folder)) {
        std::string path = (folder == "/" ? folder : folder + '/') + name;
        if (auto counted = count_searched(path, searched); !counted) return counted.refusal();
        if (::fnmatch(part.c_str(), name.c_str(), 0) == 0) next.push_back(std::move(path));
      }
    }
    found = std::move(next);
  }
  return found;
}

// A hash of everything about a file system entry except its times.
class TreeHash {
 public:
  // Each folder comes before its content, which is sorted by name.
  Result<void> add(const std::string& root, const std::string& path, const std::string& shown) {
    ahead_ = {{path, shown}};
    while (!ahead_.empty()) {
      const auto next = std::move(ahead_.back());
      ahead_.pop_back();
      if (auto done = add_entry(root, next.first, next.second); !done) return done;
    }
    return {};
  }
  std::string digest() { return images::hex_of(hash_.digest()); }

 private:
  Result<void> add_entry(const std::string& root, const std::string& path, const std::string& shown) {
    struct stat info = {};
    const UniqueFd entry = open_in_root(root, path, O_PATH | O_NOFOLLOW);
    if (!entry || ::fstat(entry.get(), &info) != 0) return Refusal{Errc::fault, "cannot read " + path};
    const std::array<std::uint64_t, 3> facts{info.st_mode, info.st_uid, info.st_gid};
    hash_.update(shown + '\0' + (S_ISLNK(info.st_mode) ? link_at(entry.get(), "") : "") + '\0');
    hash_.update({reinterpret_cast<const char*>(facts.data()), sizeof facts});
    if (S_ISREG(info.st_mode)) return add_content(root, path);
    if (!S_ISDIR(info.st_mode)) return {};
    const std::vector<std::string> names = names_in(root, path);
    for (auto name = names.rbegin(); name != names.rend(); ++name)
      ahead_.emplace_back(fs::path{path} / *name, shown + "/" + *name);
    return {};
  }
  Result<void> add_content(const std::string& root, const std::string& path) {
    const UniqueFd file = open_in_root(root, path, O_RDONLY | O_NOFOLLOW);
    if (!file) return Refusal{Errc::fault, "cannot read " + path};
    const auto bytes = images::file_source("/proc/self/fd/" + std::to_string(file.get()));
    if (!bytes) return bytes.refusal();
    std::array<char, std::size_t{64} << 10> block;
    for (;;) {
      const auto n = (*bytes)(block.data(), block.size());
      if (!n) return n.refusal();
      if (*n == 0) return {};
      hash_.update({block.data(), *n});
    }
  }
  images::Sha256 hash_;
  std::vector<std::pair<std::string, std::string>> ahead_;  // path and shown name; the next one last
};

// Detected by its content, as Docker does: a tar file, which may be compressed.
bool is_archive(const CopySource& source) {
  const UniqueFd file = open_in_root(source.root, source.path, O_RDONLY | O_NONBLOCK);  // do not wait for a pipe
  struct stat info = {};
  if (!file || ::fstat(file.get(), &info) != 0 || !S_ISREG(info.st_mode) || info.st_size == 0) return false;
  const auto bytes = images::file_source("/proc/self/fd/" + std::to_string(file.get()));
  if (!bytes) return false;
  images::DecompressedStream plain{*bytes};
  images::TarReader tar{plain.source()};
  const auto first = tar.next();
  return first && *first != nullptr;
}

Result<void> unpack(const CopySource& source, const CopyTarget& target, const images::OverRules& rules) {
  const UniqueFd file = open_in_root(source.root, source.path, O_RDONLY);
  const auto bytes = images::file_source("/proc/self/fd/" + std::to_string(file.get()));
  if (!bytes) return bytes.refusal();
  if (auto made = make_dirs_in_root(target.root, target.path, 0, 0); !made) return made;
  return write_files(target.root, target.path, *bytes, rules);
}

// Packs the content of a folder, or a file under the name `name`.
Result<void> pack(const CopySource& source, const std::string& name, const ArchivePacker::Sink& sink) {
  ArchivePacker packer{sink};
  const std::string above = source.is_folder ? source.path : fs::path{source.path}.parent_path().string();
  const UniqueFd folder = open_in_root(source.root, above, O_RDONLY | O_DIRECTORY);
  if (!folder) return Refusal{Errc::fault, "cannot read " + source.path};
  auto added = source.is_folder ? packer.add_content(folder.get())
                                : packer.add(folder.get(), fs::path{source.path}.filename(), name);
  return added ? packer.finish() : added;
}

Result<void> copy_one(const CopySource& source, const CopyTarget& target, bool into_folder,
                      const images::OverRules& rules) {
  const fs::path path{target.path};
  const fs::path folder = source.is_folder || into_folder ? path : path.parent_path();
  const std::string name = into_folder ? fs::path{source.path}.filename() : path.filename();
  const images::Owner owner = target.owner.value_or(images::Owner{});
  if (auto made = make_dirs_in_root(target.root, folder, owner.uid, owner.gid); !made) return made;
  const ByteSource bytes =
      images::piped([source, name](const ArchivePacker::Sink& sink) { return pack(source, name, sink); });
  return write_files(target.root, folder, bytes, rules);
}

}  // namespace

Result<std::vector<CopySource>> find_sources(const std::string& root, const std::string& pattern,
                                             std::size_t& searched) {
  if (auto counted = count_searched(pattern, searched); !counted) return counted.refusal();
  std::vector<CopySource> out;
  const bool is_pattern = pattern.find_first_of("*?[") != std::string::npos;
  auto paths = is_pattern ? expand_pattern(root, pattern, searched) : std::vector<std::string>{clean(pattern)};
  if (!paths) return paths.refusal();
  for (std::string& path : *paths) {
    while (path.size() > 1 && path.ends_with('/')) path.pop_back();
    if (open_in_root(root, path, O_PATH | O_NOFOLLOW)) out.push_back({root, path, is_folder(root, path)});
  }
  if (!out.empty()) return out;
  return Refusal{Errc::invalid, "file not found in build context or excluded by .dockerignore: stat " +
                                    clean(pattern).substr(1) + ": file does not exist"};
}

Result<std::string> hash_of(const std::vector<CopySource>& sources) {
  TreeHash hash;
  for (const CopySource& source : sources) {
    const std::string shown = source.is_folder ? "" : fs::path{source.path}.filename().string();
    if (auto added = hash.add(source.root, source.path, shown); !added) return added.refusal();
  }
  const char* kind = sources.size() > 1 ? "multi:" : sources.front().is_folder ? "dir:" : "file:";
  return kind + hash.digest();
}

Result<void> copy_into(const std::vector<CopySource>& sources, const CopyTarget& target) {
  const bool into_folder = target.path.ends_with('/') || is_folder(target.root, target.path);
  if (sources.size() > 1 && !target.path.ends_with('/'))
    return Refusal{
        Errc::invalid,
        "When using COPY with more than one source file, the destination must be a directory and end with a /"};
  CopyTarget clean_target = target;
  while (clean_target.path.size() > 1 && clean_target.path.ends_with('/')) clean_target.path.pop_back();
  const images::OverRules rules{true, target.owner, {}};
  for (const CopySource& source : sources) {
    const bool unpacks = target.unpacks && !source.is_folder && is_archive(source);
    auto copied = unpacks ? unpack(source, clean_target, rules) : copy_one(source, clean_target, into_folder, rules);
    if (!copied) return copied;
  }
  return {};
}

}  // namespace skein::build
