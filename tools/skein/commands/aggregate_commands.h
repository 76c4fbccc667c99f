// The command groups for the cluster's aggregates: `skein node`, `skein service` and so on.
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

void add_node_commands(CLI::App& app, Session& session);
void add_service_commands(CLI::App& app, Session& session);
void add_task_commands(CLI::App& app, Session& session);
void add_network_commands(CLI::App& app, Session& session);
void add_file_commands(CLI::App& app, Session& session);  // secrets and configs
void add_certificate_commands(CLI::App& app, Session& session);

inline void add_aggregate_commands(CLI::App& app, Session& session) {
  for (const auto add : {add_node_commands, add_service_commands, add_task_commands, add_network_commands,
                         add_file_commands, add_certificate_commands})
    add(app, session);
}

}  // namespace skein::cli
