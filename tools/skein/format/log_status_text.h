// The size, growth and retention of a manager's log, for `skein info` and `skein system df`.
#pragma once
#include "events/proto/retention.pb.h"
#include "runtime/api/json/json_out.h"
#include "tools/skein/format/terminal.h"

namespace skein::cli {

Printable log_status_text(const LogStatus& log);  // indented lines of "name: value"
Printable log_growth_text(const LogStatus& log);  // one sentence
Json log_status_json(const LogStatus& log);

}  // namespace skein::cli
