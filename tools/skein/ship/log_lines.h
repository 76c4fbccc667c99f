// `log tail --format json` and `--format cloudevents`: the lines of /skein/v2/log.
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

bool is_line_format(const std::string& format);
int tail_lines(Session& session, const LogTailFlags& flags);

}  // namespace skein::cli
