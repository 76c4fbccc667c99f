// LogSettings: what a task's log driver and its options mean on this node.
//
// Every driver but none writes a file here, from which logs are read back. json-file and local are nothing
// else; syslog, journald and gelf send its lines on (log_forwarder.h), and the file is Docker's "dual logging" cache.
// Other names are refused as Docker refuses a plugin that is not there.
// max-size bounds one file, max-file their number, compress packs those that nobody writes any more (log_rotation.h).
// Errors: invalid, Docker's texts where it has one. Pure.
#pragma once
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/types.pb.h"

namespace skein {

struct LogSettings {
  std::string driver = "json-file";
  std::int64_t max_size = 0;  // bytes; 0: unbounded
  int max_file = 1;
  bool compress = false;
  bool readable = true;  // by `logs`; false: the file is only for the forwarder
  bool spooled = false;  // the daemon writes the file (log_spool.h); false: conmon does, as earlier releases told it

  bool kept() const { return driver != "none"; }
  bool forwarded() const { return driver == "syslog" || driver == "journald" || driver == "gelf"; }
  bool rotated_here() const { return kept() && max_size > 0 && max_file > 1; }
  // What conmon is told.
  std::int64_t monitor_bound() const {
    if (spooled && max_size == 0) return kSpoolBytes;
    return spooled || rotated_here() ? std::max(kGuardBytes, 4 * max_size * max_file) : max_size;
  }
  static constexpr std::int64_t kGuardBytes = 64 << 20;
  static constexpr std::int64_t kSpoolBytes = std::int64_t{4} << 30;
};

// The drivers of this node, by name.
const std::vector<std::string>& log_drivers();
Result<LogSettings> log_settings(const LogDriver& driver);
// Checks labels-regex, env-regex and mode where a user gives them. log_settings() does not: earlier releases stored
// values that are refused now, and such a container must still start.
Result<void> check_new_log_options(const LogDriver& driver);
// What a container asks for; a driver it does not name, and options of that driver it does not set, are the node's.
LogDriver with_defaults(LogDriver wanted, const LogDriver& of_node);
// A json-file log that has no max-size gets one, and max-file if it has none.
LogDriver with_size_limit(LogDriver wanted);

}  // namespace skein
