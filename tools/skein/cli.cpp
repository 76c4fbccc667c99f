#include "tools/skein/cli.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <ostream>
#include <system_error>

#include "events/base/text_encoding.h"
#include "events/domain/access.h"
#include "tools/skein/archive/archive_option.h"
#include "tools/skein/client/daemon_relay.h"
#include "tools/skein/commands/aggregate_commands.h"
#include "tools/skein/commands/change_commands.h"
#include "tools/skein/commands/cluster_state.h"
#include "tools/skein/commands/route_commands.h"
#include "tools/skein/commands/status_command.h"
#include "tools/skein/completion.h"
#include "tools/skein/docker_client.h"
#include "tools/skein/flags/credentials.h"
#include "tools/skein/flags/typed_words.h"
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

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wfree-nonheap-object"  // GCC 16 is wrong about the vector of get_options()
// The last one counts if a flag with one value is repeated, and a number is not empty.
void read_flags_as_docker(CLI::App& app) {
  for (std::vector<CLI::App*> left{&app}; !left.empty();) {
    CLI::App* command = left.back();
    left.pop_back();
    for (CLI::Option* option : command->get_options()) {
      check_numbers_of(*option);
      if (option->nonpositional() && option->get_expected_max() == 1 &&
          option->get_multi_option_policy() == CLI::MultiOptionPolicy::Throw)
        option->take_last();
    }
    for (CLI::App* inner : command->get_subcommands({})) left.push_back(inner);
  }
}
#pragma GCC diagnostic pop

// As in Docker's client: `$(skein machine config)` leaves the quotes around its paths.
std::string without_quotes(const std::string& path) {
  return path.size() >= 2 && path.starts_with('"') && path.ends_with('"') ? path.substr(1, path.size() - 2) : path;
}

void add_address_flags(CLI::App& app, AddressFlags& flags) {
  app.add_option("-H,--host", flags.host,
                 std::string{"Daemon: unix://, tcp:// or ssh:// (default "} + kDefaultHost + ")");
  app.add_option("-c,--context", flags.context, "Context of Docker's client that names the daemon");
  app.add_flag("--tls", flags.tls, "Use TLS; implied by --tlsverify");
  app.add_flag_function(
      "--tlsverify", [&flags](std::int64_t count) { flags.tls_verify = count > 0; }, "Use TLS and verify the daemon");
  app.add_option("--tlscacert", flags.ca, "Trust only certificates of this authority (default ~/.docker/ca.pem)");
  app.add_option("--tlscert", flags.cert, "Certificate of the client (default ~/.docker/cert.pem)");
  app.add_option("--tlskey", flags.key, "Key of the client (default ~/.docker/key.pem)");
  for (const char* name : {"--tlscacert", "--tlscert", "--tlskey"}) app.get_option(name)->transform(without_quotes);
}

bool has_remote_flags(const AddressFlags& flags) {
  return flags.tls || flags.tls_verify || !(flags.context + flags.ca + flags.cert + flags.key).empty();
}

void add_dial_command(CLI::App& app, Session& session) {
  CLI::App* command = app.get_subcommand("system")->add_subcommand(
      "dial-stdio", "Connect standard input and output to the daemon, for ssh://");
  command->callback([&session] {
    session.action = [&session] {
      const Result<void> done = dial_stdio(session.host);
      return done ? kDone : session.complain(done.refusal().text);
    };
  });
}

void describe(CLI::App& app, Session& session, AddressFlags& address) {
  app.name("skein");
  set_help_style(app);
  app.require_subcommand(1);
  app.set_version_flag("-v,--version", "skein version " SKEIN_VERSION);
  add_address_flags(app, address);
  app.add_option("--reason", session.reason, "Why, or a ticket: the event log keeps it with the command")
      ->check(check_reason);
  add_system_commands(app, session);
  add_dial_command(app, session);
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
  add_status_command(app, session);
  add_alarm_commands(app, session);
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
  read_flags_as_docker(app);
}

// Inside a rehearsal, whatever was typed or set: the copy alone.
Result<void> check_host(const Terminal& console, const std::string& host) {
  const std::string copy = console.environment(kRehearsalVariable);
  constexpr std::string_view kUnix = "unix://";
  if (copy.empty() || (host.starts_with(kUnix) && identity_of_socket(host.substr(kUnix.size())) == copy)) return {};
  return Refusal{Errc::forbidden, host + " is not part of this rehearsal; end the rehearsal first (exit)"};
}

// These are about this machine, or about no daemon, while Docker's client may be set to a dockerd or another machine.
bool follows_docker(const CLI::App& app) {
  constexpr std::array<std::string_view, 5> kOwn{"completion", "doctor", "help", "machine", "migrate"};
  const CLI::App& command = *app.get_subcommands().front();
  const bool dials = command.get_name() == "system" && command.got_subcommand("dial-stdio");
  return !dials && std::ranges::find(kOwn, command.get_name()) == kOwn.end();
}

// Empty: the command works through a relay.
std::string why_only_local(const CLI::App& app) {
  const CLI::App& command = *app.get_subcommands().front();
  if (command.get_name() == "doctor") return "skein doctor examines the machine on which it runs";
  if (command.get_name() == "console") return "skein console opens a port on the daemon's loopback";
  if (command.get_name() == "rehearse" && command.count("--fail") == 0)
    return "a rehearsal of commands takes the place of the daemon's socket";
  return {};
}

int run_action(CLI::App& app, Session& session, const ArchiveOption& archive, const AddressFlags& flags) {
  if (archive.is_given()) return archive.run(app, session);
  const auto address = choose_daemon(flags, session.console, kDefaultHost, follows_docker(app));
  if (!address) return session.complain(address.refusal().text);
  session.host = address->host;
  if (auto allowed = check_host(session.console, session.host); !allowed)
    return session.complain(allowed.refusal().text);
  std::unique_ptr<DaemonRelay> relay;
  if (needs_relay(*address)) {
    auto opened = DaemonRelay::open(*address);
    if (!opened) return session.fail(opened.refusal());
    if (const std::string why = why_only_local(app); !why.empty())
      return session.complain(why + ": run it on that node, not for " + session.host);
    relay = *std::move(opened);
    session.host = relay->host();
    session.is_remote = true;
  }
  auto client = ControlClient::to(session.host);
  if (!client) return session.fail(client.refusal());
  session.client = std::move(*client);
  if (session.reason.size() > access::kReasonMax)
    session.console.err << printable("WARNING: the log keeps only the first {} bytes of a reason\n",
                                     access::kReasonMax);
  session.client->set_reason(bounded_text(session.reason, access::kReasonMax));
  int code = kFailed;
  try {
    code = session.action();
  } catch (const std::system_error& error) {  // of the standard library: a folder was named as a file, for example
    session.complain("Error: " + std::string{error.what()});
  }
  session.console.out.flush();
  return code;
}

}  // namespace

int run(const std::vector<std::string>& arguments, Terminal& console, ProgramName name) {
  const std::string from_environment = console.environment("SKEIN_HOST");
  Session session{console, from_environment.empty() ? kDefaultHost : from_environment, nullptr, nullptr};
  CLI::App app{"Skein: manage containers, the cluster and its event log"};
  AddressFlags address;
  describe(app, session, address);
  ArchiveOption archive;
  archive.add_to(app);
  if (!arguments.empty() && arguments.front() == kCompleteWord)
    return complete(app, {arguments.begin() + 1, arguments.end()}, console);

  bool needs_docker = false;
  std::string context;  // of Docker's client; it selects another daemon
  const auto try_docker_client = [&] {
    if (name != ProgramName::docker) return;
    if (from_environment.empty() && app.count("--host") == 0) context = docker_context(console);
    const std::string& host = address.host.empty() ? session.host : address.host;
    const bool is_remote = host.starts_with("tcp://") || host.starts_with("ssh://") || has_remote_flags(address);
    needs_docker = !context.empty() || is_remote || needs_docker_client(app);
    if (needs_docker) become_docker_client(arguments, console);
  };
  const auto with_advice = [&](int code) {
    if (needs_docker && code != kDone) console.err << docker_client_advice(arguments);
    return code;
  };
  const Result<std::vector<std::string>> words = words_for_parser(app, arguments);
  if (!words) return session.misuse(words.refusal().text);
  try {
    app.parse(std::vector<std::string>{words->rbegin(), words->rend()});  // CLI11 takes them from the back
  } catch (const CLI::ParseError& error) {
    try_docker_client();
    return with_advice(report(app, error, console));
  }
  try_docker_client();
  if (!context.empty()) return with_advice(session.complain(printable("cannot use the context {}", context)));
  if (const std::string why = needs_docker ? other_meaning(app) : ""; !why.empty())
    return with_advice(session.misuse(why));
  return with_advice(run_action(app, session, archive, address));
}

}  // namespace skein::cli
