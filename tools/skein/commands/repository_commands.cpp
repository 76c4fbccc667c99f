#include "tools/skein/commands/repository_commands.h"

#include <fmt/format.h>

#include <chrono>
#include <ostream>
#include <set>
#include <vector>

#include "events/domain/backup.h"
#include "events/domain/backup_scope.h"
#include "events/domain/image_pins.h"
#include "events/domain/settings.h"
#include "events/domain/stored_fields.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kBackupPollPause{250};
constexpr int kPollsWithoutLeader = 240;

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

Result<control::Answer> ask_at_once(Session& session, control::Kind kind) {
  control::Question question;
  question.set_kind(kind);
  return session.ask(question);
}

}  // namespace

std::string backup_time_text(std::int64_t ns) { return ns == 0 ? "never" : rfc3339(WallTime{ns}).substr(0, 19) + "Z"; }

Result<control::Answer> ask_for_backup(Session& session, control::Kind kind) {
  return once_there_is_a_leader(session, [&] { return ask_at_once(session, kind); });
}

Result<control::Answer> ask_for_all_data(Session& session) {
  Result<control::Answer> all = ask_for_backup(session, control::CLUSTER);
  for (const control::Kind kind : {control::VOLUMES, control::SERVICES}) {
    Result<control::Answer> part = all ? ask_for_backup(session, kind) : all.refusal();
    if (!part) return part;
    part->clear_cluster();
    all->MergeFrom(*part);
  }
  return all;
}

Result<Outcome> submit_for_backup(Session& session, const Command& command) {
  return once_there_is_a_leader(session, [&] { return session.client->submit(command); });
}

int back_up_now(Session& session) {
  Command command;
  command.mutable_begin_backup();
  auto begun = session.client->submit(command);
  if (!begun && begun.refusal().code == Errc::conflict)
    session.console.err << "Waiting for the end of the backup that is under way.\n";
  while (!begun && begun.refusal().code == Errc::conflict) {
    session.console.pause(4 * kBackupPollPause);
    begun = session.client->submit(command);
  }
  if (!begun) return session.fail(begun.refusal());
  for (;; session.console.pause(kBackupPollPause)) {
    const auto answer = ask_for_backup(session, control::CLUSTER);
    if (!answer) return session.fail(answer.refusal());
    const BackupState runs = singleton_in<Storage>(answer->cluster()).backup();
    if (runs.run() < begun->index() || (runs.run() == begun->index() && runs.ended_at_ns() == 0)) continue;
    if (!runs.failure().empty()) return session.complain(printable("The backup failed: {}", runs.failure()));
    session.console.out << "The cluster, its volumes and its own images are backed up.\n";
    return kDone;
  }
}

int show_backup_status(Session& session) {
  const auto state = ask_at_once(session, control::CLUSTER);
  if (!state) return session.fail(state.refusal());
  const Cluster& cluster = state->cluster();
  const auto storage = singleton_in<Storage>(cluster);
  if (!settings::is_on(cluster.spec(), settings::kBackupSecret))
    return session.complain("There is no repository for backups: the setting backup.secret is off.");
  const auto volumes = ask_at_once(session, control::VOLUMES);
  if (!volumes) return session.fail(volumes.refusal());
  Output& out = session.console.out;
  const WallTime now = session.console.now();
  out << printable("Last success: {}\n", backup_time_text(storage.backup().succeeded_at_ns()));
  if (backup::is_running(storage.backup()))
    out << printable("Under way since: {}\n", backup_time_text(storage.backup().begun_at_ns()));
  const std::vector<std::string> problems = backup::problems(cluster, storage.backup(), now);
  for (const std::string& problem : problems) out << printable("Problem: {}\n", problem);
  Listing rows{{{"VOLUME", "Name"}, {"BACKUP", "ID"}, {"DATA OF", "DataAt"}, {"PROBLEM", "Problem"}}};
  for (const ClusterVolume& each : volumes->volumes())
    rows.add({each.spec().name(), each.backup().id().substr(0, 8), backup_time_text(each.backup().data_at_ns()),
              backup::problem(cluster, storage.backup(), each, now)});
  std::set<std::pair<std::string, std::string>> plain;  // volume and node
  for (const VolumeHome& home : storage.volumes())
    if (!home.node_id().empty() && plain.emplace(home.volume(), home.node_id()).second)
      rows.add({home.volume(), home.backup().id().substr(0, 8), backup_time_text(home.backup().data_at_ns()),
                home.backup().failure()});
  const int shown = volumes->volumes().empty() && plain.empty() ? kDone : session.show(rows, ListingOptions{});
  return problems.empty() ? shown : kFailed;
}

void name_what_a_file_lacks(Session& session) {
  const auto state = ask_at_once(session, control::NODES) ? ask_for_all_data(session) : invalid("there is no leader");
  if (!state) return void(session.console.out << "It has no volumes and no images.\n");
  std::set<std::string> parts;
  for (const ClusterVolume& each : state->volumes()) parts.insert("volume " + each.spec().name());
  for (const VolumeHome& home : singleton_in<Storage>(state->cluster()).volumes())
    if (!home.node_id().empty()) parts.insert("volume " + home.volume());
  for (const Service& each : state->services()) {
    const ExactImage* pinned = image_pins::pinned(each.spec().task());
    if (pinned != nullptr && pinned->digest().empty()) parts.insert("image " + each.spec().task().container().image());
    for (const backup::Omission& omitted :
         backup::omissions(each.spec(), [&](const std::string& name) { return parts.contains("volume " + name); }))
      parts.insert(omitted.what);
  }
  if (!parts.empty())
    session.console.out << printable("It lacks {}. `skein backup --now` stores volumes and images in a repository.\n",
                                     fmt::format("{}", fmt::join(parts, ", ")));
}

}  // namespace skein::cli
