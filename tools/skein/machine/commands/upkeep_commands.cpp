// machine provision, upgrade, regenerate-certs: what `create` has installed, again.
#include <CLI/CLI.hpp>
#include <memory>

#include "tools/skein/machine/commands/machine_commands.h"
#include "tools/skein/machine/provision/provisioner.h"

namespace skein::cli {
namespace {

using Upkeep = Result<void> (*)(Provisioner& provisioner);

// Once for all machines, before they are worked on at the same time.
int maintain(MachineRun& run, const std::vector<std::string>& names, Upkeep action) {
  if (auto ready = run.certs().prepare(run.session().console.now()); !ready)
    return run.session().complain(ready.refusal().text);
  return run.change(names, [&](KnownMachine& machine) -> Result<void> {
    if (!machine.driver.has_ssh())
      return Refusal{Errc::unimplemented,
                     "machines of the driver " + std::string{machine.driver.name()} + " cannot be reached by SSH"};
    if (!machine.record.has_done("create") && !machine.record.is_complete())
      return Refusal{Errc::failed_precondition, "the machine is not finished; repeat the command that creates it"};
    if (const auto state = machine.driver.state(machine.work); state && *state == MachineState::stopped)
      return Refusal{Errc::unavailable, "Host is not running; type: skein machine start " + machine.work.name()};
    Provisioner provisioner{machine.work, machine.driver, run.certs()};
    if (auto done = action(provisioner); !done)
      return Refusal{done.refusal().code, done.refusal().text + "\nTo continue from there, repeat the command"};
    machine.record.set_done(kLastStep, true);
    return machine.work.save();
  });
}

void add_upkeep(CLI::App& group, Session& session, const MachineFlags& flags, std::pair<const char*, const char*> words,
                Upkeep action) {
  act_on_machines(*group.add_subcommand(words.first, words.second), session, flags,
                  [=](MachineRun& run, const std::vector<std::string>& names) { return maintain(run, names, action); });
}

struct RenewalFlags {
  std::vector<std::string> names;
  bool force = false, clients = false;
};

int renew(MachineRun& run, const RenewalFlags& flags) {
  if (!flags.force) {
    const auto sure = run.confirms("Regenerate TLS machine certs?  Warning: this is irreversible.", "-f");
    if (!sure) return run.session().complain(sure.refusal().text);
    if (!*sure) return kDone;
  }
  for (const std::string& name : flags.names)
    if (const auto machine = run.open(name))
      if (auto may = run.certs().check_may_certify((*machine)->work); !may)
        return run.session().complain(printable("{}: {}", name, may.refusal().text));
  if (flags.clients) {
    const WallTime now = run.session().console.now();
    auto done = run.certs().prepare(now);
    if (done) done = run.certs().renew_client(now);
    if (!done) return run.session().complain(done.refusal().text);
  }
  return maintain(run, flags.names, [](Provisioner& provisioner) { return provisioner.renew_certificates(); });
}

void add_renewal(CLI::App& group, Session& session, const MachineFlags& flags) {
  CLI::App* command = group.add_subcommand("regenerate-certs", "Give machines new TLS certificates");
  const auto own = std::make_shared<RenewalFlags>();
  command->add_flag("-f,--force", own->force, "Do not ask");
  command->add_flag("--client-certs", own->clients, "Also give clients a new one");
  command->add_option("machines", own->names);
  command->callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      MachineRun run{session, flags};
      return renew(run, *own);
    };
  });
}

}  // namespace

void add_machine_upkeep(CLI::App& group, Session& session, const MachineFlags& flags) {
  add_upkeep(group, session, flags, {"provision", "Install and configure Skein on machines again"},
             [](Provisioner& provisioner) { return provisioner.repeat(false); });
  add_upkeep(group, session, flags, {"upgrade", "Bring Skein on machines to the version of this program"},
             [](Provisioner& provisioner) { return provisioner.repeat(true); });
  add_renewal(group, session, flags);
}

}  // namespace skein::cli
