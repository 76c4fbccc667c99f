// What the commands for settings and for volumes' owners share. Both are part of the state of the cluster object.
#pragma once
#include <functional>
#include <vector>

#include "tools/skein/doctor/diagnosis.h"
#include "tools/skein/session.h"

namespace skein::cli {

// Gives `command` the flags --format, --quiet and --at, and `list` as its action.
void add_list_of_cluster(CLI::App& command, Session& session, int (*list)(Session&, const ReadFlags&));
int list_of_cluster(Session& session, const ReadFlags& flags, const std::function<Listing(const Cluster&)>& rows);

// Reads the unlock key from the input. Returns the exit status.
int unlock_swarm(Session& session);

// For `skein doctor`: the settings that are off. None unless this node is a manager that answers.
std::vector<Finding> setting_findings(Session& session);

void add_setting_commands(CLI::App& app, Session& session);
void add_volume_owner_commands(CLI::App& volume, Session& session);

}  // namespace skein::cli
