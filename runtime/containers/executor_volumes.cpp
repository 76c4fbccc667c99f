// The executor's steps for volumes of other drivers, which are mounted only while a container has processes.
#include <poll.h>

#include <set>
#include <string>
#include <utility>

#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/containers/executor_core.h"
#include "runtime/containers/files/root_fs.h"

namespace skein {
namespace {

// Is stored, and is reported only if the daemon has ended during the start.
constexpr const char* kVolumesWait = "the daemon ended before the volumes of the task were mounted";

bool still_runs(const ProcessName& name) {
  const UniqueFd process = open_process(name);
  struct pollfd waiting = {process.get(), POLLIN, 0};
  return process ? ::poll(&waiting, 1, 0) == 0 : name.alive();
}

}  // namespace

// A task is prepared while the one that it replaces still runs, which may need the same disk on another node.
void CrunExecutor::Core::postpone_processes(const PrepareRequest& request, Container& container) {
  container.start_error = kVolumesWait;
  container.waits_for_volumes = true;
  container.record.exit_code = kStartFailedExitCode;
  container.postponed = std::make_shared<const PrepareRequest>(request);
}

void CrunExecutor::Core::resume_postponed(const PrepareRequest& request, Container container) {
  if (container.phase != Phase::created || !container.waits_for_volumes) return;
  postpone_processes(request, container);
  table_.put_loaded(std::move(container));
}

Container CrunExecutor::Core::with_postponed_processes(Container prepared) {
  const auto request = std::exchange(prepared.postponed, nullptr);
  crun_.remove(prepared.record.id);  // of a daemon that has ended at this point
  unmount_root(prepared.dir);
  unmount_sources(prepared.dir);
  Container container;
  container.record.id = prepared.record.id;
  container.record.created = prepared.record.created;
  container.record.mounts = prepared.record.mounts;
  container.anonymous_volumes = prepared.anonymous_volumes;
  container.dir = prepared.dir;
  const auto image = options_.images->find(prepared.record.image_id);
  const Result<ContainerInfo> made = image ? make_in_place(*request, *image, container, true) : image.refusal();
  if (made) return container;
  prepared.start_error = made.refusal().text;
  prepared.waits_for_volumes = false;
  return prepared;
}

void CrunExecutor::Core::release_volumes(const Container& container) {
  if (!volumes_.has_driver_mounts(container.record.id)) return;
  wait_for_end(container);
  if (still_runs(container.init)) return;  // its removal or the next daemon tries again
  unmount_sources(container.dir);
  volumes_.release_driver_mounts(container.record.id);
}

// Before any container starts, so that the unmounts of a volume come before its next mount.
void CrunExecutor::Core::release_volumes_of_ended() {
  std::set<std::string> users;
  for (const Container& container : table_.all()) {
    if ((container.has_processes() && container.monitor.alive()) || still_runs(container.init))
      users.insert(container.record.id);
    else if (has_other_driver(container.record.mounts))
      unmount_sources(container.dir);
  }
  volumes_.release_driver_mounts_but(users);
  volumes_.drivers().look_for_plugins();
}

}  // namespace skein
