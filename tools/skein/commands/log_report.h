// `log report`: what people did, one row for each command and each access, as a table, JSON or CSV.
//
// The daemon selects the events (runtime/history/record_filter.h). Only a table is kept in memory until its end.
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

void add_report_command(CLI::App& log, Session& session);

}  // namespace skein::cli
