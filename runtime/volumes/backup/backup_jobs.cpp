#include "runtime/volumes/backup/backup_jobs.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <set>
#include <system_error>

#include "events/base/ascii.h"
#include "events/base/files.h"
#include "events/base/text.h"
#include "events/domain/backup.h"
#include "runtime/input/json_text.h"
#include "runtime/volumes/backup/backup_relay.h"
#include "runtime/volumes/backup/cluster_backup.h"
#include "runtime/volumes/backup/outdated_backups.h"
#include "runtime/volumes/backup/restic.h"
#include "runtime/volumes/backup/volume_archive.h"

namespace skein {
namespace {

constexpr const char* kNodeKeyUser = "skein-nodes";
constexpr const char* kClusterScratch = "/cluster";
constexpr std::size_t kForgottenAtOnce = 1000;  // ids in one command line
constexpr std::size_t kNeededIdDigits = 12;     // all tags are one argument, of at most 128 KiB

// Workers of release 0.3 had a key of their own. What fails here is tried again by the next run.
void remove_keys_of_nodes(const Restic& restic) {
  const Result<std::string> listed = restic.call({.words = {"key", "list", "--json"}});
  for (const nlohmann::json& key : json_or_null(listed ? *listed : "")) {
    const std::string id = restic_text_field(key, "id");
    if (restic_text_field(key, "userName") == kNodeKeyUser &&
        restic_text_field(key, "hostName") == restic.variable(backup::kHostVariable) && backup::is_snapshot_id(id))
      static_cast<void>(restic.call({.words = {"key", "remove", id}}));
  }
}

Result<std::string> begin_backup_run(const Restic& restic, const BackupOrder& order) {
  const std::string host = restic.variable(backup::kHostVariable);
  auto done = restic.call({.words = {"unlock"}});
  const bool is_missing = !done && done.refusal().code == Errc::not_found;
  if (is_missing && order.has_existed())
    return Refusal{Errc::not_found,
                   "the repository of the earlier backups is missing. If it is a folder, mount it on all managers; to "
                   "begin a new one there, type `restic init`: " +
                       done.refusal().text};
  if (is_missing) done = restic.call({.words = {"init"}});
  if (!done) return done;
  remove_keys_of_nodes(restic);
  const auto newest = restic.snapshots({"--host", host, "--tag", "volume", "--latest", "1"});
  if (!newest) return newest.refusal();
  return join_text(*newest, " ", [](const ResticSnapshot& each) { return each.id.substr(0, 8); });
}

// restic reads a file again unless it has the path that it had in the previous snapshot. So the path is a link.
Result<std::string> back_up_volume_snapshot(const Restic& restic, const BackupOrder& order,
                                            const BackupContext& context) {
  if (order.volume_id().empty() || !std::ranges::all_of(order.volume_id(), is_alphanumeric))
    return invalid("the order names no volume");
  if (auto answers = restic.call({.words = {"unlock"}}); !answers) return answers;
  const std::string link = context.scratch + "/" + order.volume_id();
  std::error_code error;
  std::filesystem::remove(link, error);
  std::filesystem::create_directory_symlink(context.snapshot, link, error);
  if (error) return Refusal{Errc::fault, "cannot create " + link + ": " + error.message()};
  auto id = restic.store(link, {"_data"}, tags_of_volume(order), {order.at_ns()});
  std::filesystem::remove(link, error);
  return id;
}

// The images come second, so that those of the services in the manager's backup are among them or are newer.
Result<std::string> store_manager_backup(const Restic& restic, const BackupOrder& order, const BackupContext& context,
                                         const std::string& folder, std::string& missing_images) {
  std::vector<std::string> files{std::string{kClusterBackupFile}};
  if (auto written = write_sealed(restic, folder + "/" + files.front(), context.write_manager_backup); !written)
    return written.refusal();
  const Result<StoredImages> stored =
      context.images.list ? store_images(restic, order, context.images, folder) : StoredImages{};
  if (!stored) return stored.refusal();
  missing_images = stored->failure;
  std::set<std::string> needed{order.needed().begin(), order.needed().end()};
  for (const BackupImage& image : stored->images) needed.insert(image.snapshot);
  std::string tags{kClusterBackupTag};
  for (const std::string& id : needed) tags.append(",").append(kNeedsTagPrefix).append(id, 0, kNeededIdDigits);
  if (!stored->images.empty()) {
    tags.append(",").append(kWithImagesTag);
    files.emplace_back(kImageListFile);
  }
  return restic.store(folder, files, tags, {order.at_ns()});
}

// They may be of another cluster, or in a repository that was used before this one.
Result<void> check_needed_backups(const Restic& restic, const BackupOrder& order) {
  if (order.needed().empty()) return {};
  const auto all = restic.snapshots({});
  if (!all) return all.refusal();
  for (const std::string& id : order.needed())
    if (std::ranges::none_of(*all, [&id](const ResticSnapshot& each) { return each.id.starts_with(id); }))
      return Refusal{Errc::not_found, "the data of a restored volume is only in backup " + id.substr(0, 8) +
                                          ", which this repository lacks; `skein volume ls` names the volume"};
  return {};
}

// The time to keep counts back from the snapshot `newest`.
Result<void> forget_outdated(const Restic& restic, const std::string& newest, const BackupOrder& order) {
  const auto all = restic.snapshots({"--host", restic.variable(backup::kHostVariable)});
  if (!all) return all.refusal();
  const auto last = std::ranges::find(*all, newest, &ResticSnapshot::id);
  if (last == all->end()) return Refusal{Errc::fault, "restic does not list its snapshot " + newest};
  std::vector<std::string> ids = outdated_backups(*all, kept_since(*all, last->at, order.keep_ns()));
  while (!ids.empty()) {
    ResticCall forget{.words = {"forget"}, .is_long = true};
    for (; !ids.empty() && forget.words.size() <= kForgottenAtOnce; ids.pop_back()) forget.words.push_back(ids.back());
    if (ids.empty()) forget.words.emplace_back("--prune");
    if (const auto done = restic.call(forget); !done) return done.refusal();
  }
  return {};
}

Result<std::string> back_up_cluster_and_forget(const Restic& restic, const BackupOrder& order,
                                               const BackupContext& context) {
  if (auto answers = restic.call({.words = {"unlock"}}); !answers) return answers;
  const std::string folder = context.scratch + kClusterScratch;
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  std::filesystem::create_directory(folder, error);
  if (error) return Refusal{Errc::fault, "cannot create " + folder + ": " + error.message()};
  std::string missing_images;
  auto id = store_manager_backup(restic, order, context, folder, missing_images);
  std::filesystem::remove_all(folder, error);
  if (!id) return id;
  if (const Result<void> complete = check_needed_backups(restic, order); !complete)
    return Refusal{Errc::fault, "it is stored, but may be incomplete: " + complete.refusal().text};
  if (const auto forgotten = order.keep_ns() > 0 ? forget_outdated(restic, *id, order) : Result<void>{}; !forgotten)
    return Refusal{Errc::fault, "it is stored, but older backups cannot be removed: " + forgotten.refusal().text};
  return missing_images.empty() ? id : Refusal{Errc::not_found, missing_images, Detail::images_missing};
}

// From restic 0.15 on.
bool keeps_holes(const Restic& restic) {
  const Result<std::string> help = restic.call({.words = {"restore", "--help"}});
  return help && help->contains("--sparse");
}

}  // namespace

Restic restic_of(const BackupOrder& order, const BackupContext& context, const Gate& gate) {
  return {
      {order.environment().begin(), order.environment().end()}, context.scratch, [&gate] { return gate.is_closed(); }};
}

Result<Restic> restic_to_write(const BackupOrder& order, const BackupContext& context, const Gate& gate) {
  if (context.is_drill)
    return Refusal{Errc::failed_precondition,
                   "a drill or an unconfirmed restore writes no backups to the repository; to confirm a restore, run "
                   "\"docker swarm init --force-new-cluster\" on the restored manager"};
  Restic restic = restic_of(order, context, gate);
  // Without a host, `forget` would apply to all snapshots of the repository.
  if (!restic.variable(backup::kHostVariable).starts_with(backup::kHostPrefix))
    return invalid("the order names no cluster");
  return restic;
}

std::string tags_of_volume(const BackupOrder& order) {
  const std::string kind = order.kind() == BackupOrder::PLAIN ? "plain" : "volume";
  return kind + ",name=" + order.volume() + ",id=" + order.volume_id();
}

Result<std::string> run_backup_order(const BackupOrder& order, const BackupContext& context, const Gate& gate) {
  if (order.has_manager()) return store_through_manager(order, context, gate);
  const Result<Restic> opened = restic_to_write(order, context, gate);
  if (!opened) return opened.refusal();
  const Restic& restic = *opened;
  switch (order.kind()) {
    case BackupOrder::BEGIN:
      return begin_backup_run(restic, order);
    case BackupOrder::VOLUME:
    case BackupOrder::PLAIN:
      return back_up_volume_snapshot(restic, order, context);
    case BackupOrder::CLUSTER:
      if (!context.write_manager_backup) return Refusal{Errc::failed_precondition, "this node is not a manager"};
      return back_up_cluster_and_forget(restic, order, context);
    default:
      return Refusal{Errc::unimplemented, "this step of a backup needs a later release of skein on the node"};
  }
}

void discard_cluster_backup(const std::string& scratch) {
  for (const char* folder : {kClusterScratch, kRelayScratch}) discard_path(scratch + folder);
}

Result<ResticSnapshot> find_volume_backup(const Restic& restic, const std::string& id) {
  if (!backup::is_snapshot_id(id)) return invalid("the id of a backup has 8 to 64 hexadecimal digits");
  if (const auto answers = restic.call({.words = {"cat", "config", "--no-lock"}}); !answers) return answers.refusal();
  const auto found = restic.snapshots({id});
  if (!found) return found.refusal();
  if (found->size() != 1) return Refusal{Errc::not_found, "the repository has no backup " + id.substr(0, 8)};
  if (!found->front().tags.contains("volume") && !found->front().tags.contains("plain"))
    return invalid(id.substr(0, 8) + " is not the backup of a volume");
  return found->front();
}

bool is_volume_archive(const ResticSnapshot& snapshot) { return snapshot.path.ends_with(kVolumeArchiveSuffix); }

Result<void> dump_volume_archive(const Restic& restic, const ResticSnapshot& snapshot, int out_fd) {
  return without_value(restic.call(
      {.words = {"dump", "--no-lock", "--", snapshot.id, snapshot.path}, .is_long = true, .out_fd = out_fd}));
}

Result<void> restore_snapshot(const Restic& restic, const ResticSnapshot& snapshot, const std::string& folder) {
  if (is_volume_archive(snapshot))
    return run_with_tar(volume_unpacker(folder), [&](int tar) { return dump_volume_archive(restic, snapshot, tar); });
  ResticCall restoring{.words = {"restore", "--no-lock", "--target", folder, snapshot.id}, .is_long = true};
  if (keeps_holes(restic)) restoring.words.emplace_back("--sparse");
  return without_value(restic.call(restoring));
}

Result<void> restore_volume_backup(const BackupOrder& order, const std::string& folder, const BackupContext& context,
                                   const Gate& gate) {
  const auto fetch = [&]() -> Result<void> {
    if (order.has_manager()) return fetch_through_manager(order, folder, context, gate);
    const Restic restic = restic_of(order, context, gate);
    const Result<ResticSnapshot> snapshot = find_volume_backup(restic, order.snapshot());
    return snapshot ? restore_snapshot(restic, *snapshot, folder) : snapshot.refusal();
  };
  Result<void> fetched = fetch();
  if (!fetched && lower_case(fetched.refusal().text).contains("no space left on device"))  // says restic or tar
    return Refusal{Errc::fault,
                   "no space left on device: the backup needs a larger `size` of the volume, or more room on its node. "
                   "Before restic 0.15, sparse files of a manager's volume need their full size"};
  if (!fetched) return fetched;
  std::error_code ignored;
  if (!std::filesystem::is_directory(std::filesystem::symlink_status(folder + "/_data", ignored)))
    return invalid(order.snapshot().substr(0, 8) + " is not the backup of a volume");
  return {};
}

}  // namespace skein
