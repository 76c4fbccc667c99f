// `skein node paths`.
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

void add_path_command(CLI::App& node, Session& session);

}  // namespace skein::cli
