#include "tools/skein/commands/rebuild.h"

#include <stdlib.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <map>
#include <ostream>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "events/base/text_encoding.h"
#include "events/domain/backup.h"
#include "events/domain/backup_scope.h"
#include "events/domain/image_pins.h"
#include "events/domain/stored_fields.h"
#include "runtime/volumes/backup/cluster_backup.h"
#include "runtime/volumes/backup/image_backups.h"
#include "tools/skein/client/image_pull.h"
#include "tools/skein/client/interrupt.h"
#include "tools/skein/commands/cluster_state.h"
#include "tools/skein/commands/repository_commands.h"

namespace skein::cli {
namespace {

constexpr int kRemovalTriesMax = 120;
constexpr std::chrono::milliseconds kRemovalPause{250};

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

// A name that this machine has keeps its meaning. Services find the image by its id.
Result<void> load_backup_image(Session& session, const Restic& restic, const BackupImage& image) {
  const auto has = [&session](const std::string& reference) {
    return static_cast<bool>(session.engine().get("/images/" + reference + "/json"));
  };
  if (!has(image.id)) {
    const std::string file = restic.scratch + "/image";
    if (Result<void> fetched = fetch_image(restic, image, file); !fetched) return fetched;
    std::ifstream archive{file, std::ios::binary};
    std::error_code ignored;
    std::filesystem::remove(file, ignored);
    follow_images(
        session,
        {.method = "POST", .path = "/images/load?quiet=1", .upload = &archive, .content_type = "application/x-tar"},
        nullptr);
    if (!has(image.id)) return Refusal{Errc::fault, "it cannot be loaded"};
  }
  if (image_pins::is_image_id(image.name) || has(image.name)) return {};
  const auto tagged = session.engine().post("/images/" + image.id + "/tag?repo=" + percent_encode(image.name));
  return tagged ? Result<void>{} : tagged.refusal();
}

// Before the manager starts, or its tasks would ask a registry for these names.
int load_backup_images(Session& session, const Restic& restic, const ResticSnapshot& cluster) {
  const auto images = images_of_backup(restic, cluster, restic.scratch + "/images");
  if (!images) return session.complain(printable("The images are not restored: {}", images.refusal().text));
  int code = kDone;
  for (const BackupImage& image : *images) {
    if (const Result<void> loaded = load_backup_image(session, restic, image); !loaded)
      code = session.complain(printable("Image {} is not restored: {}", image.name, loaded.refusal().text));
    else
      session.console.out << printable("Image {} is restored.\n", image.name);
  }
  return code;
}

// `is_restored` is set if the node is a manager afterwards, even if an image is missing.
int restore_manager_from(Session& session, const RepositoryRestore& flags,
                         const std::function<int(const std::string& file)>& restore_file, bool& is_restored) {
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
  const bool is_free = info->at("Swarm").value("LocalNodeState", std::string{}) == "inactive";
  const int loaded = is_free ? load_backup_images(session, restic, *fetched) : kDone;
  if (interrupt.came()) return kFailed;
  const int code = restore_file(file);
  is_restored = code == kDone;
  return is_restored ? loaded : code;
}

// Returns the exit status.
int order_restore(Session& session, const std::string& name, const VolumeBackup& last, const Command& command) {
  if (last.id().empty()) return session.complain(printable("Volume {} has no backup, and is not restored.", name));
  if (const auto done = submit_for_backup(session, command); !done)
    return session.complain(printable("Volume {} is not restored: {}", name, done.refusal().text));
  session.console.out << printable("Volume {} is being restored to {}.\n", name, backup_time_text(last.data_at_ns()));
  return kDone;
}

int restore_cluster_volumes(Session& session, const control::Answer& state) {
  int code = kDone;
  for (const ClusterVolume& each : state.volumes()) {
    const bool awaits_backup = each.owner().empty() && !each.opening().source().backup().empty();
    if (each.removing() || each.epoch() == 0 || awaits_backup) continue;
    Command command;
    command.mutable_restore_volume()->set_volume_id(each.id());
    command.mutable_restore_volume()->set_owner_is_lost(true);
    code = std::max(code, order_restore(session, each.spec().name(), each.backup(), command));
  }
  return code;
}

// A volume that the run has left out on purpose is released, or tasks and backups would wait for its former node.
int restore_plain_volumes(Session& session, const control::Answer& state) {
  std::map<std::string, const ServiceSpec*> specs;
  for (const Service& each : state.services()) specs[each.spec().name()] = &each.spec();
  std::set<std::string> of_driver;
  for (const ClusterVolume& each : state.volumes()) of_driver.insert(each.spec().name());
  std::set<std::pair<std::string, std::string>> ordered;  // volume and node
  int code = kDone;
  const auto storage = singleton_in<Storage>(state.cluster());
  for (const VolumeHome& home : storage.volumes()) {
    const std::string& name = home.volume();
    VolumeBackup last = home.backup();
    if (home.has_restore()) last.set_id(home.restore().backup());
    if ((home.node_id().empty() && !home.has_restore()) || of_driver.contains(name)) continue;
    const auto spec = specs.find(home.service());
    Command command;
    const bool is_in_run = last.run() == storage.backup().run() || home.has_restore();
    if (!is_in_run && (spec == specs.end() || backup::skips_volume(*spec->second, name))) {
      command.mutable_release_volume()->set_volume(name);
      command.mutable_release_volume()->set_service(home.service());
      if (const auto done = submit_for_backup(session, command); !done) code = session.fail(done.refusal());
      session.console.out << printable(
          "Volume {} has no backup, and is released: it is disposable, or its service is gone.\n", name);
      continue;
    }
    if (!ordered.emplace(name, home.node_id()).second) continue;
    command.mutable_restore_plain_volume()->set_volume(name);
    command.mutable_restore_plain_volume()->set_service(home.service());
    command.mutable_restore_plain_volume()->set_owner_is_lost(true);
    code = std::max(code, order_restore(session, name, last, command));
  }
  return code;
}

// The leader demotes the former managers within moments, and they cannot be removed before.
int remove_former_nodes(Session& session) {
  const auto answer = ask_for_backup(session, control::NODES);
  if (!answer) return session.fail(answer.refusal());
  int code = kDone;
  for (const Node& node : answer->nodes()) {
    if (node.id() == answer->node_id()) continue;
    Command command;
    command.mutable_remove_node()->set_node_id(node.id());
    command.mutable_remove_node()->set_force(true);
    Result<Outcome> done = submit_for_backup(session, command);
    for (int i = 0; i < kRemovalTriesMax && !done && done.refusal().code == Errc::failed_precondition; ++i) {
      session.console.pause(kRemovalPause);
      done = submit_for_backup(session, command);
    }
    const std::string& name = node.description().hostname();
    std::string labels;
    for (const Label& label : node.spec().labels()) labels += " " + label.key() + "=" + label.value();
    if (done)
      session.console.out << printable("Node {} is removed.{}{}\n", name,
                                       labels.empty() ? "" : " Its labels were:", labels);
    else if (done.refusal().code != Errc::not_found)
      code = session.complain(printable("Node {} is not removed: {}", name, done.refusal().text));
  }
  return code;
}

int restore_all_data(Session& session, const RepositoryRestore& flags) {
  const auto info = session.engine().get("/info");
  if (!info) return session.fail(info.refusal());
  if (info->at("Swarm").value("LocalNodeState", std::string{}) == "locked" && unlock_swarm(session) != kDone)
    return session.complain(
        "No volume is restored. Type `docker swarm leave --force`, and repeat the command with the unlock key as its "
        "input.");
  const auto state = ask_for_all_data(session);
  if (!state) return session.fail(state.refusal());
  int code = restore_plain_volumes(session, *state);
  code = std::max(code, restore_cluster_volumes(session, *state));
  if (!flags.keep_nodes) code = std::max(code, remove_former_nodes(session));
  session.console.out << "A volume is fetched when a service needs it; `docker service ps` says why a task waits.\n";
  return code;
}

}  // namespace

int restore_from_repository(Session& session, const RepositoryRestore& flags,
                            const std::function<int(const std::string& file)>& restore_file) {
  bool is_restored = false;
  const int code = restore_manager_from(session, flags, restore_file, is_restored);
  return is_restored && flags.with_data ? std::max(code, restore_all_data(session, flags)) : code;
}

}  // namespace skein::cli
