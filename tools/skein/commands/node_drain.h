// `skein node drain`: drains a node, and waits until its machine can be switched off.
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

void add_node_drain_command(CLI::App& node, Session& session);

}  // namespace skein::cli
