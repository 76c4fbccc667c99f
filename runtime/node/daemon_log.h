// The daemon's own log on stderr: text, or one JSON object per line (--log-format json).
#pragma once

namespace skein {

struct DaemonConfig;
struct Refusal;

void set_up_log(const DaemonConfig& config);     // call it once
void set_log_level(const DaemonConfig& config);  // any thread
// Logs why the event log cannot be used, and ends the process.
[[noreturn]] void end_for_unusable_log(const Refusal& why);

}  // namespace skein
