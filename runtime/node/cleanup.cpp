#include "runtime/node/cleanup.h"

#include <fmt/format.h>
#include <sys/mount.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <vector>

#include "events/base/clock.h"
#include "netmesh/kernel/kernel_plane.h"
#include "runtime/containers/files/volume_mount.h"
#include "runtime/containers/networks/host_programs.h"
#include "runtime/containers/processes/cgroups.h"
#include "runtime/containers/processes/mount_namespace.h"
#include "runtime/entry/node_entry.h"
#include "runtime/node/container_shutdown.h"
#include "runtime/node/daemon_config.h"
#include "runtime/node/root_lock.h"
#include "runtime/volumes/node_volume_store.h"

namespace skein {
namespace {

constexpr std::int64_t kGraceMax_ns = 90 * kSecondNs;  // as long as systemd gives a service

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

// share_folder() makes such a bind mount. A non-recursive clone of the parent shows the folder beneath it.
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
  const Result<void> ended = shut_down_containers(config, {kGraceMax_ns});
  unmount_volume_pools(config.data_root);
  for (const Result<void>& step : {ended, end_networks(config), unmount_own(config.data_root),
                                   unmount_below(config.exec_root), remove_cgroups(config), remove_exec_root(config)})
    if (!step) problems += (problems.empty() ? "" : "; ") + step.refusal().text;
  if (problems.empty()) return {};
  return Refusal{Errc::fault, problems};
}

}  // namespace skein
