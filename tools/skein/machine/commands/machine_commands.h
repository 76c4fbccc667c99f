// The commands of `skein machine`.
#pragma once
#include "tools/skein/machine/commands/machine_run.h"

namespace skein::cli {

void add_machine_commands(CLI::App& app, Session& session);

// Its parts: each adds itself to the group. `flags` outlives the parsing.
void add_machine_create(CLI::App& group, Session& session, const MachineFlags& flags);
void add_machine_list(CLI::App& group, Session& session, const MachineFlags& flags);
void add_machine_reads(CLI::App& group, Session& session, const MachineFlags& flags);     // ip url status inspect
void add_machine_env(CLI::App& group, Session& session, const MachineFlags& flags);       // env config active
void add_machine_ssh(CLI::App& group, Session& session, const MachineFlags& flags);       // ssh scp mount
void add_machine_power(CLI::App& group, Session& session, const MachineFlags& flags);     // start stop restart kill rm
void add_machine_upkeep(CLI::App& group, Session& session, const MachineFlags& flags);    // provision upgrade ...
void add_machine_transfer(CLI::App& group, Session& session, const MachineFlags& flags);  // export import
void add_machine_join(CLI::App& group, Session& session, const MachineFlags& flags);

using MachinesAction = std::function<int(MachineRun& run, const std::vector<std::string>& names)>;  // -> exit code
// For a command whose only arguments are names of machines.
void act_on_machines(CLI::App& command, Session& session, const MachineFlags& flags, const MachinesAction& action);

}  // namespace skein::cli
