// The functions of CrunLive that signal, pause and resume containers.
#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "runtime/containers/container_cgroups.h"
#include "runtime/containers/crun_live.h"
#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/containers/processes/container_kill.h"

namespace skein {

Result<void> CrunLive::signal(const std::string& container, int signal_number) {
  const auto found = running(container);
  if (!found) return found.refusal();
  if (send(*found, signal_number)) return {};
  return Refusal{Errc::conflict, "container " + found->record.id + " is not running"};
}

Result<void> CrunLive::stop(const std::string& container, const StopOrder& order) {
  const auto found = running(container);
  if (!found) return found.refusal();
  stop(*found, order);
  return {};
}

void CrunLive::stop(const Container& container, const StopOrder& order) {
  send(container, order.signal == 0 ? container.stop_signal : order.signal);
  const auto grace = order.grace_ms.value_or(stop_grace_ms(container.record.task->spec().container()));
  if (grace < 0) return;
  watcher_.after(grace, [this, init = container.init, task = container.record.task_id] {
    const std::optional<Container> late = init.alive() ? table_.get(task) : std::nullopt;
    if (!late || late->init.pid != init.pid || !kill(*late)) return;
    spdlog::info("containers: container did not stop in time, killed it container={}", late->record.name);
  });
}

Result<void> CrunLive::pause(const std::string& container, bool paused) {
  const auto found = running(container);
  if (!found) return found.refusal();
  if (paused) return freeze(*found);
  const std::string& id = found->record.id;
  const Cgroups cgroups = cgroups_of(found->record, cgroups_);
  if (cgroups.is_thawed(id)) return Refusal{Errc::conflict, "Container " + id + " is not paused"};
  if (has_frozen_volume(*found))
    return Refusal{Errc::conflict, "Container " + id + " stays paused, because another node may take its volume over"};
  return thaw(*found);
}

std::string CrunLive::brief_pause_file(const Container& container) const {
  return crun_.folder(container.record.id) + "/brief-pause";
}

Result<void> CrunLive::pause_briefly(const std::string& container) {
  const auto found = running(container);
  if (!found) return found.refusal();
  const std::string path = brief_pause_file(*found);
  const UniqueFd created{::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  Result<void> done = freeze(*found);
  if (!done && created) ::unlink(path.c_str());
  return done;
}

void CrunLive::end_brief_pause(const Container& container) {
  const std::string path = brief_pause_file(container);
  if (::access(path.c_str(), F_OK) != 0) return;
  go_on(container);
  ::unlink(path.c_str());
}

Result<void> CrunLive::thaw(const Container& container) {
  if (auto done = cgroups_of(container.record, cgroups_).freeze(container.record.id, false); !done) return done;
  table_.set_paused(container.record.task_id, false);
  ::unlink(brief_pause_file(container).c_str());
  return {};
}

// A freeze that takes too long is undone, unless it protects a volume. The next call then finds it complete.
Result<void> CrunLive::freeze(const Container& container) {
  const std::string& id = container.record.id;
  const Cgroups cgroups = cgroups_of(container.record, cgroups_);
  if (has_frozen_volume(container)) ::unlink(brief_pause_file(container).c_str());  // the next daemon must not thaw it
  const bool was_frozen = cgroups.is_frozen(id);
  Result<void> done = was_frozen ? Result<void>{} : cgroups.freeze(id, true);
  if (done && (!was_frozen || has_frozen_volume(container))) table_.set_paused(container.record.task_id, true);
  if (is_killed(container.init)) {
    kill(container);
    return Refusal{Errc::conflict, "container " + id + " is not running"};
  }
  if (was_frozen) return Refusal{Errc::conflict, "Container " + id + " is already paused"};
  if (!done && !has_frozen_volume(container)) go_on(container);
  return done;
}

// The first process of a PID namespace cannot end before all others, so paused containers that share it go first.
bool CrunLive::kill(const Container& container) {
  for (const auto& [task, init] : table_.paused()) {
    if (task == container.record.task_id || !dies_with(init, container.init)) continue;
    if (const auto other = table_.get(task))
      kill_container(cgroups_of(other->record, cgroups_), other->record.id, init);
  }
  const bool is_sent = kill_container(cgroups_of(container.record, cgroups_), container.record.id, container.init);
  table_.set_paused(container.record.task_id, false);
  return is_sent;
}

bool CrunLive::send(const Container& container, int signal_number) {
  if (signal_number == SIGKILL) return kill(container);
  const bool is_sent = signal_process(container.init, signal_number);
  if (!has_frozen_volume(container)) go_on(container);
  return is_sent;
}

bool CrunLive::has_frozen_volume(const Container& container) const {
  const auto frozen = volumes_.drivers().built_in().frozen_volumes.get();
  return std::ranges::any_of(container.record.mounts, [&](const Mount& mount) {
    return mount.volume_driver() == kBuiltInVolumeDriver && frozen->contains(mount.source());
  });
}

void CrunLive::go_on(const Container& container) {
  if (cgroups_of(container.record, cgroups_).is_thawed(container.record.id)) return;
  if (const auto done = thaw(container); !done)
    spdlog::error("containers: cannot resume container error={:?}", done.refusal().text);
}

}  // namespace skein
