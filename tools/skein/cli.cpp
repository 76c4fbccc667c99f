#include "tools/skein/cli.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <ostream>

#include "tools/skein/archive/archive_option.h"
#include "tools/skein/commands/aggregate_commands.h"
#include "tools/skein/commands/change_commands.h"
#include "tools/skein/commands/cluster_state.h"
#include "tools/skein/commands/route_commands.h"
#include "tools/skein/completion.h"
#include "tools/skein/docker_client.h"
#include "tools/skein/flags/credentials.h"
#include "tools/skein/machine/commands/machine_commands.h"
#include "tools/skein/rehearsal/rehearsal_space.h"
#include "tools/skein/rehearsal/rehearsed_command.h"
#include "tools/skein/session.h"
#include "tools/skein/usage.h"

namespace skein::cli {
namespace {

// It travels in a header.
std::string check_reason(const std::string& text) {
  const bool is_line = std::ranges::none_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x20; });
  return is_line ? "" : "must be one line";
}

// As in docker, the last one counts if a flag with one value is repeated.
void allow_repeated_flags(CLI::App& app) {
  for (std::vector<CLI::App*> left{&app}; !left.empty();) {
    CLI::App* command = left.back();
    left.pop_back();
    for (CLI::Option* option : command->get_options())
      if (option->nonpositional() && option->get_expected_max() == 1 &&
          option->get_multi_option_policy() == CLI::MultiOptionPolicy::Throw)
        option->take_last();
    for (CLI::App* inner : command->get_subcommands({})) left.push_back(inner);
  }
}

void describe(CLI::App& app, Session& session) {
  app.name("skein");
  set_help_style(app);
  app.require_subcommand(1);
  app.set_version_flag("-v,--version", "skein version " SKEIN_VERSION);
  app.add_option("-H,--host", session.host, "Control socket of the daemon (default " + session.host + ")");
  app.add_option("--reason", session.reason, "Why, or a ticket: the event log keeps it with the command")
      ->check(check_reason);
  add_system_commands(app, session);
  add_container_commands(app, session);
  add_image_commands(app, session);
  add_volume_commands(app, session);
  add_login_commands(app, session);
  add_stack_commands(app, session);
  add_swarm_commands(app, session);
  add_setting_commands(app, session);
  add_aggregate_commands(app, session);
  add_route_commands(app, session);
  add_log_commands(app, session);
  add_backup_commands(app, session);
  add_why_command(app, session);
  add_diff_command(app, session);
  add_revert_command(app, session);
  add_rehearse_command(app, session);
  add_migrate_command(app, session);
  add_doctor_command(app, session);
  add_console_command(app, session);
  add_access_commands(app, session);
  add_machine_commands(app, session);
  add_completion_command(app, session);
  add_help_command(app, session);
  allow_repeated_flags(app);
}

// Inside a rehearsal, whatever was typed or set: the copy alone.
Result<void> check_host(const Terminal& console, const std::string& host) {
  const std::string copy = console.environment(kRehearsalVariable);
  constexpr std::string_view kUnix = "unix://";
  if (copy.empty() || !host.starts_with(kUnix) || identity_of_socket(host.substr(kUnix.size())) == copy) return {};
  return Refusal{Errc::forbidden, host + " is not part of this rehearsal; end the rehearsal first (exit)"};
}

int run_action(CLI::App& app, Session& session, ArchiveOption& archive) {
  if (archive.is_given()) return archive.run(app, session);
  if (auto allowed = check_host(session.console, session.host); !allowed)
    return session.complain(allowed.refusal().text);
  auto client = ControlClient::to(session.host);
  if (!client) return session.fail(client.refusal());
  session.client = std::move(*client);
  session.client->reason_is(session.reason);
  const int code = session.action();
  session.console.out.flush();
  return code;
}

}  // namespace

int run(const std::vector<std::string>& arguments, Terminal& console, ProgramName name) {
  const std::string from_environment = console.environment("SKEIN_HOST");
  Session session{console, from_environment.empty() ? kDefaultHost : from_environment, nullptr, nullptr};
  CLI::App app{"Skein: manage containers, the cluster and its event log"};
  describe(app, session);
  ArchiveOption archive;
  archive.add_to(app);
  if (!arguments.empty() && arguments.front() == kCompleteWord)
    return complete(app, {arguments.begin() + 1, arguments.end()}, console);

  bool needs_docker = false;
  std::string context;  // of Docker's client; it selects another daemon
  const auto try_docker_client = [&] {
    if (name != ProgramName::docker) return;
    if (from_environment.empty() && app.count("--host") == 0) context = docker_context(console);
    const bool is_remote = session.host.starts_with("tcp://") || session.host.starts_with("ssh://");
    needs_docker = !context.empty() || is_remote || needs_docker_client(app);
    if (needs_docker) become_docker_client(arguments, console);
  };
  const auto with_advice = [&](int code) {
    if (needs_docker && code != kDone) console.err << docker_client_advice(arguments);
    return code;
  };
  try {
    app.parse(std::vector<std::string>{arguments.rbegin(), arguments.rend()});  // CLI11 takes them from the back
  } catch (const CLI::ParseError& error) {
    try_docker_client();
    return with_advice(report(app, error, console));
  }
  try_docker_client();
  if (!context.empty()) return with_advice(session.complain(printable("cannot use the context {}", context)));
  if (const std::string why = needs_docker ? other_meaning(app) : ""; !why.empty())
    return with_advice(session.misuse(why));
  return with_advice(run_action(app, session, archive));
}

}  // namespace skein::cli
