#include "runtime/node/container_shutdown.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/node_actors.h"
#include "events/domain/node_shutdown.h"
#include "runtime/attempts/attempts.h"
#include "runtime/containers/crun_executor.h"
#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/images/image_store.h"
#include "runtime/node/daemon_config.h"
#include "runtime/node/last_changes.h"

namespace skein {
namespace {

using Deadline = std::chrono::steady_clock::time_point;

constexpr std::chrono::seconds kShutdownEndTime{
    30};  // after the grace period: for SIGKILL, and for plugins to unmount volumes

// A container that is being stopped.
struct Stopping {
  Deadline deadline;
  std::future<bool> has_ended;
};

Stopping begin_stop(CrunExecutor& executor, const ContainerRecord& container, std::int64_t grace_max_ns) {
  const std::chrono::milliseconds grace{node::shutdown_grace_ns(container.task->spec().container(), grace_max_ns) /
                                        1'000'000};
  const auto ended = std::make_shared<std::promise<bool>>();
  Stopping stopping{std::chrono::steady_clock::now() + grace + kShutdownEndTime, ended->get_future()};
  executor.shut_down(TaskId{container.task_id}, grace,
                     [ended](const Result<ContainerInfo>& info) { ended->set_value(static_cast<bool>(info)); });
  return stopping;
}

bool wait_for_end(Stopping& stopping, const std::function<void()>& each_second) {
  for (;;) {
    if (each_second) each_second();
    if (stopping.has_ended.wait_for(std::chrono::seconds{1}) == std::future_status::ready)
      return stopping.has_ended.get();
    if (std::chrono::steady_clock::now() >= stopping.deadline) return false;
  }
}

// Whether the container may be a plugin: it mounts the folder of their sockets, a part of it, or its parent. Paths are
// compared as text, because a source may be on a mount that hangs.
bool may_be_plugin(const ContainerRecord& container, const std::filesystem::path& sockets) {
  return std::ranges::any_of(container.mounts, [&sockets](const Mount& mount) {
    std::string source = std::filesystem::path{mount.source() + "/"}.lexically_normal();
    if (source.starts_with("/var/run/")) source.erase(0, std::string_view{"/var"}.size());
    return mount.type() == Mount::BIND &&
           (source.starts_with((sockets / "").string()) || source == sockets.parent_path() / "");
  });
}

// Returns how many have not ended.
std::ptrdiff_t stop_together(CrunExecutor& executor, const std::vector<ContainerRecord>& containers,
                             const ContainerShutdown& how) {
  std::vector<Stopping> stops;
  stops.reserve(containers.size());
  for (const ContainerRecord& container : containers)
    stops.push_back(begin_stop(executor, container, how.grace_max_ns));
  return std::ranges::count_if(stops, [&](Stopping& each) { return !wait_for_end(each, how.each_second); });
}

Result<void> stop_all(CrunExecutor& executor, const std::string& plugin_sockets, const ContainerShutdown& how) {
  std::vector<ContainerRecord> first, plugins;
  std::size_t running = 0;
  for (ContainerRecord& container : executor.directory().list()) {
    running += container.running ? 1 : 0;
    (may_be_plugin(container, plugin_sockets) ? plugins : first).push_back(std::move(container));
  }
  spdlog::info("containers: stopping all containers running={}", running);
  std::ptrdiff_t left = stop_together(executor, first, how);
  left += stop_together(executor, plugins, how);
  if (left == 0) return {};
  executor.volumes().drivers().stop();  // the executor's end would wait for a plugin that does not answer
  return Refusal{Errc::fault, fmt::format("{} containers could not be stopped", left)};
}

}  // namespace

Result<void> shut_down_containers(const DaemonConfig& config, ContainerShutdown how) {
  const auto attempts = std::make_shared<Attempts>(config.exec_root + "/attempts");
  ImageStore::Options own_images;
  own_images.attempts = attempts;
  own_images.root = config.data_root + "/image";
  Result<std::unique_ptr<ImageStore>> images = ImageStore::open(std::move(own_images));
  if (!images) return images.refusal();
  NodeActors actors;
  CrunExecutor::Options options;
  options.claims = &actors.engine();
  options.data_root = config.data_root;
  options.exec_root = config.exec_root;
  options.cgroup_parent = config.cgroup_parent;
  options.images = images->get();
  options.attempts = attempts;
  options.defaults = std::move(how.defaults);
  options.plugins = plugin_folders(config.plugin_dir);
  Result<std::unique_ptr<CrunExecutor>> executor = CrunExecutor::open(std::move(options));
  if (!executor) return executor.refusal();
  if (const Result<std::vector<FoundContainer>> found = (*executor)->recover(); !found) return found.refusal();
  const Result<void> stopped = stop_all(**executor, plugin_folders(config.plugin_dir).sockets, how);
  const Result<void> sent = send_last_changes({config.data_root, how.identity, **executor, actors, how.each_second});
  return stopped ? sent : stopped;
}

}  // namespace skein
