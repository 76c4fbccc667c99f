// rehearse: runs a command against a copy of the cluster and says what it would do (docs/dev/design/rehearsal.md).
#include <fcntl.h>
#include <spdlog/spdlog.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <thread>

#include "runtime/system/process.h"
#include "tools/skein/format/listing.h"
#include "tools/skein/rehearsal/failure_command.h"
#include "tools/skein/rehearsal/rehearsal_report.h"
#include "tools/skein/rehearsal/rehearsal_socket.h"
#include "tools/skein/rehearsal/rehearsal_space.h"
#include "tools/skein/rehearsal/rehearsed_command.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

constexpr int kNoSuchCommand = 127;
constexpr std::string_view kUnixScheme = "unix://";

RehearsalPicture at_rest(const Session& session, const RehearsalSocket& rehearsal) {
  return picture_at_rest(session.console, [&rehearsal](const auto& reader) { rehearsal.read(reader); });
}

// `copied`: the last index of the real log. The copy adds records of its own before the command begins.
void notify(Session& session, std::uint64_t copied, const RehearsalPicture& before, const RehearsalPicture& after,
            bool client) {
  session.console.err << printable(
      "\nRehearsed on a copy as of index {}; {}. {} records would be logged.\n", copied,
      client ? "nothing was changed"
             : "docker and skein commands changed nothing, but changes by other programs are real",
      after.index.value() - before.index.value());
  print_effects(session.console.err, effects_between(before, after));
}

struct Plan {
  std::shared_ptr<const Snapshot> state;
  std::string node_id;
  std::string socket;                // the real one, whose place the copy takes
  std::vector<std::string> sockets;  // of all daemons of this machine
  std::vector<std::string> words;    // none: a shell
};

// The real daemon under a path that leads to it from inside, too: what is mounted there is not seen from here.
std::string real_host(const UniqueFd& folder, const std::string& socket) {
  return fmt::format("unix:///proc/self/fd/{}/{}", folder.get(), std::filesystem::path{socket}.filename().string());
}

RehearsedCommand command_of(Session& session, const Plan& plan, const RehearsalSpace& space) {
  const RehearsedCluster copy{plan.socket, identity_of_socket(space.socket())};
  if (!plan.words.empty()) return RehearsedCommand::of(plan.words, copy);
  session.console.err << "docker and skein commands use a copy of the cluster; changes by other programs are real. "
                         "Type exit to end the rehearsal."
                      << std::endl;
  const std::string shell = session.console.environment("SHELL");
  return RehearsedCommand::interactive(shell.empty() ? "/bin/sh" : shell, copy, space.folder());
}

void warn_of(Session& session, const std::vector<std::string>& uncovered) {
  for (const std::string& path : uncovered)
    session.console.err << "WARNING: a daemon was started at " << path
                        << " during the rehearsal: commands that were sent to it were real\n";
}

bool is_among(const std::vector<std::string>& sockets, const std::string& host) {
  return host.starts_with(kUnixScheme) && std::ranges::any_of(sockets, [&](const std::string& each) {
           const std::string identity = identity_of_socket(each);
           return !identity.empty() && identity == identity_of_socket(host.substr(kUnixScheme.size()));
         });
}

// On a thread of its own, since that leaves the mount namespace of the others for good.
int rehearse(Session& session, const Plan& plan) {
  const UniqueFd folder{::open(std::filesystem::path{plan.socket}.parent_path().c_str(), O_PATH | O_CLOEXEC)};
  auto space = RehearsalSpace::enter(plan.sockets);
  if (!space) return session.complain(space.refusal().text);
  const auto copy = RehearsalSocket::open({plan.state, plan.node_id, real_host(folder, plan.socket), space->socket()});
  if (!copy) return session.complain(copy.refusal().text);
  if (auto covered = space->cover(); !covered) return session.complain(covered.refusal().text);
  const RehearsedCommand command = command_of(session, plan, *space);
  const auto child = command.start(space->folder_fd());
  if (!child) {
    session.complain(child.refusal().text);
    return kNoSuchCommand;
  }
  std::optional<ChildSignals> signals{*child};
  const RehearsalPicture before = at_rest(session, **copy);
  (*copy)->begin();
  const int code = wait_for(*child);
  signals.reset();
  notify(session, plan.state->index(), before, at_rest(session, **copy), command.is_client());
  warn_of(session, space->uncovered());
  return code;
}

int rehearse(Session& session, const ReadFlags& flags, std::vector<std::string> words) {
  control::Question moment;
  if (auto put = flags.put_moment(moment, session); !put) return session.misuse(put.refusal().text);
  const std::string socket = std::filesystem::absolute(session.host.substr(kUnixScheme.size())).string();
  auto sockets = daemon_sockets();
  sockets.push_back(socket);
  if (const std::string other = daemon_named_by(words); !other.empty() && !is_among(sockets, other))
    return session.complain("a rehearsal cannot replace the daemon at " + other +
                            ": omit this address to use the copy");
  const auto node = session.client->node_state();
  if (!node) return session.fail(node.refusal());
  auto state = session.client->copy_state(moment.at());
  if (!state) return session.fail(state.refusal());
  spdlog::set_level(spdlog::level::off);  // of the actors of the copy
  const Plan plan{std::make_shared<const Snapshot>(*std::move(state)), node->node_id(), socket, std::move(sockets),
                  std::move(words)};
  int code = kFailed;
  std::thread{[&] { code = rehearse(session, plan); }}.join();
  return code;
}

}  // namespace

void add_rehearse_command(CLI::App& app, Session& session) {
  CLI::App* command =
      app.add_subcommand("rehearse", "Try a docker or skein command, a shell, or a failure on a copy of the cluster")
          ->prefix_command();
  const auto flags = std::make_shared<ReadFlags>();
  const auto failing = std::make_shared<std::vector<std::string>>();
  flags->add_at(*command);
  command
      ->add_option("--fail", *failing,
                   "Report what happens if these nodes fail: a node, node.labels.KEY==VALUE, or each")
      ->allow_extra_args(false);
  command->add_option("--format", flags->format, "Format of the report of --fail: json");
  // CLI11 gives the words after "--" to the parent. Unknown flags before "rehearse" stay errors.
  command->preparse_callback([&app](std::size_t) { app.prefix_command(app.remaining().empty()); });
  command->callback([=, &app, &session] {
    session.action = [=, &app, &session] {
      std::vector<std::string> words = command->remaining();
      for (std::string& word : app.remaining()) words.push_back(std::move(word));
      if (!failing->empty() && !words.empty())
        return session.misuse("--fail takes no command; give --fail once for each node, not \"" + words.front() + "\"");
      if (!failing->empty()) return rehearse_failures(session, *flags, *failing);
      if (!flags->format.empty())
        return session.misuse("--format needs --fail; flags of the command go after its name");
      return rehearse(session, *flags, std::move(words));
    };
  });
}

}  // namespace skein::cli
