// The files of one task in KeptOutput (kept_output.h). Threads: any; one for each folder. Errors: Errc::fault.
#pragma once
#include <cstdint>
#include <string>

#include "events/base/clock.h"
#include "events/base/result.h"

namespace skein {

inline constexpr const char* kKeptLogName = "/log";

bool has_output(const std::string& log_path);

// Creates `folder` with hard links to the newest files of the log that fit into `bytes_max`. Copies them if they are on
// another file system. Of the next file, if it is one of the newest two, copies the end that fits. Returns the time up
// to which output was left out; ns 0: none was.
Result<WallTime> link_log_files(const std::string& log_path, const std::string& folder, std::int64_t bytes_max);

std::int64_t kept_bytes(const std::string& folder);  // in whole blocks, with one for the folder

}  // namespace skein
