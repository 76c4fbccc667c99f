// File listing: the entries below a folder, without those that rules exclude. No symbolic link is followed.
//
// Threads: any. Errors: fault, naming the file; invalid past a limit.
#pragma once
#include <sys/stat.h>

#include <cstddef>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/build/glob.h"
#include "runtime/build/ignore_rules.h"

namespace skein::build {

// Many sources can name the same folder. So each entry that one instruction lists counts as the length of its path and
// kEntryOverheadBytes.
inline constexpr std::size_t kListedBytesMax = std::size_t{512} << 20, kEntryOverheadBytes = 192;

struct ListedFile {
  std::string name;  // relative to the listed folder: "a/b"
  struct stat info = {};
};

struct ListingRules {
  std::vector<const IgnoreRules*> ignored;  // each can exclude an entry
  GlobMatcher& matcher;
  std::size_t& listed_bytes;  // grows
};

// A folder precedes its content, which is sorted. An excluded folder is listed if something in it is. Sockets are not.
Result<std::vector<ListedFile>> list_files(const std::string& root, const std::string& folder,
                                           const ListingRules& rules);
// The entries of one folder, sorted.
Result<std::vector<ListedFile>> list_folder(const std::string& root, const std::string& folder);

inline std::string path_below(const std::string& folder, const std::string& name) {
  return folder.empty() || name.empty() || folder.ends_with('/') ? folder + name : folder + "/" + name;
}
inline std::string last_name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }
// "/a/b" -> "/a"; "/a" -> "/"; "a" -> ""
inline std::string folder_above(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash == 0 ? 1 : slash);
}

}  // namespace skein::build
