// log verify: through the daemon, or on the files of a stopped manager.
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

void add_verify_command(CLI::App& log, Session& session);

}  // namespace skein::cli
