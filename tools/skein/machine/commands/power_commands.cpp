// machine start, stop, restart, kill, rm.
#include <CLI/CLI.hpp>
#include <memory>

#include "events/base/files.h"
#include "events/base/text.h"
#include "runtime/identity/tls_certificate.h"
#include "tools/skein/machine/commands/machine_commands.h"
#include "tools/skein/machine/provision/provisioner.h"

namespace skein::cli {
namespace {

Refusal already(const KnownMachine& machine, const char* state) {
  return {Errc::failed_precondition, "Machine \"" + machine.work.name() + "\" is already " + state + "."};
}

// The host may have come back with another address, which its certificate must name.
Result<void> connect_again(MachineRun& run, KnownMachine& machine) {
  if (!machine.driver.has_ssh() || !machine.record.is_complete()) return {};
  const auto address = machine.driver.ip(machine.work);
  if (!address) return address.refusal();
  Provisioner provisioner{machine.work, machine.driver, run.certs()};
  const std::string folder = machine.work.folder();
  if (is_certificate_for(read_text(folder + "/server.pem"), read_text(folder + "/ca.pem"), {*address}))
    return provisioner.wait_for_engine();
  machine.work.say("It has a new address, so it gets a new certificate");
  if (auto ready = run.certs().prepare(run.session().console.now()); !ready) return ready;
  return provisioner.renew_certificates();
}

Result<void> start_machine(MachineRun& run, KnownMachine& machine) {
  const auto state = machine.driver.state(machine.work);
  if (!state) return state.refusal();
  if (*state == MachineState::running) return already(machine, "running");
  machine.work.say("Starting...");
  if (auto done = machine.driver.start(machine.work); !done) return done;
  if (auto saved = machine.work.save(); !saved) return saved;
  if (auto ready = connect_again(run, machine); !ready) return ready;
  machine.work.say("Machine was started.");
  return {};
}

Result<void> stop_machine(MachineRun&, KnownMachine& machine) {
  const auto state = machine.driver.state(machine.work);
  if (!state) return state.refusal();
  if (*state == MachineState::stopped) return already(machine, "stopped");
  machine.work.say("Stopping...");
  if (auto done = machine.driver.stop(machine.work); !done) return done;
  machine.work.say("Machine was stopped.");
  return {};
}

Result<void> kill_machine(MachineRun&, KnownMachine& machine) {
  const auto state = machine.driver.state(machine.work);
  if (!state) return state.refusal();
  if (*state == MachineState::stopped) return already(machine, "stopped");
  machine.work.say("Killing...");
  if (auto done = machine.driver.kill(machine.work); !done) return done;
  machine.work.say("Machine was killed.");
  return {};
}

Result<void> restart_machine(MachineRun& run, KnownMachine& machine) {
  machine.work.say("Restarting...");
  if (auto done = machine.driver.restart(machine.work); !done) return done;
  if (auto saved = machine.work.save(); !saved) return saved;
  if (auto ready = connect_again(run, machine); !ready) return ready;
  machine.work.say("Machine was restarted.");
  return {};
}

struct PowerCommand {
  const char* name;
  const char* help;
  Result<void> (*act)(MachineRun&, KnownMachine&);
};

void add_power(CLI::App& group, Session& session, const MachineFlags& flags, const PowerCommand& what) {
  act_on_machines(*group.add_subcommand(what.name, what.help), session, flags,
                  [=](MachineRun& run, const std::vector<std::string>& names) {
                    return run.change(names, [&](KnownMachine& machine) { return what.act(run, machine); });
                  });
}

struct RemovalFlags {
  std::vector<std::string> names;
  bool force = false, yes = false, forget = false;
};

// The store forgets a machine only when nothing of it is left, or when asked to.
Result<void> remove_machine(MachineRun& run, KnownMachine& machine, bool forget) {
  const std::string name = machine.work.name();
  if (!forget) {
    machine.work.say("Removing...");
    if (auto done = machine.driver.remove(machine.work); !done)
      return Refusal{done.refusal().code,
                     done.refusal().text +
                         "\nThe machine stays in the list, because it may still exist and cost money. "
                         "Repeat the command; or, if you have removed it yourself, type: skein "
                         "machine rm --forget " +
                         name};
  }
  if (auto gone = run.store().forget(name); !gone) return gone;
  run.surroundings().say(name, forget ? "Forgotten; what exists of it was left alone" : "Successfully removed");
  return {};
}

int remove_machines(MachineRun& run, const RemovalFlags& flags) {
  if (!flags.force && !flags.yes) {
    for (const std::string& name : flags.names)
      if (!run.store().has(name)) return run.session().complain(run.store().load(name).refusal().text);
    run.session().console.out << "About to remove " << join_text(flags.names, ", ")
                              << "\nWARNING: This action will delete both local reference and remote instance.\n";
    const auto sure = run.confirms("Are you sure?", "-y");
    if (!sure) return run.session().complain(sure.refusal().text);
    if (!*sure) return kDone;
  }
  return run.change(flags.names, [&](KnownMachine& machine) { return remove_machine(run, machine, flags.forget); });
}

void add_remove(CLI::App& group, Session& session, const MachineFlags& flags) {
  CLI::App* command = group.add_subcommand("rm", "Remove machines, with all that is on them");
  const auto own = std::make_shared<RemovalFlags>();
  command->add_flag("-f,--force", own->force, "Do not ask");
  command->add_flag("-y", own->yes, "Likewise");
  command->add_flag("--forget", own->forget, "Only remove them from the list");
  command->add_option("machines", own->names)->required();
  command->callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      MachineRun run{session, flags};
      return remove_machines(run, *own);
    };
  });
}

}  // namespace

void add_machine_power(CLI::App& group, Session& session, const MachineFlags& flags) {
  add_power(group, session, flags, {"start", "Start machines", &start_machine});
  add_power(group, session, flags, {"stop", "Stop machines in good order", &stop_machine});
  add_power(group, session, flags, {"restart", "Restart machines", &restart_machine});
  add_power(group, session, flags, {"kill", "Stop machines at once, as if by pulling the plug", &kill_machine});
  add_remove(group, session, flags);
}

}  // namespace skein::cli
