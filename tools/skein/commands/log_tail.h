// `log tail`: prints one line for each event: on a terminal only the last ones, otherwise all.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/skein/session.h"

namespace skein::cli {

struct LogTailFlags {
  std::optional<std::string> from, since, to;  // moments
  std::optional<std::string> last;             // number of events
  bool follow = false;
  std::vector<std::string> filters;
  std::string format;
};

int tail_log(Session& session, const LogTailFlags& flags);
void print_events(Console& console, const Record& record);  // one JSON object per line

}  // namespace skein::cli
