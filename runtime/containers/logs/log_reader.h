// LogReader: a container's log (log_format.h), read back.
//
// Is: tail (backwards by blocks, never the whole file), since and until, joining of partial lines, following across
// rotation (path.1 is the newest of the old ones) and truncation. Is not: writing or rotating (log_rotation.h).
// Departs: a message longer than 1 MiB is handed out in pieces; when both streams write unfinished lines at once, the
// first message of a tail may lack its beginning.
// Threads: any; one at a time for each cursor.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "runtime/containers/container_directory.h"

namespace skein {

struct LogSource {
  std::string path;
  std::function<bool()> running;  // false: nothing will be added any more
};

using LineSink = std::function<bool(const LogLine&)>;

// Finds the beginning at once, so `tail` counts back from the moment of this call.
std::unique_ptr<LogCursor> open_log_cursor(LogSource source, const LogQuery& query);
// What a reader gets in place of the files that were dropped before it reached them. `after`: its last line's time.
LogLine rotated_away_notice(WallTime after);
// Blocks the caller's thread. It waits for lines by inotify, and asks `cancelled` at least four times a second.
void read_to_end(LogCursor& cursor, const LineSink& sink, const std::function<bool()>& cancelled);
// Makes those who follow the log at `path` ask again whether its container runs.
void wake_followers(const std::string& path);

}  // namespace skein
