// Copies the data of sparse files and skips their holes, which rsync would read and send.
//
// The stream has, for each file, its path, size and time of change, and then its extents. Owners, modes and links are
// left to rsync, which takes a file of equal size and time as copied. Blocks; any thread.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein {

// `paths` are relative to `folder`. Those that are no regular files any more are left out.
Result<void> send_sparse_files(const std::string& folder, const std::vector<std::string>& paths, int socket);
// The stream is from another node: it can write only below `folder`, and follows no link.
Result<void> receive_sparse_files(const std::string& folder, int socket);

}  // namespace skein
