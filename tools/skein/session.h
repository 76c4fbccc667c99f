// Session: one run of the CLI: where it talks to, what it prints on, and what the chosen command is to do.
//
// Commands are added to the parser by add_*_commands(); parsing stores the chosen one's action, which runs afterwards
// and gives the exit code: 0 done, 1 refused or failed, 125 flags that make no sense (as docker does).
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "events/proto/control.pb.h"
#include "tools/skein/client/control_client.h"
#include "tools/skein/client/engine_client.h"
#include "tools/skein/format/listing.h"
#include "tools/skein/format/terminal.h"

namespace CLI {
class App;
}  // namespace CLI

namespace skein::cli {

inline constexpr int kDone = 0;
inline constexpr int kFailed = 1;
inline constexpr int kBadUsage = 125;

struct Inspector;

struct Session {
  Terminal& console;
  std::string host;
  std::unique_ptr<ControlClient> client;
  std::function<int()> action;
  std::string reason = {};                                        // --reason
  std::vector<std::shared_ptr<const Inspector>> inspectors = {};  // of all kinds, for the plain `inspect --at`
  bool is_remote = false;  // `host` is a local relay to a daemon that is reached by SSH or TCP

  int fail(const Refusal& refusal);     // "Error response from daemon: ..."
  int complain(const Printable& text);  // our own words, exit 1
  int misuse(const Printable& text);    // exit 125
  int refuse(const Refusal& refusal);   // misuse when what was typed is invalid, else fail
  int show(const Listing& listing, const ListingOptions& options);
  // For what docker's API answers and control.proto has no message for.
  EngineClient engine() const;
  Result<control::Answer> ask(control::Question question) { return client->ask(question); }
};

// An option whose empty value differs from none at all. `into` outlives the parsing.
void add_text_option(CLI::App& command, const char* name, std::optional<std::string>& into, const std::string& help);

// --format and --quiet of a list; --at of everything that reads the cluster.
struct ReadFlags {
  std::string format;
  bool quiet = false;
  std::optional<std::string> at;
  bool no_trunc = false;
  std::vector<std::string> filters;

  void add_at(CLI::App& command);
  void add_output(CLI::App& command);  // --format, --quiet, --filter
  void add_list(CLI::App& command);
  Result<ListingOptions> listing() const;
  Result<void> put_moment(control::Question& question, Session& session) const;  // asks the daemon for a tag
};

// --since and --until, as typed (runtime/event_stream/moment.h).
struct TimeRange {
  std::optional<std::string> since, until;
  void add(CLI::App& command, const char* what);  // "logs"
};

// The moment an answer shows, for ages: now, or the past that was asked for.
WallTime moment_shown(const Session& session, const control::Question& question, const control::Answer& answer);

// Prints those names that gave nothing; true if there were any.
bool report_missing(Session& session, const control::Answer& answer);

void add_system_commands(CLI::App& app, Session& session);
void add_image_commands(CLI::App& app, Session& session);
void add_container_commands(CLI::App& app, Session& session);
void add_run_commands(CLI::App& parent, Session& session);
void add_exec_commands(CLI::App& parent, Session& session);
void add_port_forward_command(CLI::App& parent, Session& session);
void add_copy_command(CLI::App& parent, Session& session);
void add_stats_command(CLI::App& parent, Session& session);
void add_volume_commands(CLI::App& app, Session& session);
void add_stack_commands(CLI::App& app, Session& session);
void add_login_commands(CLI::App& app, Session& session);
void add_swarm_commands(CLI::App& app, Session& session);
void add_node_change_commands(CLI::App& node, Session& session);
void add_node_remove_command(CLI::App& node, Session& session);
void add_node_readmit_command(CLI::App& node, Session& session);
void add_service_change_commands(CLI::App& service, Session& session);
void add_service_log_command(CLI::App& service, Session& session);
void add_network_change_commands(CLI::App& network, Session& session);
void add_log_commands(CLI::App& app, Session& session);
void add_proof_commands(CLI::App& log, Session& session);
void add_backup_commands(CLI::App& app, Session& session);
void add_why_command(CLI::App& app, Session& session);
void add_revert_command(CLI::App& app, Session& session);
void add_rehearse_command(CLI::App& app, Session& session);
void add_migrate_command(CLI::App& app, Session& session);
void add_doctor_command(CLI::App& app, Session& session);
void add_access_commands(CLI::App& app, Session& session);
void add_alarm_commands(CLI::App& app, Session& session);
void add_console_command(CLI::App& app, Session& session);

}  // namespace skein::cli
