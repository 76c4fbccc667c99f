// Sources of COPY and ADD: finds the files that match a pattern, computes their hash for the build cache, and copies
// them.
//
// Paths are resolved inside the given root; symbolic links cannot lead out. Patterns are those of Go's filepath.Match.
// Threads: any. Errors: Docker's texts.
#pragma once
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/images/store/layer_writer.h"

namespace skein::build {

struct CopySource {
  std::string root, path;  // `path` is absolute within `root`
  bool is_folder = false;
};

// Through links to folders above, a short pattern can match more paths than memory holds. So each path that one
// instruction looks at counts as its length and kPathOverheadBytes.
inline constexpr std::size_t kSearchedBytesMax = std::size_t{32} << 20, kPathOverheadBytes = 64;

// `searched`: what the instruction's earlier patterns have used; it grows.
Result<std::vector<CopySource>> find_sources(const std::string& root, const std::string& pattern,
                                             std::size_t& searched);
// Covers names, modes, owners and contents, but not times: "file:<hex>", "dir:<hex>", "multi:<hex>".
Result<std::string> hash_of(const std::vector<CopySource>& sources);

struct CopyTarget {
  std::string root, path;              // `path` ends with a slash if it is a folder
  std::optional<images::Owner> owner;  // unset: the owner of the source
  bool unpacks = false;                // unpacks archives, as ADD does
};
Result<void> copy_into(const std::vector<CopySource>& sources, const CopyTarget& target);

}  // namespace skein::build
