// The functions of CrunLive that signal, pause and resume containers.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <csignal>

#include "runtime/containers/container_cgroups.h"
#include "runtime/containers/crun_live.h"
#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/containers/processes/container_kill.h"

namespace skein {
namespace {

void log_if_not_resumed(const Result<void>& done) {
  if (!done && done.refusal().code == Errc::fault)
    spdlog::error("containers: cannot resume container error={:?}", done.refusal().text);
}

}  // namespace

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
  if (paused) return pause_for(container, PauseCause::user);
  const auto found = running(container);
  if (!found) return found.refusal();
  const std::string& id = found->record.id;
  if (cgroups_of(found->record, cgroups_).is_thawed(id))
    return Refusal{Errc::conflict, "Container " + id + " is not paused"};
  if (has_frozen_volume(*found))
    return Refusal{Errc::conflict, "Container " + id + " stays paused, because another node may take its volume over"};
  causes_of(*found).clear();
  return thaw(*found);
}

// A freeze that takes too long is undone, unless it protects a volume.
Result<void> CrunLive::pause_for(const std::string& container, PauseCause cause) {
  const auto found = running(container);
  if (!found) return found.refusal();
  const std::string& id = found->record.id;
  const PauseCauses causes = causes_of(*found);
  const bool can_join =
      cause == PauseCause::volume || cause == PauseCause::backup || (cause == PauseCause::commit && !causes.has(cause));
  if (!can_join && cgroups_of(found->record, cgroups_).is_frozen(id))
    return Refusal{Errc::conflict, "Container " + id + " is already paused"};
  causes.add(cause);
  Result<void> done = freeze(*found);
  if (!done && cause != PauseCause::volume) (void)end_pause(*found, cause);
  return done;
}

Result<void> CrunLive::end_pause(const std::string& container, PauseCause cause) {
  const auto found = running(container);
  return found ? end_pause(*found, cause) : found.refusal();
}

Result<void> CrunLive::end_pause(const Container& container, PauseCause cause) {
  if (cause == PauseCause::volume && has_frozen_volume(container)) return {};  // another of its volumes is frozen
  const PauseCauses causes = causes_of(container);
  causes.remove(cause);
  if (!causes.is_empty() || has_frozen_volume(container)) return {};
  return thaw(container);
}

void CrunLive::recover_pause(const Container& container) {
  const PauseCauses causes = causes_of(container);
  if (cgroups_of(container.record, cgroups_).is_thawed(container.record.id)) return causes.clear();
  if (causes.is_empty()) causes.add(PauseCause::user);  // release 0.2 notes no cause
  for (const PauseCause cause : {PauseCause::commit, PauseCause::backup})
    if (causes.has(cause)) log_if_not_resumed(end_pause(container, cause));
}

Result<UniqueFd> CrunLive::guard_backup_pause(const std::string& container, std::chrono::seconds limit) {
  const auto found = running(container);
  if (!found) return found.refusal();
  const Cgroups::Switch thawing = cgroups_of(found->record, cgroups_).freezer(found->record.id, false);
  return causes_of(*found).guard(PauseCause::backup, limit, thawing.file, thawing.word);
}

// Freezes again if another thread has added a cause meanwhile.
Result<void> CrunLive::thaw(const Container& container) {
  if (auto done = cgroups_of(container.record, cgroups_).freeze(container.record.id, false); !done) return done;
  table_.set_paused(container.record.task_id, false);
  return causes_of(container).is_empty() && !has_frozen_volume(container) ? Result<void>{} : freeze(container);
}

Result<void> CrunLive::freeze(const Container& container) {
  const std::string& id = container.record.id;
  Result<void> done = cgroups_of(container.record, cgroups_).freeze(id, true);
  if (done) table_.set_paused(container.record.task_id, true);
  if (!is_killed(container.init)) return done;
  kill(container);
  return Refusal{Errc::conflict, "container " + id + " is not running"};
}

// Also kills paused containers in its PID namespace, because its first process cannot exit before theirs.
bool CrunLive::kill(const Container& container) {
  for (const auto& [task, init] : table_.paused()) {
    if (task == container.record.task_id || !dies_with(init, container.init)) continue;
    if (const auto other = table_.get(task))
      kill_container(cgroups_of(other->record, cgroups_), other->record.id, init);
  }
  const bool is_sent = kill_container(cgroups_of(container.record, cgroups_), container.record.id, container.init);
  table_.set_paused(container.record.task_id, false);
  return is_sent || send_later(container, SIGKILL);
}

// A signal needs a free descriptor. Returns false if it was not sent for another reason.
bool CrunLive::send_later(const Container& container, int signal_number) {
  if (const UniqueFd process = open_process(container.init)) return signal_opened(process, signal_number);
  if (!container.init.alive()) return false;
  watcher_.after(kNoDescriptorPauseMs,
                 [this, signal_number, pid = container.init.pid, task = container.record.task_id] {
                   if (const auto same = table_.get(task); same && same->init.pid == pid) send(*same, signal_number);
                 });
  return true;
}

bool CrunLive::send(const Container& container, int signal_number) {
  if (signal_number == SIGKILL) return kill(container);
  const bool is_sent = signal_process(container.init, signal_number);
  if (!has_frozen_volume(container)) resume(container);
  return is_sent || send_later(container, signal_number);
}

bool CrunLive::has_frozen_volume(const Container& container) const {
  const auto frozen = volumes_.drivers().built_in().frozen_volumes.get();
  return std::ranges::any_of(container.record.mounts, [&](const Mount& mount) {
    return mount.volume_driver() == kBuiltInVolumeDriver && frozen->contains(mount.source());
  });
}

void CrunLive::resume(const Container& container) {
  if (cgroups_of(container.record, cgroups_).is_thawed(container.record.id)) return;
  causes_of(container).clear();
  log_if_not_resumed(thaw(container));
}

}  // namespace skein
