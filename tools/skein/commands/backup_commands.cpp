// backup and restore: all that makes this node a manager, in one file of its machine (docs/user/backup-and-upgrade.md).
#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>
#include <ostream>

#include "runtime/volumes/backup/sealed_file.h"
#include "tools/skein/client/backup_key.h"
#include "tools/skein/commands/rebuild.h"
#include "tools/skein/commands/repository_commands.h"
#include "tools/skein/flags/typed_words.h"
#include "tools/skein/format/log_progress.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

// The daemon reads and writes the file, and does not know where this was typed.
std::string whole_path(const std::string& typed) {
  std::error_code ignored;
  return std::filesystem::absolute(typed, ignored).lexically_normal().string();
}

// `typed`: the value of --key-file.
Result<std::string> backup_key_file(const Session& session, const std::string& typed) {
  if (typed.empty()) return default_backup_key_file(session.console);
  return whole_path(typed);
}

int backup(Session& session, const std::string& typed, const std::string& typed_key_file) {
  const std::string file = whole_path(typed);
  const Result<std::string> key_file = backup_key_file(session, typed_key_file);
  if (!key_file) return session.complain(key_file.refusal().text);
  Result<std::string> key = read_backup_key(*key_file);
  if (!key && key.refusal().code == Errc::not_found) {
    key = create_backup_key(*key_file);
    if (key)
      session.console.err << printable(
          "Created the key {}. Copy it now to a safe place outside this machine, apart from the backups.\n", *key_file);
  }
  if (!key) return session.complain(key.refusal().text);
  control::RecoverRequest request;
  request.set_file(file);
  request.set_key(*key);
  if (const auto done = session.client->recover(request); !done) return session.fail(done.refusal());
  session.console.out << printable(
      "{} contains this swarm's log, keys and secrets. It is sealed, and cannot be restored without the key {}.\n",
      file, *key_file);
  name_what_a_file_lacks(session);
  return kDone;
}

int unseal_backup(Session& session, const std::string& file, const std::string& tar,
                  const std::string& typed_key_file) {
  const Result<std::string> key_file = backup_key_file(session, typed_key_file);
  const Result<std::string> key = key_file ? read_backup_key(*key_file) : key_file;
  if (!key) return session.complain("the key of the backup is needed: " + key.refusal().text);
  const Result<void> done = unseal_file(file, tar, *key, [] { return false; });
  return done ? kDone : session.complain("cannot unseal " + file + ": " + done.refusal().text);
}

struct RestoreFlags {
  std::string file, address, key_file;
  bool drill = false, replace = false;
  RepositoryRestore from;
};

void explain_restore(Output& out, const control::RecoverReply& outcome, bool keeps_nodes) {
  if (!outcome.working_managers().empty())
    out << printable("The swarm of this backup still works: its manager at {} has a majority.\n",
                     outcome.working_managers(0));
  if (outcome.step() == control::RecoverRequest::DRILL) {
    out << "This is a drill: its tasks reach nothing outside it, and no cron job runs. End it with `docker swarm leave "
           "--force`.\n";
    return;
  }
  if (outcome.step() == control::RecoverRequest::REPLACE)
    out << "It replaces the swarm of this backup"
        << (keeps_nodes ? ": the other managers become its workers if they come back.\n"
                        : ". Join other nodes to it.\n")
        << "If the machine that made the backup comes back, run `docker swarm leave --force` there.\n";
  else
    out << "No working manager of this backup was found, but nothing is replaced: if they work again, this node\n"
           "becomes a drill. If they are lost, confirm that with `docker swarm init --force-new-cluster`.\n";
  if (keeps_nodes)
    out << "Join or promote other managers. If the address has changed, run `skein swarm reconnect ADDRESS` on "
           "workers.\n";
}

// `is_open` is set if the node is restored, and not locked.
int restore(Session& session, const RestoreFlags& flags, bool& is_open) {
  const Result<std::string> key_file = backup_key_file(session, flags.key_file);
  const Result<std::string> key = key_file ? read_backup_key(*key_file) : key_file;
  if (!key && !flags.key_file.empty()) return session.complain(key.refusal().text);  // else the file may need none
  using Request = control::RecoverRequest;
  Request request;
  request.set_step(flags.drill ? Request::DRILL : flags.replace ? Request::REPLACE : Request::RESTORE);
  request.set_file(whole_path(flags.file));
  request.set_address(flags.address);
  if (key) request.set_key(*key);
  const auto outcome = session.client->recover(request);
  if (!outcome) return session.fail(outcome.refusal());
  const auto state = session.client->node_state();
  if (!state) return session.fail(state.refusal());
  is_open = state->swarm() != "locked";
  if (is_open)
    session.console.out << "This node is restored and is the only manager.\n";
  else
    session.console.out << "This node is restored and locked. Unlock it with `skein swarm unlock`.\n";
  explain_restore(session.console.out, *outcome, !flags.from.with_data || flags.from.keep_nodes);
  return kDone;
}

// A damaged secret does not prevent a restore, because the backup may be the only one.
int check_restored_log(Session& session) {
  control::VerifyRequest request;
  request.set_deep(true);
  const auto report = with_log_progress(
      session.console, [&](const auto& progress) { return session.client->verify(request, progress); });
  if (report) return kDone;
  if (report.refusal().code == Errc::fault)
    return session.complain("Error: the node is restored, but the backup is damaged; prefer another one: " +
                            report.refusal().text);
  session.console.err << printable("WARNING: the backup was not checked; type `skein log verify --deep`: {}\n",
                                   report.refusal().text);
  return kDone;
}

struct BackupFlags {
  std::string file, key_file, unseal_to;
  bool now = false, status = false;
};

int run_backup_command(Session& session, const BackupFlags& flags) {
  if (flags.now) return back_up_now(session);
  if (flags.status) return show_backup_status(session);
  if (flags.file.empty()) return session.misuse("a file is required, or --now or --status");
  if (!flags.unseal_to.empty()) return unseal_backup(session, flags.file, flags.unseal_to, flags.key_file);
  return backup(session, flags.file, flags.key_file);
}

int run_restore_command(Session& session, RestoreFlags flags) {
  if (flags.file.empty() && flags.from.repository.empty()) return session.misuse("a file is required, or --repository");
  // An unconfirmed restore would replace the data of workers that may return to their real cluster.
  if (flags.from.with_data && !flags.drill && !flags.replace)
    return session.misuse("--with-data replaces the data of all volumes, so it needs --replace, or --drill to try it");
  bool is_open = false;
  const auto restore_file = [&](const std::string& file) {
    flags.file = file;
    return restore(session, flags, is_open);
  };
  const int code =
      flags.file.empty() ? restore_from_repository(session, flags.from, restore_file) : restore_file(flags.file);
  const int checked = is_open ? check_restored_log(session) : kDone;
  return code != kDone ? code : checked;
}

}  // namespace

void add_backup_commands(CLI::App& app, Session& session) {
  const auto asked = std::make_shared<BackupFlags>();
  CLI::App* out =
      app.add_subcommand("backup", "Write the log, keys and identity of this manager to a new, sealed file");
  CLI::Option* file = out->add_option("file", asked->file);
  CLI::Option* now =
      out->add_flag("--now", asked->now, "Back up the cluster and its volumes to the repository instead");
  now->excludes(file);
  out->add_flag("--status", asked->status, "Show the last backups to the repository")->excludes(file)->excludes(now);
  out->add_option("--key-file", asked->key_file,
                  "Key that seals the file; made if missing (default: ~/.config/skein/backup.key)")
      ->needs(file)
      ->check(check_not_empty);
  out->add_option("--unseal-to", asked->unseal_to, "Write the existing file's content to this unencrypted tar instead")
      ->needs(file)
      ->check(check_not_empty);
  out->callback([=, &session] { session.action = [=, &session] { return run_backup_command(session, *asked); }; });
  CLI::App* in = app.add_subcommand("restore", "Restore this node as a manager from a backup");
  const auto flags = std::make_shared<RestoreFlags>();
  in->add_option("--advertise-addr", flags->address, "Address of this machine, if it has changed since the backup");
  CLI::Option* drill = in->add_flag("--drill", flags->drill, "Only try the backup; its tasks reach nothing outside");
  in->add_flag("--replace", flags->replace, "The swarm of the backup is lost; managers that come back become workers")
      ->excludes(drill);
  CLI::Option* repository =
      in->add_option("--repository", flags->from.repository, "Restore from the repository that this file describes");
  in->add_option("--backup", flags->from.backup, "ID of the cluster's backup in the repository (default: the newest)")
      ->needs(repository)
      ->check(check_not_empty);
  CLI::Option* data =
      in->add_flag("--with-data", flags->from.with_data, "Also restore the volumes, and remove the other nodes")
          ->needs(repository);
  in->add_flag("--keep-nodes", flags->from.keep_nodes, "With --with-data: other nodes of the backup will come back")
      ->needs(data)
      ->excludes(drill);
  in->add_option("--key-file", flags->key_file, "Key that has sealed the file (default: ~/.config/skein/backup.key)")
      ->excludes(repository)
      ->check(check_not_empty);
  in->add_option("file", flags->file)->excludes(repository);
  in->callback([=, &session] { session.action = [=, &session] { return run_restore_command(session, *flags); }; });
}

}  // namespace skein::cli
