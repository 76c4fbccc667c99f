// Rotation of a container's log: path becomes path.1, path.1 becomes path.2, and so on up to the number kept; from .2
// on they may be packed as .gz. A log is rotated as it is written (log_spool.h). One that conmon writes itself is
// looked at twice a second, so a file may exceed max-size by what is written in that time. With one file conmon itself
// starts it over at the bound. conmon's own, much wider bound then only guards the disk while the daemon is away, and
// what lies before it is lost.
//
// Packing begins at .2 because path.1 may still be written for a moment. A packed file keeps the time of its last
// change: by that a follower that was still reading it finds its place again. Threads: one a log.
#pragma once
#include <string>

#include "events/base/clock.h"
#include "events/base/unique_fd.h"
#include "runtime/containers/logs/log_settings.h"

namespace skein {

// Of a log that conmon writes.
bool has_outgrown(const LogSettings& settings, const std::string& path);
// Moves the files on and asks the monitor, by the control pipe in `bundle`, to begin a new one.
void rotate_log(const LogSettings& settings, const std::string& path, const std::string& bundle);
// Moves the files on and drops the oldest; there is no file at `path` afterwards.
void shift_log_files(const LogSettings& settings, const std::string& path);
void pack_log_files(const LogSettings& settings, const std::string& path);  // after a shift, if the settings ask for it
// When the last file that a shift has dropped was written; ns 0: none was dropped.
WallTime dropped_until(const std::string& path);

// The log's file of that age (0: the one that is written), packed or not; empty: there is none.
UniqueFd open_log(const std::string& path, int age);
// The same file to read: itself, or its unpacked content in memory.
UniqueFd unpacked(UniqueFd file);
// Whether what is being read is this file of the log, which may have been packed since.
bool is_part(const UniqueFd& reading, const UniqueFd& file);

}  // namespace skein
