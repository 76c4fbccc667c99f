#include "runtime/node/cleanup.h"

#include <fmt/format.h>
#include <signal.h>
#include <sys/mount.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <future>
#include <vector>

#include "actors/node_actors.h"
#include "netmesh/kernel/kernel_plane.h"
#include "runtime/attempts/attempts.h"
#include "runtime/containers/crun_executor.h"
#include "runtime/containers/files/volume_mount.h"
#include "runtime/containers/networks/host_programs.h"
#include "runtime/containers/processes/cgroups.h"
#include "runtime/containers/processes/mount_namespace.h"
#include "runtime/entry/node_entry.h"
#include "runtime/images/image_store.h"
#include "runtime/node/daemon_config.h"
#include "runtime/node/root_lock.h"
#include "runtime/system/process.h"
#include "runtime/volumes/node_volume_store.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kStopTimeout{90};  // for all containers together; systemd gives services the same time
constexpr std::chrono::seconds kKillTimeout{10};

// A container that is being stopped.
struct Stopping {
  pid_t pid = 0;
  std::future<bool> ended;
};

Stopping stop(CrunExecutor& executor, const ContainerRecord& container) {
  const auto ended = std::make_shared<std::promise<bool>>();
  Stopping stopping{static_cast<pid_t>(container.pid), ended->get_future()};
  executor.stop(TaskId{container.task_id},
                [ended](const Result<ContainerInfo>& info) { ended->set_value(static_cast<bool>(info)); });
  return stopping;
}

bool end(Stopping& stopping, std::chrono::steady_clock::time_point deadline) {
  if (stopping.ended.wait_until(deadline) == std::future_status::timeout) {
    signal_process(name_process(stopping.pid), SIGKILL);
    if (stopping.ended.wait_for(kKillTimeout) == std::future_status::timeout) return false;
  }
  return stopping.ended.get();
}

Result<void> end_containers(const DaemonConfig& config) {
  const auto attempts = std::make_shared<Attempts>(config.exec_root + "/attempts");
  ImageStore::Options own_images;
  own_images.attempts = attempts;
  own_images.root = config.data_root + "/image";
  Result<std::unique_ptr<ImageStore>> images = ImageStore::open(std::move(own_images));
  if (!images) return images.refusal();
  NodeActors actors;
  CrunExecutor::Options options;  // with no budget for the output of removed containers, so that it is dropped
  options.claims = &actors.engine();
  options.data_root = config.data_root;
  options.exec_root = config.exec_root;
  options.cgroup_parent = config.cgroup_parent;
  options.images = images->get();
  options.attempts = attempts;
  options.plugins = plugin_folders(config.plugin_dir);
  Result<std::unique_ptr<CrunExecutor>> executor = CrunExecutor::open(std::move(options));
  if (!executor) return executor.refusal();
  const Result<std::vector<FoundContainer>> found = (*executor)->recover();
  if (!found) return found.refusal();
  std::vector<Stopping> stops;
  for (const ContainerRecord& container : (*executor)->directory().list()) stops.push_back(stop(**executor, container));
  const auto deadline = std::chrono::steady_clock::now() + kStopTimeout;
  const auto left = std::ranges::count_if(stops, [&](Stopping& each) { return !end(each, deadline); });
  if (left == 0) return {};
  return Refusal{Errc::fault, fmt::format("{} containers could not be stopped", left)};
}

Result<void> end_networks(const DaemonConfig& config) {
  KernelPlane::Options options;
  options.exec_root = config.exec_root;
  options.data_root = config.data_root;
  options.run_program = run_host_program;
  Result<std::unique_ptr<KernelPlane>> plane = KernelPlane::open(std::move(options));
  return plane ? (*plane)->clear() : plane.refusal();
}

Result<void> unmount_below(const std::string& root) {
  const Result<std::vector<std::string>> points = mounts_inside(root);
  if (!points) return points.refusal();
  for (const std::string& point : *points)
    if (::umount2(point.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) != 0 && errno != EINVAL)  // EINVAL: is unmounted
      return Refusal{Errc::fault, fmt::format("cannot unmount {}: {}", point, std::strerror(errno))};
  return {};
}

// RuntimeNamespace makes such a bind mount. A non-recursive clone of the parent shows the folder beneath it.
bool is_bound_to_itself(const std::string& folder) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::canonical(folder, error);
  if (error || !is_mount_point(path)) return false;
  const UniqueFd parent{::open_tree(AT_FDCWD, path.parent_path().c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC)};
  struct stat above = {}, beneath = {};
  return ::stat(path.c_str(), &above) == 0 && ::fstatat(parent.get(), path.filename().c_str(), &beneath, 0) == 0 &&
         above.st_dev == beneath.st_dev && above.st_ino == beneath.st_ino;
}

// Leaves the disks that the user has mounted in the data root.
Result<void> unmount_own(const std::string& data_root) {
  std::error_code ignored;
  for (const auto& folder : std::filesystem::directory_iterator{data_root + "/volumes", ignored})
    unmount_own_volume(folder.path());
  const std::string containers = data_root + "/containers";
  if (Result<void> done = unmount_below(containers); !done) return done;
  if (is_bound_to_itself(containers)) ::umount2(containers.c_str(), MNT_DETACH);
  return unmount_below(data_root + "/pools");
}

Result<void> remove_exec_root(const DaemonConfig& config) {
  std::error_code error;
  std::filesystem::remove_all(config.exec_root, error);
  if (error) return Refusal{Errc::fault, fmt::format("cannot remove {}: {}", config.exec_root, error.message())};
  return {};
}

Result<void> remove_cgroups(const DaemonConfig& config) {
  const Result<Cgroups> cgroups = Cgroups::detect(config.cgroup_parent);
  if (!cgroups) return cgroups.refusal();
  std::error_code ignored;
  for (const auto& container : std::filesystem::directory_iterator{config.data_root + "/containers", ignored})
    cgroups->remove(container.path().filename());
  cgroups->remove_parent();
  return {};
}

}  // namespace

Result<void> clean_up(const DaemonConfig& config) {
  if (!std::filesystem::exists(config.data_root + "/containers")) return {};
  const Result<RootLock> data = RootLock::take(config.data_root);
  if (!data) return data.refusal();
  const Result<RootLock> exec = RootLock::take(config.exec_root);
  if (!exec) return exec.refusal();
  std::string problems;
  entry::end_entry_proxy(config.exec_root);
  const Result<void> ended = end_containers(config);
  unmount_volume_pools(config.data_root);
  for (const Result<void>& step : {ended, end_networks(config), unmount_own(config.data_root),
                                   unmount_below(config.exec_root), remove_cgroups(config), remove_exec_root(config)})
    if (!step) problems += (problems.empty() ? "" : "; ") + step.refusal().text;
  if (problems.empty()) return {};
  return Refusal{Errc::fault, problems};
}

}  // namespace skein
