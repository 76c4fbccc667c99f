// `log tail`: prints one line for each event: on a terminal only the last ones, otherwise all.
#pragma once

#include "tools/skein/session.h"
#include "tools/skein/ship/log_lines.h"

namespace skein::cli {

int tail_log(Session& session, const LogTailFlags& flags);
void print_events(Terminal& console, const Record& record);  // as lines of /skein/v2/log

}  // namespace skein::cli
