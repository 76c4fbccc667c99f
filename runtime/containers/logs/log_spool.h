// LogSpool: copies what conmon writes to a container's log, and rotates that. For json-file it converts the format.
//
// conmon has its own format, and runs while the daemon does not. So it writes to a spool, which the daemon copies from:
//   output.log       the spool. At LogSettings::monitor_bound() conmon replaces it by an empty file
//   output.N         a hard link to the spool that is being copied, so that it outlives its replacement
//   output.position  N, the offset in that file, the size of the log at that offset, and lines without an end so far
// What has been copied is freed by punching a hole. Each line is copied once, also after kill -9 or on a full disk: the
// same input gives the same output, and output that the log has beyond the saved size is not written again.
// Threads: any at once; calls for one container wait for each other by flock(2). Errors: Errc::fault.
#pragma once
#include <cstdint>
#include <string>

#include "events/base/result.h"
#include "runtime/containers/container.h"

namespace skein {

inline constexpr const char* kSpoolName = "output.log";

struct SpooledLog {
  std::string dir;    // of the container
  std::string path;   // of the log
  std::string attrs;  // a JSON object for each line, or empty
  LogSettings settings;
};
SpooledLog spooled_log_of(const Container& container);

// Before conmon starts. First copies what an earlier run has left.
Result<void> open_spool(const SpooledLog& log);
// Copies what the spool has at this moment, but not much more than `bytes_max`. True: there may be more.
Result<bool> copy_spool(const SpooledLog& log, std::int64_t bytes_max = INT64_MAX);
// The same, but refused with Errc::conflict while another call works on this container.
Result<bool> try_copy_spool(const SpooledLog& log, std::int64_t bytes_max);
// After conmon has ended: copies the rest, with lines that have no end, and removes the spool.
Result<void> close_spool(const SpooledLog& log);
// Deletes all that has been written so far, also of a log without a spool. The container may go on writing.
Result<void> erase_log(const SpooledLog& log);

// Disk space of the log at `path`: all its files, and its spool.
std::uint64_t log_disk_bytes(const std::string& path);

}  // namespace skein
