#include "runtime/volumes/backup/backup_jobs.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <set>
#include <system_error>

#include "events/base/ascii.h"
#include "events/domain/backup.h"
#include "runtime/input/json_text.h"
#include "runtime/volumes/backup/cluster_backup.h"
#include "runtime/volumes/backup/outdated_backups.h"
#include "runtime/volumes/backup/restic.h"

namespace skein {
namespace {

constexpr const char* kNodeKeyUser = "skein-nodes";
constexpr const char* kClusterScratch = "/cluster";
constexpr std::size_t kForgottenAtOnce = 1000;  // ids in one command line
constexpr std::size_t kNeededIdDigits = 12;     // all tags are one argument, of at most 128 KiB

// restic tries only 20 keys, and each version of the secret adds one. What fails here is tried again by the next run.
void remove_older_node_keys(const Restic& as_node, const std::string& listed) {
  for (const nlohmann::json& key : json_or_null(listed)) {
    const std::string id = restic_text_field(key, "id");
    if (restic_text_field(key, "userName") == kNodeKeyUser &&
        restic_text_field(key, "hostName") == as_node.variable(backup::kHostVariable) && backup::is_snapshot_id(id) &&
        key.contains("current") && key["current"] == false)
      static_cast<void>(as_node.call({.words = {"key", "remove", id}}));
  }
}

Result<std::string> open_repository_to_nodes(const Restic& restic, const BackupOrder& order) {
  const bool begins = order.kind() == BackupOrder::BEGIN;
  const std::string host = restic.variable(backup::kHostVariable);
  auto done = begins ? restic.call({.words = {"unlock"}}) : restic.call({.words = {"cat", "config", "--no-lock"}});
  const bool is_missing = !done && begins && done.refusal().code == Errc::not_found;
  if (is_missing && order.has_existed())
    return Refusal{Errc::not_found,
                   "the repository of the earlier backups is missing. If it is a folder, mount it on all nodes; to "
                   "begin a new one there, type `restic init`: " +
                       done.refusal().text};
  if (is_missing) done = restic.call({.words = {"init"}});
  if (!done) return done;
  const Restic as_node = restic.with_password(order.node_password());
  // `key list` takes a lock despite the flag. A restore must not wait for the lock of a manager that died in a prune.
  done = begins ? as_node.call({.words = {"key", "list", "--json", "--no-lock"}})
                : as_node.call({.words = {"cat", "config", "--no-lock"}});
  if (done && begins) remove_older_node_keys(as_node, *done);
  if (!done && done.refusal().code == Errc::forbidden)
    done = restic.call(
        {.words = {"key", "add", "--user", kNodeKeyUser, "--host", host, "--new-password-file", "/dev/stdin"},
         .input = order.node_password()});
  if (!done) return done;
  if (!begins) return std::string{};
  const auto newest = restic.snapshots({"--host", host, "--tag", "volume", "--latest", "1"});
  if (!newest) return newest.refusal();
  std::string ids;
  for (const ResticSnapshot& each : *newest) ids += (ids.empty() ? "" : " ") + each.id.substr(0, 8);
  return ids;
}

// restic reads a file again unless it has the path that it had in the previous snapshot. So the path is a link.
Result<std::string> back_up_volume_snapshot(const Restic& restic, const BackupOrder& order, const BackupSite& site) {
  if (order.volume_id().empty() || !std::ranges::all_of(order.volume_id(), is_alphanumeric))
    return invalid("the order names no volume");
  if (auto answers = restic.call({.words = {"unlock"}}); !answers) return answers;
  const std::string link = site.scratch + "/" + order.volume_id();
  std::error_code error;
  std::filesystem::remove(link, error);
  std::filesystem::create_directory_symlink(site.snapshot, link, error);
  if (error) return Refusal{Errc::fault, "cannot create " + link + ": " + error.message()};
  const std::string kind = order.kind() == BackupOrder::PLAIN ? "plain" : "volume";
  auto id =
      restic.store(link, {"_data"}, kind + ",name=" + order.volume() + ",id=" + order.volume_id(), {order.at_ns()});
  std::filesystem::remove(link, error);
  return id;
}

// The images come second, so that those of the services in the manager's backup are among them or are newer.
Result<std::string> store_manager_backup(const Restic& restic, const BackupOrder& order, const BackupSite& site,
                                         const std::string& folder, std::string& missing_images) {
  std::vector<std::string> files{std::string{kClusterBackupFile}};
  if (auto written = write_sealed(restic, folder + "/" + files.front(), site.write_manager_backup); !written)
    return written.refusal();
  const Result<StoredImages> stored =
      site.images.list ? store_images(restic, order, site.images, folder) : StoredImages{};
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

Result<std::string> back_up_cluster_and_forget(const Restic& restic, const BackupOrder& order, const BackupSite& site) {
  if (auto answers = restic.call({.words = {"unlock"}}); !answers) return answers;
  const std::string folder = site.scratch + kClusterScratch;
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  std::filesystem::create_directory(folder, error);
  if (error) return Refusal{Errc::fault, "cannot create " + folder + ": " + error.message()};
  std::string missing_images;
  auto id = store_manager_backup(restic, order, site, folder, missing_images);
  std::filesystem::remove_all(folder, error);
  if (!id) return id;
  if (const Result<void> complete = check_needed_backups(restic, order); !complete)
    return Refusal{Errc::fault, "it is stored, but may be incomplete: " + complete.refusal().text};
  if (const auto forgotten = order.keep_ns() > 0 ? forget_outdated(restic, *id, order) : Result<void>{}; !forgotten)
    return Refusal{Errc::fault, "it is stored, but older backups cannot be removed: " + forgotten.refusal().text};
  return missing_images.empty() ? id : Refusal{Errc::not_found, missing_images};
}

}  // namespace

Result<std::string> run_backup_order(const BackupOrder& order, const BackupSite& site, const Gate& gate) {
  if (site.is_drill && order.kind() != BackupOrder::OPEN)
    return Refusal{Errc::failed_precondition,
                   "a drill or an unconfirmed restore writes no backups to the repository; to confirm a restore, run "
                   "\"docker swarm init --force-new-cluster\" on the restored manager"};
  const Restic restic{std::vector<std::string>(order.environment().begin(), order.environment().end()), site.scratch,
                      [&gate] { return gate.is_closed(); }};
  // Without a host, `forget` would apply to all snapshots of the repository.
  if (!restic.variable(backup::kHostVariable).starts_with(backup::kHostPrefix))
    return invalid("the order names no cluster");
  switch (order.kind()) {
    case BackupOrder::OPEN:
    case BackupOrder::BEGIN:
      return open_repository_to_nodes(restic, order);
    case BackupOrder::VOLUME:
    case BackupOrder::PLAIN:
      return back_up_volume_snapshot(restic, order, site);
    case BackupOrder::CLUSTER:
      if (!site.write_manager_backup) return Refusal{Errc::failed_precondition, "this node is not a manager"};
      return back_up_cluster_and_forget(restic, order, site);
    default:
      return Refusal{Errc::unimplemented, "this step of a backup needs a later release of skein on the node"};
  }
}

void discard_cluster_backup(const std::string& scratch) {
  std::error_code ignored;
  std::filesystem::remove_all(scratch + kClusterScratch, ignored);
}

Result<void> restore_volume_backup(const std::vector<std::string>& repository, const std::string& id,
                                   const std::string& folder, const std::string& scratch, const Gate& gate) {
  if (!backup::is_snapshot_id(id)) return invalid("the id of a backup has 8 to 64 hexadecimal digits");
  if (repository.empty()) return Refusal{Errc::unavailable, "the repository is not open to this node yet"};
  const Restic restic{repository, scratch, [&gate] { return gate.is_closed(); }};
  if (const auto answers = restic.call({.words = {"cat", "config", "--no-lock"}}); !answers) return answers.refusal();
  ResticCall restoring{.words = {"restore", "--no-lock", "--target", folder, id}, .is_long = true};
  const auto help = restic.call({.words = {"restore", "--help"}});
  const bool keeps_holes = help && help->contains("--sparse");  // from restic 0.15 on
  if (keeps_holes) restoring.words.emplace_back("--sparse");
  const auto restored = restic.call(restoring);
  if (!restored && restored.refusal().text.find("no space left on device") != std::string::npos)
    return Refusal{
        Errc::fault,
        std::string{
            "no space left on device: the backup needs a larger `size` of the volume, or more room on its node"} +
            (keeps_holes ? "" : ". With this restic, sparse files need their full size")};
  if (!restored) return restored.refusal();
  std::error_code ignored;
  if (!std::filesystem::is_directory(std::filesystem::symlink_status(folder + "/_data", ignored)))
    return invalid(id.substr(0, 8) + " is not the backup of a volume");
  return {};
}

}  // namespace skein
