// migrate: takes over the objects of a dockerd or a Docker Swarm.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <memory>
#include <ostream>

#include "events/base/nearest_word.h"
#include "events/domain/stored_fields.h"
#include "tools/skein/client/cluster_access.h"
#include "tools/skein/flags/credentials.h"
#include "tools/skein/flags/hidden_line.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/migrate/migration.h"
#include "tools/skein/migrate/migration_plan.h"
#include "tools/skein/migrate/migration_table.h"
#include "tools/skein/migrate/task_files.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

using State = MigrationStep::State;

struct MigrateFlags {
  std::string from, format;
  std::vector<std::string> kinds, secrets, entry_points;
  MigrationChoice choice;
  bool dry_run = false, yes = false, secrets_from_tasks = false, registry_auth = false;
  ListingOptions listing{};  // of `format`
};

bool asks(const Session& session, const MigrateFlags& flags) {
  return session.console.terminal && !flags.yes && !flags.dry_run;
}

Result<void> read_choice(MigrateFlags& flags) {
  auto entries = parse_entry_points(flags.entry_points);
  if (!entries) return entries.refusal();
  flags.choice.traefik_entries = *std::move(entries);
  for (const std::string& typed : flags.secrets) flags.choice.given_secrets.insert(typed.substr(0, typed.find('=')));
  for (const std::string& typed : flags.kinds) {
    const auto kind = parse_kind(typed);
    if (!kind) return kind.refusal();
    flags.choice.kinds.insert(*kind);
  }
  return {};
}

// A path that this user may not examine counts as present.
std::set<std::string> missing_bind_sources(const EngineListing& from) {
  std::set<std::string> missing;
  for (const Json& container : from.containers)
    for (const std::string& path : bind_sources(container))
      if (std::error_code error; !std::filesystem::exists(path, error) && !error) missing.insert(path);
  return missing;
}

Result<std::vector<MigrationStep>> make_plan(Session& session, EngineClient& old_engine, const EngineListing& from,
                                             const MigrateFlags& flags) {
  auto engine = session.engine();
  const auto to = list_engine(engine);
  if (!to) return to.refusal();
  if (!to->id.empty() && to->id == from.id)
    return Refusal{Errc::invalid, flags.from + " is this node itself; --from needs the socket of the old engine"};
  MigrationChoice choice = flags.choice;
  if (!session.is_remote) choice.missing_paths = missing_bind_sources(from);
  for (const Json& service : from.services)
    if (!choice.keeps_traefik && is_traefik(service))
      choice.traefik_files[text_part(part(service, "Spec"), "Name")] = traefik_files_of(
          service, [&](const std::string& path) { return read_task_files(old_engine, from, service, path); });
  if (to->is_manager) {
    const auto answer = all_of(access_of(session), control::CLUSTER);
    if (!answer) return answer.refusal();
    for (const VolumeHome& home : singleton_in<Storage>(answer->cluster()).volumes())
      if (!home.node_id().empty()) choice.homes.emplace(home.volume(), home.service());
  }
  return plan_migration(from, *to, choice);
}

// A warning, because one command line may serve several engines.
void warn_of_unknown_secrets(Session& session, const MigrateFlags& flags, const EngineListing& from) {
  std::vector<std::string> names;
  names.reserve(from.secrets.size());
  for (const Json& secret : from.secrets) names.push_back(text_part(part(secret, "Spec"), "Name"));
  for (const std::string& given : flags.choice.given_secrets)
    if (from.is_manager && std::ranges::find(names, given) == names.end())
      session.console.err << printable("WARNING: --secret {}: the old swarm has no such secret{}\n", given,
                                       did_you_mean(given, names));
}

// Finds out which objects cannot be taken over, before anything is changed.
Result<void> prepare(Session& session, const MigrateFlags& flags, SecretValues& secrets,
                     std::vector<MigrationStep>& steps) {
  if (auto read = secrets.read_files(flags.secrets); !read) return read;
  secrets.read_steps(steps);
  if (flags.secrets_from_tasks) secrets.read_tasks(steps);
  secrets.check(steps, asks(session, flags));
  if (auto tried = try_on_copy(session, secrets, steps); !tried) return tried;
  for (MigrationStep& step : steps) hold_back_if_lacking(step, steps);
  return {};
}

int finish(Session& session, const MigrateFlags& flags, const std::vector<MigrationStep>& steps) {
  if (const int code = session.show(migration_table(steps), flags.listing); code != kDone) return code;
  session.console.err << '\n' << migration_summary(steps) << '\n';
  return count_steps(steps, State::impossible) == 0 ? kDone : kFailed;
}

bool is_agreed(Session& session, const MigrateFlags& flags, const std::vector<MigrationStep>& steps) {
  if (!asks(session, flags)) return true;
  session.show(migration_table(steps), flags.listing);
  session.console.out << '\n' << migration_summary(steps) << '\n';
  const std::string answer = lower(read_line(session.console, "Start the migration? [y/N] "));
  return answer == "y" || answer == "yes";
}

int carry_out(Session& session, EngineClient& old, const MigrateFlags& flags, SecretValues& secrets,
              std::vector<MigrationStep>& steps) {
  if (asks(session, flags)) secrets.ask(session, steps);
  secrets.check(steps, false);
  const auto auth_of = [&](const std::string& image) {
    return flags.registry_auth ? registry_auth_for(session.console, image) : std::string{};
  };
  Migration{session, old, secrets, auth_of}.run(steps);
  const int code = finish(session, flags, steps);
  if (count_steps(steps, State::wanted) == 0) return code;
  session.console.err << "Interrupted. Run the same command again to continue.\n";
  return kFailed;
}

int migrate(Session& session, EngineClient& old, const MigrateFlags& flags) {
  const auto from = list_engine(old);
  if (!from) return session.fail(from.refusal());
  auto steps = make_plan(session, old, *from, flags);
  if (!steps) return session.refuse(steps.refusal());
  if (from->in_swarm && !from->is_manager)
    session.console.err << "The old engine is a worker. To migrate services, networks, configs and secrets, use the "
                           "socket of a manager.\n";
  warn_of_unknown_secrets(session, flags, *from);
  SecretValues secrets{old, *from};
  if (auto ready = prepare(session, flags, secrets, *steps); !ready) return session.refuse(ready.refusal());
  if (flags.dry_run || count_steps(*steps, State::wanted) == 0) return finish(session, flags, *steps);
  return is_agreed(session, flags, *steps) ? carry_out(session, old, flags, secrets, *steps) : kFailed;
}

// A path like "/var/run/docker.sock" is accepted, too.
Result<EngineClient> engine_at(const std::string& typed) {
  const std::string host = (typed.starts_with('/') ? "unix://" : "") + typed;
  if (host.starts_with("unix://")) return EngineClient::to_docker(host);
  return Refusal{Errc::invalid,
                 "--from needs the socket of an engine: unix://PATH. For one on another machine: ssh -nNT -L "
                 "/run/old.sock:/var/run/docker.sock root@HOST & and --from unix:///run/old.sock"};
}

int migrate(Session& session, MigrateFlags flags) {
  if (auto read = read_choice(flags); !read) return session.misuse(read.refusal().text);
  auto listing = parse_listing(flags.format, false);
  if (!listing) return session.misuse(listing.refusal().text);
  flags.listing = *std::move(listing);
  if (!session.console.terminal && !flags.yes && !flags.dry_run)
    return session.misuse("this changes the node: add --yes to confirm, or --dry-run to see the plan");
  auto old = engine_at(flags.from);
  if (!old) return session.refuse(old.refusal());
  return migrate(session, *old, flags);
}

void add_flags(CLI::App& command, MigrateFlags& flags) {
  command.add_option("--from", flags.from, "Socket of the old engine: unix://PATH")->required();
  command
      .add_option("--only", flags.kinds,
                  "Kinds of objects: images, volumes, networks, nodes (their labels), configs, secrets, containers, "
                  "services")
      ->delimiter(',')
      ->allow_extra_args(false);
  command.add_option("--secret", flags.secrets, "Value of a secret: NAME=FILE")->allow_extra_args(false);
  command.add_flag("--secrets-from-tasks", flags.secrets_from_tasks,
                   "Read secrets in tasks that run on the old engine");
  command.add_flag("--start", flags.choice.start, "Start containers that run on the old engine, and run jobs again");
  command.add_flag("--keep-traefik", flags.choice.keeps_traefik,
                   "Take over Traefik and its labels instead of making routes of them");
  command
      .add_option(
          "--traefik-entrypoints", flags.entry_points,
          "Traefik's public entry points without middlewares, if its configuration cannot be read: NAME=80,NAME=443")
      ->delimiter(',')
      ->allow_extra_args(false);
  command.add_flag("--with-registry-auth", flags.registry_auth, "Send registry authentication details to the nodes");
  command.add_flag("--dry-run", flags.dry_run, "Show the plan without changing anything");
  command.add_flag("-y,--yes", flags.yes, "Do not ask for confirmation");
  command.add_option("--format", flags.format, "Format output: table, json or a Go template");
  command.add_option("names", flags.choice.names,
                     "Migrate only these objects and what they depend on; * and ? are wildcards");
}

}  // namespace

void add_migrate_command(CLI::App& app, Session& session) {
  CLI::App* command = app.add_subcommand("migrate", "Migrate from a Docker engine or Docker Swarm");
  const auto flags = std::make_shared<MigrateFlags>();
  add_flags(*command, *flags);
  command->callback([=, &session] { session.action = [=, &session] { return migrate(session, *flags); }; });
}

}  // namespace skein::cli
