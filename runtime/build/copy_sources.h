// Sources of COPY, ADD and RUN --mount: finds the files that a pattern means, and computes their hash for the build
// cache.
//
// Paths are resolved inside the given root; symbolic links cannot lead out. A link that a source names or matches is
// followed; links inside a folder stay links. Threads: any. Errors: Docker's texts.
#pragma once
#include <sys/stat.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "runtime/build/file_listing.h"

namespace skein::build {

struct CopySource {
  std::string root, path;  // `path` is absolute within `root`, and has no links
  std::string name;        // that a file gets in a target folder
  struct stat info = {};
  std::vector<ListedFile> content{};  // of a folder: what is to be copied
  bool unpacks = false;               // if it is an archive
  std::string identity{};             // stands for the content in the hash; empty: the content is read

  bool is_folder() const { return S_ISDIR(info.st_mode); }
};

// Each path that the patterns of one instruction look at counts as its length and kPathOverheadBytes.
inline constexpr std::size_t kSearchedBytesMax = std::size_t{32} << 20, kPathOverheadBytes = 64;

// The prefix of the error for a missing source.
inline constexpr std::string_view kNotInContext = "file not found in build context or excluded by .dockerignore: ";

// Finds the sources of one instruction.
class SourceFinder {
 public:
  explicit SourceFinder(GlobMatcher& matcher) : matcher_{matcher} {}
  Result<void> exclude(const std::string& pattern) { return excluded_.add(pattern); }

  // A pattern with wildcards may match nothing, but the folder before the first of them must exist.
  Result<std::vector<CopySource>> find(const std::string& root, const std::string& pattern);
  // For COPY --parents: the root, or the folder before "/./", with only the content that the rest matches.
  Result<std::vector<CopySource>> find_with_parents(const std::string& root, const std::string& pattern);
  // Without wildcards. `only`: further rules for the content.
  Result<CopySource> source_at(const std::string& root, const std::string& path, const IgnoreRules& only = {});

 private:
  Result<std::vector<std::string>> matching_paths(const std::string& root, const std::string& pattern);
  Result<void> add_matches(const std::string& root, const std::string& folder, const Glob& glob, bool is_last,
                           std::vector<std::string>& into);

  GlobMatcher& matcher_;
  IgnoreRules excluded_;
  std::size_t searched_bytes_ = 0, listed_bytes_ = 0;
};

// Covers names, modes, owners, capabilities and contents, but not times: "file:<hex>", "dir:<hex>", "multi:<hex>".
Result<std::string> hash_of(const std::vector<CopySource>& sources);
// Of the bytes of a file: "sha256:<hex>".
Result<std::string> content_digest(const std::string& root, const std::string& path);
// The attribute security.capability of an open file; empty: none.
std::string capabilities_of(int file);

}  // namespace skein::build
