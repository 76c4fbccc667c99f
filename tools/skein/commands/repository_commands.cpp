#include "tools/skein/commands/repository_commands.h"

#include <stdlib.h>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <ostream>
#include <system_error>
#include <vector>

#include "events/domain/backup.h"
#include "events/domain/settings.h"
#include "runtime/volumes/backup/cluster_backup.h"
#include "tools/skein/client/interrupt.h"
#include "tools/skein/commands/cluster_state.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kBackupPollPause{250};
constexpr int kPollsWithoutLeader = 240;

std::string backup_time_text(std::int64_t ns) { return ns == 0 ? "never" : rfc3339(WallTime{ns}).substr(0, 19) + "Z"; }

// Repeats `attempt` while the cluster has no leader, for a minute at most.
template <class Attempt>
auto once_there_is_a_leader(Session& session, const Attempt& attempt) {
  auto result = attempt();
  for (int i = 0; i < kPollsWithoutLeader && !result && result.refusal().code == Errc::unavailable; ++i) {
    session.console.pause(kBackupPollPause);
    result = attempt();
  }
  return result;
}

Result<control::Answer> ask_for_backup(Session& session, control::Kind kind) {
  control::Question question;
  question.set_kind(kind);
  return session.ask(question);
}

// A private folder that the daemon can read, too. It is removed with this object.
class FetchedBackupFolder {
 public:
  explicit FetchedBackupFolder(const std::string& data_root) {
    for (const std::string& parent : {data_root, std::string{"/var/tmp"}}) {
      std::string pattern = parent + "/restore-XXXXXX";
      if (path_.empty() && !parent.empty() && ::mkdtemp(pattern.data()) != nullptr) path_ = pattern;
    }
  }
  ~FetchedBackupFolder() {
    std::error_code ignored;
    if (!path_.empty()) std::filesystem::remove_all(path_, ignored);
  }
  FetchedBackupFolder(const FetchedBackupFolder&) = delete;
  FetchedBackupFolder& operator=(const FetchedBackupFolder&) = delete;
  const std::string& path() const { return path_; }  // empty: it could not be created

 private:
  std::string path_;
};

Result<backup::Repository> read_repository_file(const std::string& path) {
  std::ifstream file{path, std::ios::binary};
  std::string text(backup::kRepositoryBytesMax + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file.is_open() || file.bad()) return invalid(path + " does not exist or cannot be read");
  text.resize(static_cast<std::size_t>(file.gcount()));
  auto repository = backup::parse_repository(text);
  if (!repository) return invalid(path + ": " + repository.refusal().text);
  return repository;
}

int restore_manager_from(Session& session, const RepositoryRestore& flags,
                         const std::function<int(const std::string& file)>& restore_file) {
  const auto repository = read_repository_file(flags.repository);
  if (!repository) return session.complain(repository.refusal().text);
  const auto info = session.engine().get("/info");
  if (!info) return session.fail(info.refusal());
  const InterruptNoted interrupt;
  const FetchedBackupFolder folder{info->value("DockerRootDir", std::string{})};
  if (folder.path().empty()) return session.complain("cannot create a folder in the data root or in /var/tmp");
  const Restic restic{repository->environment(repository->password), folder.path(),
                      [&interrupt] { return interrupt.came(); }};
  const std::string file = folder.path() + "/manager";
  const auto fetched = fetch_cluster_backup(restic, flags.backup, file);
  if (!fetched) return session.complain(fetched.refusal().text);
  session.console.out << printable("Backup {} is from {}.\n", fetched->id.substr(0, 8),
                                   backup_time_text(fetched->at.ns));
  return restore_file(file);
}

int restore_all_volumes(Session& session) {
  const auto info = session.engine().get("/info");
  if (!info) return session.fail(info.refusal());
  if (info->at("Swarm").value("LocalNodeState", std::string{}) == "locked")
    return session.complain("No volume is restored yet. After unlocking, type `skein volume restore` for each.");
  const auto answer = once_there_is_a_leader(session, [&] { return ask_for_backup(session, control::VOLUMES); });
  if (!answer) return session.fail(answer.refusal());
  int code = kDone;
  for (const ClusterVolume& each : answer->volumes()) {
    const std::string& name = each.spec().name();
    const bool awaits_backup = each.owner().empty() && !each.opening().source().backup().empty();
    if (each.removing() || each.epoch() == 0 || awaits_backup) continue;
    if (each.backup().id().empty()) {
      code = session.complain(printable("Volume {} has no backup, and is not restored.", name));
      continue;
    }
    Command command;
    command.mutable_restore_volume()->set_volume_id(each.id());
    command.mutable_restore_volume()->set_owner_is_lost(true);
    if (const auto done = once_there_is_a_leader(session, [&] { return session.client->submit(command); }); !done) {
      code = session.complain(printable("Volume {} is not restored: {}", name, done.refusal().text));
    } else {
      session.console.out << printable("Volume {} is being restored to {}.\n", name,
                                       backup_time_text(each.backup().data_at_ns()));
    }
  }
  if (!answer->volumes().empty())
    session.console.out << "A volume is fetched when a task needs it; `skein volume ls` shows what is missing.\n";
  return code;
}

}  // namespace

int back_up_now(Session& session) {
  Command command;
  command.mutable_begin_backup();
  auto begun = submit_to_newer_leader(session, command);
  if (!begun && begun.refusal().code == Errc::conflict)
    session.console.err << "Waiting for the end of the backup that is under way.\n";
  while (!begun && begun.refusal().code == Errc::conflict) {
    session.console.pause(4 * kBackupPollPause);
    begun = submit_to_newer_leader(session, command);
  }
  if (!begun) return session.fail(begun.refusal());
  for (;; session.console.pause(kBackupPollPause)) {
    const auto answer = once_there_is_a_leader(session, [&] { return ask_for_backup(session, control::CLUSTER); });
    if (!answer) return session.fail(answer.refusal());
    const BackupState& runs = answer->cluster().backup();
    if (runs.run() < begun->index() || (runs.run() == begun->index() && runs.ended_at_ns() == 0)) continue;
    if (!runs.failure().empty()) return session.complain(printable("The backup failed: {}", runs.failure()));
    session.console.out << "The cluster and its volumes of the driver skein are backed up.\n";
    return kDone;
  }
}

int show_backup_status(Session& session) {
  const auto state = ask_for_backup(session, control::CLUSTER);
  if (!state) return session.fail(state.refusal());
  const Cluster& cluster = state->cluster();
  if (!settings::is_on(cluster.spec(), settings::kBackupSecret))
    return session.complain("There is no repository for backups: the setting backup.secret is off.");
  const auto volumes = ask_for_backup(session, control::VOLUMES);
  if (!volumes) return session.fail(volumes.refusal());
  Output& out = session.console.out;
  const WallTime now = session.console.now();
  out << printable("Last success: {}\n", backup_time_text(cluster.backup().succeeded_at_ns()));
  if (backup::is_running(cluster))
    out << printable("Under way since: {}\n", backup_time_text(cluster.backup().begun_at_ns()));
  const std::vector<std::string> problems = backup::problems(cluster, now);
  for (const std::string& problem : problems) out << printable("Problem: {}\n", problem);
  Listing rows{{{"VOLUME", "Name"}, {"BACKUP", "ID"}, {"DATA OF", "DataAt"}, {"PROBLEM", "Problem"}}};
  for (const ClusterVolume& each : volumes->volumes())
    rows.add({each.spec().name(), each.backup().id().substr(0, 8), backup_time_text(each.backup().data_at_ns()),
              backup::problem(cluster, each, now)});
  const int shown = volumes->volumes().empty() ? kDone : session.show(rows, ListingOptions{});
  return problems.empty() ? shown : kFailed;
}

int restore_from_repository(Session& session, const RepositoryRestore& flags,
                            const std::function<int(const std::string& file)>& restore_file) {
  const int code = restore_manager_from(session, flags, restore_file);
  return code == kDone && flags.with_data ? restore_all_volumes(session) : code;
}

}  // namespace skein::cli
