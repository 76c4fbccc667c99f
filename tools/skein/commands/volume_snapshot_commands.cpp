// volume snapshot: create, ls, rm; volume restore.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "events/domain/volume.h"
#include "runtime/query/state_names.h"
#include "tools/skein/commands/volume_requests.h"
#include "tools/skein/flags/typed_words.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

struct VolumeSnapshotFlags {
  std::string name, backup_id, service;
  std::vector<std::string> names;
  ReadFlags read;
  bool from_backup = false, owner_is_lost = false, yes = false, detach = false;
};

int create_volume_snapshot(Session& session, const VolumeSnapshotFlags& flags) {
  const Result<ClusterVolume> state = ask_cluster_volume(session, flags.name);
  if (!state) return session.fail(state.refusal());
  Command command;
  command.mutable_snapshot_volume()->set_volume_id(state->id());
  const auto outcome = session.client->submit(std::move(command));
  if (!outcome) return session.fail(outcome.refusal());
  const std::string& name = state->spec().name();
  std::uint64_t number = 0;  // of the first request, which is in the record of the outcome
  const auto verdict = [&](const Event& event) -> std::optional<Result<std::string>> {
    const auto failed = [](std::string why) { return Result<std::string>{Refusal{Errc::fault, std::move(why)}}; };
    if (event.id() != state->id()) return std::nullopt;
    if (event.has_volume_removal_begun() || event.has_volume_removed()) return failed("the volume was removed");
    if (number == 0) number = event.volume_snapshot_requested().snapshot().number();
    if (event.has_volume_snapshot_taken() && event.volume_snapshot_taken().number() == number)
      return Result<std::string>{fmt::format("{}@{}", name, number)};
    const VolumeSnapshotsDropped& dropped = event.volume_snapshots_dropped();
    if (std::find(dropped.numbers().begin(), dropped.numbers().end(), number) == dropped.numbers().end())
      return std::nullopt;
    return failed(dropped.failure().empty() ? "the snapshot was removed before it was taken" : dropped.failure());
  };
  return await_volume(session, name, outcome->index(), verdict);
}

int list_volume_snapshots(Session& session, const VolumeSnapshotFlags& flags) {
  const auto options = flags.read.listing();
  if (!options) return session.complain(options.refusal().text);
  control::Question question;
  question.set_kind(control::VOLUMES);
  if (auto moment = flags.read.put_moment(question, session); !moment) return session.misuse(moment.refusal().text);
  const auto answer = session.ask(question);
  if (!answer) return session.fail(answer.refusal());
  std::vector<const ClusterVolume*> chosen;
  for (const ClusterVolume& state : answer->volumes())
    if (flags.name.empty() || flags.name == state.spec().name() || flags.name == state.id()) chosen.push_back(&state);
  if (chosen.empty() && !flags.name.empty())
    return session.fail({Errc::not_found, "the cluster has no volume " + flags.name + " of the driver skein"});
  std::ranges::sort(chosen, [](const ClusterVolume* a, const ClusterVolume* b) {
    return natural_less(a->spec().name(), b->spec().name());
  });
  Listing out{{{"SNAPSHOT", "Name"}, {"KIND", "Kind"}, {"DATA OF", "DataAt"}, {"NODE", "Node"}, {"INDEX", "Index"}}};
  for (const ClusterVolume* state : chosen)
    for (const VolumeSnapshot& snapshot : state->snapshots()) {
      const std::string at =
          snapshot.at_ns() == 0 ? "not yet taken" : rfc3339(WallTime{snapshot.at_ns()}).substr(0, 19) + "Z";
      out.add({fmt::format("{}@{}", state->spec().name(), snapshot.number()), snapshot_kind_name(snapshot.kind()), at,
               snapshot.hostname(), std::to_string(snapshot.index())});
    }
  return session.show(out, *options);
}

Result<Outcome> remove_volume_snapshot(Session& session, const std::string& typed) {
  const Result<SnapshotName> snapshot = parse_snapshot_name(typed);
  if (!snapshot) return snapshot.refusal();
  const Result<ClusterVolume> state = ask_cluster_volume(session, snapshot->volume);
  if (!state) return state.refusal();
  Command command;
  command.mutable_remove_volume_snapshot()->set_volume_id(state->id());
  command.mutable_remove_volume_snapshot()->set_number(snapshot->number);
  return session.client->submit(std::move(command));
}

int remove_volume_snapshots(Session& session, const VolumeSnapshotFlags& flags) {
  for (const std::string& typed : flags.names)
    if (const auto valid = parse_snapshot_name(typed); !valid) return session.misuse(valid.refusal().text);
  int code = kDone;
  for (const std::string& typed : flags.names) {
    if (const auto done = remove_volume_snapshot(session, typed); !done)
      code = session.fail(done.refusal());
    else
      session.console.out << typed << '\n';
  }
  return code;
}

Result<std::string> restore_consequence(const ClusterVolume& state, const RestoreVolume& body) {
  const std::string& name = state.spec().name();
  std::string content = "backup " + body.backup();
  if (body.number() != 0) {
    const VolumeSnapshot* snapshot = volume::find_snapshot(state, body.number());
    if (snapshot == nullptr)
      return Refusal{Errc::not_found, fmt::format("no such snapshot: {}@{}", name, body.number())};
    if (snapshot->at_ns() == 0) return invalid(fmt::format("snapshot {}@{} is not yet taken", name, body.number()));
    content = "its data of " + rfc3339(WallTime{snapshot->at_ns()});
  } else if (body.backup().empty()) {
    content = "its last backup";
    if (!state.backup().id().empty()) content += ", with the data of " + rfc3339(WallTime{state.backup().data_at_ns()});
  }
  return fmt::format(
      "The tasks that use {} and all others of their stack stop, and it returns to {}. {}", name, content,
      body.owner_is_lost() ? "What was written later will be missing." : "The present data is kept as a snapshot.");
}

int restore_plain_volume(Session& session, const VolumeSnapshotFlags& flags) {
  const std::string& name = flags.name;
  const std::string consequence = fmt::format(
      "The tasks that use {0} stop, and it returns to {1}. If its node has the present data, that is kept as the "
      "volume {0}.before-restore.",
      name, flags.backup_id.empty() ? "its last backup" : "backup " + flags.backup_id);
  if (const auto status = confirm_volume_change(session, consequence, flags.yes)) return *status;
  Command command;
  RestorePlainVolume& body = *command.mutable_restore_plain_volume();
  body.set_volume(name);
  body.set_service(flags.service);
  body.set_backup(flags.backup_id);
  body.set_owner_is_lost(flags.owner_is_lost);
  const auto outcome = session.client->submit(std::move(command));
  if (!outcome) return session.fail(outcome.refusal());
  bool is_only_copy = false;
  const auto verdict = [&](const Event& event) -> std::optional<Result<std::string>> {
    if (const PlainRestoreBegun& begun = event.plain_restore_begun(); begun.volume() == name) {
      is_only_copy = begun.restore().is_only_copy();
      if (flags.detach) return Result<std::string>{name};
      if (begun.restore().node_id().empty())
        return Result<std::string>{name + " is fetched when a service mounts it, and a node suits that service"};
    }
    if (event.volume_left_behind().volume() == name) return Result<std::string>{invalid("it was released")};
    const PlainRestoreEnded& ended = event.plain_restore_ended();
    if (ended.volume() != name || ended.index() != outcome->index()) return std::nullopt;
    if (ended.failure().empty()) return Result<std::string>{name};
    return Result<std::string>{
        invalid((is_only_copy ? "it will be tried again: " : "it keeps its data: ") + ended.failure())};
  };
  return await_volume(session, name, outcome->index(), verdict);
}

int restore_volume_data(Session& session, const VolumeSnapshotFlags& flags) {
  if (!flags.from_backup && (!flags.backup_id.empty() || flags.owner_is_lost))
    return session.misuse("--backup and --owner-is-lost need --from-backup");
  if (flags.from_backup && flags.name.find('@') != std::string::npos)
    return session.misuse("--from-backup needs the name of a volume, not of a snapshot");
  const Result<SnapshotName> named =
      flags.from_backup ? Result<SnapshotName>{SnapshotName{flags.name, 0}} : parse_snapshot_name(flags.name);
  if (!named) return session.misuse(named.refusal().text + ", or add --from-backup");
  const Result<ClusterVolume> state = ask_cluster_volume(session, named->volume);
  if (!state && flags.from_backup && state.refusal().code == Errc::not_found)
    return restore_plain_volume(session, flags);
  if (!state) return session.fail(state.refusal());
  Command command;
  RestoreVolume& body = *command.mutable_restore_volume();
  body.set_volume_id(state->id());
  body.set_number(named->number);
  body.set_backup(flags.backup_id);
  body.set_owner_is_lost(flags.owner_is_lost);
  const Result<std::string> consequence = restore_consequence(*state, body);
  if (!consequence) return session.fail(consequence.refusal());
  if (const auto status = confirm_volume_change(session, *consequence, flags.yes)) return *status;
  const auto outcome = session.client->submit(std::move(command));
  if (!outcome) return session.fail(outcome.refusal());
  if (!flags.detach && outcome->index() != 0)
    return await_opening(session, *state, outcome->index(), VolumeOpening::RESTORED, {});
  session.console.out << named->volume << '\n';
  return kDone;
}

}  // namespace

void add_volume_snapshot_commands(CLI::App& parent, Session& session) {
  const auto flags = std::make_shared<VolumeSnapshotFlags>();
  const auto add = [&](CLI::App& group, const char* name, const char* help,
                       int (*handler)(Session&, const VolumeSnapshotFlags&)) {
    CLI::App* command = group.add_subcommand(name, help);
    command->callback([flags, handler, &session] {
      session.action = [flags, handler, &session] { return handler(session, *flags); };
    });
    return command;
  };
  CLI::App& snapshot = *parent.add_subcommand("snapshot", "Manage snapshots of volumes")->require_subcommand(1);
  add(snapshot, "create", "Take a snapshot", create_volume_snapshot)->add_option("volume", flags->name)->required();
  CLI::App* list = add(snapshot, "ls", "List snapshots", list_volume_snapshots);
  list->add_option("volume", flags->name);
  list->add_option("--format", flags->read.format, "Format output: table, json or a Go template");
  list->add_flag("-q,--quiet", flags->read.quiet, "Only display names");
  flags->read.add_at(*list);
  CLI::App* remove = add(snapshot, "rm", "Remove snapshots: VOLUME@NUMBER", remove_volume_snapshots);
  remove->alias("remove")->add_option("snapshots", flags->names)->required();
  CLI::App* restore =
      add(parent, "restore", "Return a volume to a snapshot (VOLUME@NUMBER) or a backup", restore_volume_data);
  restore->add_option("volume", flags->name)->required();
  restore->add_flag("--from-backup", flags->from_backup, "Take the data from the repository");
  restore->add_option("--backup", flags->backup_id, "ID of restic's snapshot (default: the volume's last backup)")
      ->check(check_not_empty);
  restore->add_option("--service", flags->service, "Whose plain volume, if several services have one of this name");
  restore->add_flag("--owner-is-lost", flags->owner_is_lost, "Do not wait for the owner, and choose another node");
  restore->add_flag("-y,--yes", flags->yes, "Do not ask for confirmation");
  restore->add_flag("-d,--detach", flags->detach, "Do not wait for the end");
}

}  // namespace skein::cli
