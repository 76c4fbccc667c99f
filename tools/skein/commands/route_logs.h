// route logs: the requests that the entry nodes have served.
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

void add_route_logs(CLI::App& route, Session& session);

}  // namespace skein::cli
