// status: everything that is wrong in the cluster. top without a container: what nodes, services and tasks consume.
#pragma once
#include <functional>
#include <optional>

#include "tools/skein/session.h"

namespace skein::cli {

void add_status_command(CLI::App& app, Session& session);
// Adds its flags to `skein top`. The result runs it, and gives the exit code; nullopt: a container is named.
std::function<std::optional<int>()> add_cluster_top(CLI::App& top, Session& session);

}  // namespace skein::cli
