// Copies the sources of COPY and ADD into a root file system, by the rules of BuildKit.
//
// Links in the target's path are followed inside the root. Missing folders get ModeChange::folder_mode(). A folder's
// content is merged into the target; the target itself keeps its owner and mode. A folder does not replace anything
// else, nor anything else a folder. Nothing else may write to the root meanwhile.
// Threads: any. Errors: Errc::invalid for a conflict, fault for the disk.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/build/copy_sources.h"
#include "runtime/build/mode_change.h"
#include "runtime/images/store/layer_writer.h"

namespace skein::build {

struct CopyTarget {
  std::string root, path;                // `path` is absolute, and ends with a slash if it must be a folder
  std::optional<images::Owner> owner{};  // unset: that of the source
  ModeChange mode{};                     // not for the content of archives
};

Result<void> copy_into(const std::vector<CopySource>& sources, const CopyTarget& target);
// As mkdir -p, also through links that lead nowhere yet. Returns the path without links.
Result<std::string> make_folders(const std::string& root, const std::string& path, images::Owner owner,
                                 mode_t mode = 0755);
// By its content, as Docker does: a tar file, which may be compressed. Its first header decides.
// Refused: it is compressed, and damaged before the end of that header.
Result<bool> is_archive(const std::string& root, const std::string& path);
Result<void> unpack_archive(const CopySource& source, const std::string& root, const std::string& folder,
                            const std::optional<images::Owner>& owner);

}  // namespace skein::build
