// machine ssh, scp, mount: a shell on a machine, and files to and from it, by the system's ssh, scp and sshfs.
#include <CLI/CLI.hpp>
#include <memory>

#include "events/base/files.h"
#include "tools/skein/machine/commands/machine_commands.h"
#include "tools/skein/machine/ssh_client.h"
#include "tools/skein/usage.h"

namespace skein::cli {
namespace {

// `user`: "": that of the machine.
Result<SshClient> ssh_of(KnownMachine& machine, const std::string& user = "") {
  if (!machine.driver.has_ssh()) return machine.driver.ssh(machine.work).refusal();
  const auto state = machine.driver.state(machine.work);
  if (!state) return state.refusal();
  if (*state != MachineState::running)
    return Refusal{Errc::unavailable,
                   "Error: Cannot run SSH command: Host \"" + machine.work.name() + "\" is not running"};
  auto address = machine.driver.ssh(machine.work);
  if (!address) return address.refusal();
  if (!user.empty()) address->user = user;
  return SshClient{std::move(*address), machine.work.name(), machine.work.folder()};
}

// -> the exit code of what ran there
int open_shell(MachineRun& run, std::vector<std::string> words) {
  const std::string typed = words.empty() ? "" : words.front();
  const std::size_t at = typed.find('@');  // "[user@]machine"
  const std::string user = at == std::string::npos ? "" : typed.substr(0, at);
  if (!words.empty()) words.erase(words.begin());
  int code = kFailed;
  const int outcome = run.read(typed.substr(at + 1), [&](KnownMachine& machine) -> Result<void> {  // npos + 1 is 0
    const auto client = ssh_of(machine, user);
    if (!client) return client.refusal();
    const auto ended = run_on_terminal({.words = client->line(words)});
    if (!ended) return ended.refusal();
    code = *ended;
    return {};
  });
  return outcome == kDone ? code : outcome;
}

struct CopyOrder {
  std::string from, to;
  bool recursive = false, delta = false, quiet = false;
};

// "[user@]machine:path" -> machine; "": a path here.
std::string machine_in(const std::string& place) {
  const std::size_t colon = place.find(':');
  if (colon == std::string::npos || place.find('/') < colon) return {};
  const std::string host = place.substr(0, colon);
  const std::string name = host.substr(host.find('@') + 1);  // npos + 1 is 0
  return name == "localhost" ? "" : name;
}

std::string without_localhost(const std::string& place) {
  constexpr std::string_view kHere = "localhost:";
  return place.starts_with(kHere) ? place.substr(kHere.size()) : place;
}

// The machines' names as hosts in ssh's own form, in a file, because one `scp` may need several keys.
Result<std::string> write_ssh_config(MachineRun& run, const std::vector<std::string>& places) {
  std::string text, path;
  for (const std::string& place : places) {
    const std::string name = machine_in(place);
    if (name.empty()) continue;
    const auto machine = run.open(name);
    if (!machine) return machine.refusal();
    const auto client = ssh_of(**machine);
    if (!client) return client.refusal();
    text += client->config_block();
    path = run.store().folder_of(name) + "/ssh_config";
  }
  if (path.empty()) return invalid("name a machine with the path: MACHINE:PATH");
  if (auto written = replace_file(path, text, Flush::none); !written) return written.refusal();
  return path;
}

int copy_files(MachineRun& run, const CopyOrder& order) {
  const auto config = write_ssh_config(run, {order.from, order.to});
  if (!config) return run.session().complain(config.refusal().text);
  std::vector<std::string> words{"scp", "-3", "-F", *config};
  if (order.delta) words = {"rsync", "--progress", "-e", "ssh -F " + shell_quoted(*config), "-z"};
  if (order.recursive) words.emplace_back("-r");
  if (order.quiet) words.emplace_back("-q");
  words.insert(words.end(), {"--", without_localhost(order.from), without_localhost(order.to)});
  const auto ended = run_on_terminal({.words = words});
  return ended ? *ended : run.session().complain(ended.refusal().text);
}

struct MountOrder {
  std::string place, folder;
  bool unmount = false;
};

int mount_folder(MachineRun& run, const MountOrder& order) {
  Session& session = run.session();
  const bool has_name = order.place.find(':') != std::string::npos;
  if (!has_name && !order.unmount && !run.store().has("default"))
    return session.complain("name a machine with the path: MACHINE:PATH");
  const std::string place = (has_name ? "" : "default:") + order.place;
  const std::string folder = order.folder.empty() ? place.substr(place.find(':') + 1) : order.folder;
  if (folder.empty()) return session.complain("name the folder here, too: skein machine mount MACHINE:PATH FOLDER");
  std::vector<std::string> words{"fusermount3", "-u", folder};
  if (!order.unmount) {
    const auto config = write_ssh_config(run, {place});
    if (!config) return session.complain(config.refusal().text);
    words = {"sshfs", "-F", *config, place, folder};
  }
  const auto ended = run_on_terminal({.words = words});
  return ended ? *ended : session.complain(ended.refusal().text);
}

void add_mount(CLI::App& group, Session& session, const MachineFlags& flags) {
  CLI::App* command = group.add_subcommand("mount", "Mount a folder of a machine here, by sshfs");
  const auto order = std::make_shared<MountOrder>();
  command->add_flag("-u,--unmount", order->unmount, "Unmount it");
  command->add_option("source", order->place, "[USER@]MACHINE:PATH")->required();
  command->add_option("folder", order->folder, "The folder here; without it, the one with the same path");
  command->callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      MachineRun run{session, flags};
      return mount_folder(run, *order);
    };
  });
}

void add_scp(CLI::App& group, Session& session, const MachineFlags& flags) {
  CLI::App* command = group.add_subcommand("scp", "Copy files between machines, and to and from this computer");
  const auto order = std::make_shared<CopyOrder>();
  command->add_flag("-r,--recursive", order->recursive, "Copy folders with all that is in them");
  command->add_flag("-d,--delta", order->delta, "Send only what has changed, by rsync");
  command->add_flag("-q,--quiet", order->quiet, "Show no progress");
  command->add_option("source", order->from, "[USER@]MACHINE:PATH, or a path here")->required();
  command->add_option("destination", order->to, "Likewise")->required();
  command->callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      MachineRun run{session, flags};
      return copy_files(run, *order);
    };
  });
}

}  // namespace

void add_machine_ssh(CLI::App& group, Session& session, const MachineFlags& flags) {
  CLI::App* command = group.add_subcommand("ssh", "Log into a machine, or run a command there")->prefix_command();
  command->callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      if (const auto fault = fault_in_words(*command, {})) return session.misuse(*fault);
      MachineRun run{session, flags};
      return open_shell(run, command->remaining());
    };
  });
  add_scp(group, session, flags);
  add_mount(group, session, flags);
}

}  // namespace skein::cli
