// The folder of the log's archive, as managers use it (docs/dev/design/archive.md).
//
// The files of a cluster are in the subfolder with its id. A file's name follows from its records, and it gets that
// name only when it is complete. So several managers can write to one folder, and a crash leaves no partial file.
// Threads: any, but one writer for each `writer`. Errors: fault, naming the path.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "events/store/archive/archive_file.h"

namespace skein {

inline constexpr std::uint64_t kLogArchiveFileBytesMax = std::uint64_t{4} << 30;

struct LogArchiveLocation {
  std::string folder;  // must exist: if it were created, records could end up below a mount point
  std::string cluster_id;
  std::string writer;  // the node's id
};

// The state before the records, for the file; empty: none. `follows`: the folder has the records before them.
using ArchivedState = std::function<Result<std::string>(bool follows)>;

// Puts the `count` records of `log` that follow those of `tree` into the archive, unless an intact file has them.
// When it returns, the file is flushed, and was read and verified. Returns the leaves of the records.
Result<Digests> archive_records(const EventLog& log, const LogArchiveLocation& place, const RootHasher& tree,
                                std::uint64_t count, const ArchivedState& state);

// The files of the archive in `folder` whose names begin with `prefix`, sorted.
Result<std::vector<std::string>> log_archive_paths(const std::string& folder, const std::string& prefix = {});
// With the path in its refusals.
Result<LogArchiveHeader> read_log_archive_header(const std::string& path);
Result<LogArchiveContent> read_log_archive(const std::string& path, LogIndex from = {},
                                           std::uint64_t count = kLogArchiveRecordsMax);

// The leaves of the file that begins with record `first`, if they have this root. not_found: there is no such file.
Result<Digests> archived_leaves(const LogArchiveLocation& place, LogIndex first, const Digest& root);

}  // namespace skein
