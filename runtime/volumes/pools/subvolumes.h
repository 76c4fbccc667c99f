// Subvolumes of btrfs, by its ioctls. No call follows a link in the last part of a path.
//
// Threads: any; calls block. Source: linux/btrfs.h.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/base/unique_fd.h"

namespace skein::pools {

// "cannot WHAT: " and the text of errno.
Refusal cannot(const std::string& what);
UniqueFd open_folder(const std::string& path);
std::vector<std::string> names_in(const std::string& folder);

// As of the last commit.
struct SubvolumeInfo {
  std::string uuid, parent_uuid;  // bytes; the parent is the subvolume of which it is a snapshot
  std::uint64_t changed_in = 0;   // the transaction that last changed a file; a snapshot inherits it
  bool is_read_only = false, is_received = false;
  std::uint64_t created_in = 0, written_in = 0;  // transactions; taking a snapshot of it is a write, too
};
std::optional<SubvolumeInfo> subvolume_info(const std::string& path);  // nullopt: it is no subvolume
// True if one is a snapshot of the other, and neither has changed since.
bool is_same_content(const SubvolumeInfo& one, const SubvolumeInfo& other);
Result<bool> contains_subvolume(const std::string& path);

Result<void> create_subvolume(const std::string& path);
// Writes the source's data and commits, so the snapshot and all earlier changes of folders are on the disk.
Result<void> snapshot_subvolume(const std::string& source, const std::string& path, bool is_read_only);
// Unless `source` was received: makes `path` a snapshot of it that counts as received from it.
Result<void> stand_in_as_received(const std::string& source, const std::string& path);
// Deletes a subvolume with those inside it, or anything else. It is no error if there is nothing.
Result<void> delete_tree(const std::string& path);
// Flushes the file system, and btrfs begins to free the space of deleted subvolumes, which it otherwise does twice a
// minute.
Result<void> free_deleted_subvolumes(const std::string& folder);

}  // namespace skein::pools
