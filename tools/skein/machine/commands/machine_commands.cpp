// machine: the group, and its commands that print one thing of a machine: ip, url, status, inspect.
#include "tools/skein/machine/commands/machine_commands.h"

#include <CLI/CLI.hpp>
#include <memory>

#include "tools/skein/format/template.h"

namespace skein::cli {
namespace {

Result<void> print_ip(MachineRun& run, KnownMachine& machine) {
  const auto address = machine.driver.ip(machine.work);
  if (address) run.session().console.out << *address << '\n';
  return address ? Result<void>{} : address.refusal();
}

Result<void> print_status(MachineRun& run, KnownMachine& machine) {
  const auto state = machine.driver.state(machine.work);
  if (state) run.session().console.out << state_text(*state) << '\n';
  return state ? Result<void>{} : state.refusal();
}

Result<void> print_url(MachineRun& run, KnownMachine& machine) {
  const auto state = machine.driver.state(machine.work);
  if (!state) return state.refusal();
  if (machine.driver.has_ssh() && *state != MachineState::running)
    return Refusal{Errc::unavailable, "Host is not running"};
  const auto url = machine.driver.url(machine.work);
  if (url) run.session().console.out << *url << '\n';
  return url ? Result<void>{} : url.refusal();
}

Result<void> print_engine_version(MachineRun& run, KnownMachine& machine) {
  const auto engine = run.engine(machine);
  const auto about = engine ? engine->ask({.path = "/version"}) : Result<Json>{engine.refusal()};
  if (about) run.session().console.out << (about->is_object() ? about->value("Version", "") : std::string{}) << '\n';
  return about ? Result<void>{} : about.refusal();
}

// One after another, so that the lines are in the order of the names.
int print_each(MachineRun& run, const std::vector<std::string>& typed,
               Result<void> (*print)(MachineRun&, KnownMachine&)) {
  if (typed.empty()) return run.read("", [&](KnownMachine& machine) { return print(run, machine); });
  int code = kDone;
  for (const std::string& name : typed)
    code = std::max(code, run.read(name, [&](KnownMachine& machine) { return print(run, machine); }));
  return code;
}

struct PrintedThing {
  const char* name;
  const char* help;
  Result<void> (*print)(MachineRun&, KnownMachine&);
};

void add_printed(CLI::App& group, Session& session, const MachineFlags& flags, const PrintedThing& what) {
  act_on_machines(
      *group.add_subcommand(what.name, what.help), session, flags,
      [=](MachineRun& run, const std::vector<std::string>& names) { return print_each(run, names, what.print); });
}

void add_machine_version(CLI::App& group, Session& session, const MachineFlags& flags) {
  CLI::App* command = group.add_subcommand("version", "Print the version of this program, or of a machine's engine");
  const auto name = std::make_shared<std::string>();
  command->add_option("machine", *name);
  command->callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      MachineRun run{session, flags};
      if (!name->empty())
        return run.read(*name, [&](KnownMachine& machine) { return print_engine_version(run, machine); });
      session.console.out << SKEIN_VERSION << '\n';
      return kDone;
    };
  });
}

Result<void> inspect_machine(MachineRun& run, const KnownMachine& machine, const std::string& form) {
  Output& out = run.session().console.out;
  if (form.empty()) {
    out << Printable::json(machine.record.json().dump(4)) << '\n';
    return {};
  }
  const auto parsed = Template::parse(form);
  if (!parsed) return parsed.refusal();
  const auto text = parsed->run(machine.record.json());
  if (text) out << Printable::lines(*text) << '\n';
  return text ? Result<void>{} : text.refusal();
}

void add_inspect_machine(CLI::App& group, Session& session, const MachineFlags& flags) {
  CLI::App* command = group.add_subcommand("inspect", "Print what the store knows of a machine");
  struct Typed {
    std::string form, name;
  };
  const auto typed = std::make_shared<Typed>();
  command->add_option("-f,--format", typed->form, "Format the output using the given Go template");
  command->add_option("machine", typed->name);
  command->callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      MachineRun run{session, flags};
      return run.read(typed->name, [&](KnownMachine& machine) { return inspect_machine(run, machine, typed->form); });
    };
  });
}

}  // namespace

void add_machine_reads(CLI::App& group, Session& session, const MachineFlags& flags) {
  add_printed(group, session, flags, {"ip", "Print the IP address of machines", &print_ip});
  add_printed(group, session, flags, {"status", "Print whether machines run", &print_status});
  add_printed(group, session, flags, {"url", "Print the URL of the engines of machines", &print_url});
  add_machine_version(group, session, flags);
  add_inspect_machine(group, session, flags);
}

void add_machine_commands(CLI::App& app, Session& session) {
  CLI::App* group = app.add_subcommand("machine", "Manage machines that run Skein")->require_subcommand(1);
  const auto flags = std::make_shared<MachineFlags>();
  group->add_option("-s,--storage-path", flags->storage_path,
                    "Folder of the machines' store (default ~/.docker/machine) [MACHINE_STORAGE_PATH]");
  group->add_option("--tls-ca-cert", flags->certs.authority, "CA of the engines [MACHINE_TLS_CA_CERT]");
  group->add_option("--tls-ca-key", flags->certs.authority_key, "Key of that CA [MACHINE_TLS_CA_KEY]");
  group->add_option("--tls-client-cert", flags->certs.client, "Certificate of clients [MACHINE_TLS_CLIENT_CERT]");
  group->add_option("--tls-client-key", flags->certs.client_key, "Key of that certificate [MACHINE_TLS_CLIENT_KEY]");
  group->set_version_flag("-v,--version", "skein version " SKEIN_VERSION);
  group->add_flag("-D,--debug", flags->debug, "Show the programs that are run, and their errors [MACHINE_DEBUG]");
  // Scripts give them to docker-machine. There is nothing to do for them here.
  group->add_flag("--native-ssh")->group("");
  for (const char* name : {"--github-api-token", "--bugsnag-api-token"})
    group->add_option(name, flags->ignored)->group("");
  group->callback([flags] {});  // keeps them as long as the parser
  add_machine_create(*group, session, *flags);
  add_machine_list(*group, session, *flags);
  add_machine_join(*group, session, *flags);
  add_machine_env(*group, session, *flags);
  add_machine_reads(*group, session, *flags);
  add_machine_ssh(*group, session, *flags);
  add_machine_power(*group, session, *flags);
  add_machine_upkeep(*group, session, *flags);
  add_machine_transfer(*group, session, *flags);
}

void act_on_machines(CLI::App& command, Session& session, const MachineFlags& flags, const MachinesAction& action) {
  const auto names = std::make_shared<std::vector<std::string>>();
  command.add_option("machines", *names);
  command.callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      MachineRun run{session, flags};
      return action(run, *names);
    };
  });
}

}  // namespace skein::cli
