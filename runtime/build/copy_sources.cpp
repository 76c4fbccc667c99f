#include "runtime/build/copy_sources.h"

#include <fcntl.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <map>
#include <sstream>
#include <utility>

#include "runtime/containers/files/root_fs.h"
#include "runtime/images/digest.h"
#include "runtime/images/store/files.h"

namespace skein::build {
namespace {

Refusal missing_source(const std::string& path) {
  return invalid(std::string{kNotInContext} + "stat " + clean_path(path).substr(1) + ": file does not exist",
                 Detail::not_in_build_context);
}

Result<void> hash_bytes(int file, const std::string& path, images::Sha256& hash) {
  std::array<char, std::size_t{64} << 10> block;
  for (;;) {
    const ssize_t count = ::read(file, block.data(), block.size());
    if (count == 0) return {};
    if (count < 0 && errno != EINTR) return images::disk_fault("read " + path, errno);
    if (count > 0) hash.update({block.data(), static_cast<std::size_t>(count)});
  }
}

void hash_text(const std::string& text, images::Sha256& hash) { hash.update(std::to_string(text.size()) + ":" + text); }

// `folder`: the open folder above `path`.
Result<void> hash_entry(int folder, const std::string& path, const ListedFile& entry, images::Sha256& hash) {
  const struct stat& info = entry.info;
  const bool is_file = S_ISREG(info.st_mode);
  const std::array<std::uint64_t, 5> facts{info.st_mode, info.st_uid, info.st_gid, info.st_rdev,
                                           is_file ? static_cast<std::uint64_t>(info.st_size) : 0};
  hash_text(entry.name, hash);
  hash.update({reinterpret_cast<const char*>(facts.data()), sizeof facts});
  if (!is_file && !S_ISLNK(info.st_mode)) return {};
  const UniqueFd file{
      ::openat(folder, last_name_of(path).c_str(), (is_file ? O_RDONLY : O_PATH) | O_NOFOLLOW | O_CLOEXEC)};
  if (!file) return images::disk_fault("open " + path, errno);
  hash_text(is_file ? capabilities_of(file.get()) : link_at(file.get(), ""), hash);
  return is_file ? hash_bytes(file.get(), path, hash) : Result<void>{};
}

Result<void> hash_source(const CopySource& source, images::Sha256& hash) {
  UniqueFd folder;
  std::string folder_path;
  std::map<std::pair<dev_t, ino_t>, std::string> first_names;  // of the files that have hard links
  const auto add = [&](const std::string& path, const ListedFile& entry) -> Result<void> {
    if (std::string above = folder_above(path); above != folder_path) {
      folder = open_in_root(source.root, above, O_PATH | O_DIRECTORY);
      if (!folder) return images::disk_fault("open " + above, errno);
      folder_path = std::move(above);
    }
    if (S_ISREG(entry.info.st_mode) && entry.info.st_nlink > 1)
      if (const auto [first, is_new] = first_names.try_emplace({entry.info.st_dev, entry.info.st_ino}, entry.name);
          !is_new)
        hash_text(first->second, hash);
    return hash_entry(folder.get(), path, entry, hash);
  };
  hash_text(std::to_string(source.content.size()), hash);
  if (auto added = add(source.path, {source.is_folder() ? "" : source.name, source.info}); !added) return added;
  for (const ListedFile& entry : source.content)
    if (auto added = add(path_below(source.path, entry.name), entry); !added) return added;
  return {};
}

}  // namespace

std::string capabilities_of(int file) {
  std::array<char, 64> value{};
  const ssize_t size = ::fgetxattr(file, "security.capability", value.data(), value.size());
  return size > 0 ? std::string{value.data(), static_cast<std::size_t>(size)} : std::string{};
}

Result<CopySource> SourceFinder::source_at(const std::string& root, const std::string& path, const IgnoreRules& only) {
  const std::string clean = clean_path(path);
  const UniqueFd there = open_in_root(root, clean, O_PATH);
  CopySource source{root, {}, last_name_of(clean)};
  if (!there || ::fstat(there.get(), &source.info) != 0) {
    if (errno != ENOENT && errno != ENOTDIR) return images::disk_fault("stat " + clean, errno);
    const UniqueFd link = open_in_root(root, clean, O_PATH | O_NOFOLLOW);
    if (!link) return missing_source(path);
    return invalid(clean.substr(1) + " is a symbolic link to " + link_at(link.get(), "") + ": file does not exist");
  }
  source.path = resolve_in_root(root, clean);
  if (!source.is_folder()) return source;
  auto content = list_files(root, source.path, {{&excluded_, &only}, matcher_, listed_bytes_});
  if (!content) return content.refusal();
  source.content = *std::move(content);
  return source;
}

// As in Docker, a pattern does not go on through a link that it has matched.
Result<void> SourceFinder::add_matches(const std::string& root, const std::string& folder, const Glob& glob,
                                       bool is_last, std::vector<std::string>& into) {
  if (!open_in_root(root, folder, O_PATH | O_DIRECTORY)) return {};
  const auto entries = list_folder(root, folder);
  if (!entries) return entries.refusal();
  for (const ListedFile& entry : *entries) {
    searched_bytes_ += folder.size() + entry.name.size() + kPathOverheadBytes;
    if (searched_bytes_ > kSearchedBytesMax)
      return invalid("too many paths to search: the limit is " + std::to_string(kSearchedBytesMax) + " bytes of paths");
    if ((is_last || S_ISDIR(entry.info.st_mode)) && matcher_.matches(glob, entry.name))
      into.push_back(path_below(folder, entry.name));
  }
  return matcher_.check();
}

Result<std::vector<std::string>> SourceFinder::matching_paths(const std::string& root, const std::string& pattern) {
  std::vector<std::string> found{"/"};
  std::istringstream parts{clean_path(pattern).substr(1)};
  bool is_plain = true;  // so far
  for (std::string part; std::getline(parts, part, '/');) {
    if (is_plain && has_wildcards(part) && !open_in_root(root, found.front(), O_PATH))
      return missing_source(found.front());
    is_plain = is_plain && !has_wildcards(part);
    const auto glob = Glob::parse(part, Glob::Syntax::path);
    if (is_plain) {
      found.front().append(found.front() == "/" ? "" : "/").append(glob ? glob->prefix() : part);
      continue;
    }
    if (!glob) return glob.refusal();
    for (const std::string& folder : std::exchange(found, {}))
      if (auto added = add_matches(root, folder, *glob, parts.eof(), found); !added) return added.refusal();
  }
  return found;
}

Result<std::vector<CopySource>> SourceFinder::find(const std::string& root, const std::string& pattern) {
  const auto paths = matching_paths(root, pattern);
  if (!paths) return paths.refusal();
  std::vector<CopySource> sources;
  for (const std::string& path : *paths) {
    auto source = source_at(root, path);
    if (!source) return source.refusal();
    if (source->is_folder() || !excluded_.excludes(source->name, matcher_)) sources.push_back(*std::move(source));
  }
  if (auto fine = matcher_.check(); !fine) return fine.refusal();
  return sources;
}

Result<std::vector<CopySource>> SourceFinder::find_with_parents(const std::string& root, const std::string& pattern) {
  const std::size_t pivot = pattern.find("/./");
  const std::string kept = pivot == std::string::npos ? pattern : pattern.substr(pivot + 3);
  const auto folders = matching_paths(root, pivot == std::string::npos ? "/" : pattern.substr(0, pivot));
  if (!folders) return folders.refusal();
  const std::string name = clean_path(kept).substr(1);
  const auto only = IgnoreRules::all_but(name);
  if (!only) return only.refusal();
  std::vector<CopySource> sources;
  for (const std::string& folder : *folders) {
    auto source = source_at(root, folder, *only);
    if (!source) return source.refusal();
    if (source->is_folder() && !source->content.empty()) sources.push_back(*std::move(source));
  }
  if (sources.empty() && !has_wildcards(pattern) && !name.empty() && !excluded_.excludes(name, matcher_))
    return missing_source(pattern);
  return sources;
}

Result<std::string> content_digest(const std::string& root, const std::string& path) {
  const UniqueFd file = open_in_root(root, path, O_RDONLY);
  if (!file) return images::disk_fault("open " + path, errno);
  images::Sha256 hash;
  if (auto read = hash_bytes(file.get(), path, hash); !read) return read.refusal();
  return hash.digest();
}

Result<std::string> hash_of(const std::vector<CopySource>& sources) {
  images::Sha256 hash;
  for (const CopySource& source : sources) {
    hash_text(source.identity, hash);
    hash_text(source.unpacks ? "unpack" : "", hash);
    if (!source.identity.empty()) continue;
    if (auto added = hash_source(source, hash); !added) return added.refusal();
  }
  const char* kind = sources.size() != 1 ? "multi:" : sources.front().is_folder() ? "dir:" : "file:";
  return kind + images::hex_of(hash.digest());
}

}  // namespace skein::build
