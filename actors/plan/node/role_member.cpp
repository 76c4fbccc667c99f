// RoleMachine: starting and stopping a member of a swarm. Each function calls `then` once, after its last effect.
#include <fmt/format.h>

#include <utility>

#include "actors/plan/node/role_machine.h"

namespace skein::plan {

// Continues with whatever the folder holds.
void RoleMachine::come_back(const Then& then) {
  perform(effect(Kind::read_folder), [this, then](const EffectResult& folder) {
    if (!folder.outcome) return then(folder.outcome);
    if (folder.file && folder.file->founding)
      log(Level::warning, "swarm: removing the files of an interrupted \"swarm init\"");
    if (!folder.file || folder.file->founding)
      return forget([this, then](const Result<void>&) { perform_all({Kind::remove_tasks}, then); });
    if (!folder.locked) return resume(then);
    log(Level::warning,
        "swarm: this manager is locked, containers keep running; run \"docker swarm unlock\" to unlock it");
    place_ = Place::locked;
    then({});
  });
}

// REQUIRES a node file, and check_key if the manager is locked.
void RoleMachine::resume(const Then& then) {
  const Then started = [this, then](const Result<void>& outcome) {
    if (!outcome) return then(outcome);
    mark_founded([this, then](const Result<void>& written) {
      if (!written) log(Level::error, fmt::format("swarm: cannot write node file error={:?}", written.refusal().text));
      place_ = Place::member;
      then({});
    });
  };
  perform(effect(Kind::read_node_file), [this, started](const EffectResult& read) {
    if (!read.outcome) return started(read.outcome);
    const LogStart start = read.file->restored ? LogStart::found_anew : LogStart::resume;
    perform({.kind = Kind::follow_interface, .file = *read.file}, [this, start, started](const EffectResult& moved) {
      if (!moved.file) return start_member(start, started);
      log(Level::info,
          fmt::format("swarm: address changed interface={} address={}", moved.file->interface, moved.file->addr));
      write(*moved.file, [this, start, started](const Result<void>& written) {
        if (!written) return started(written);
        start_member(start, started);
      });
    });
  });
}

// Starts both halves from what is on the disk. After a failure nothing runs.
void RoleMachine::start_member(LogStart start, const Then& then) {
  const Then halves_started = [this, then](const Result<void>& outcome) {
    if (!outcome) return stop_member([then, outcome](const Result<void>&) { then(outcome); });
    running_ = true;
    perform_all({Kind::start_watches}, then);
  };
  perform(effect(Kind::read_node_file), [this, start, then, halves_started](const EffectResult& read) {
    if (!read.outcome) return then(read.outcome);
    member_ = {};  // news can arrive before the effect has finished
    member_.file = *read.file;
    retired_ = unsaved_ = retry_due_ = false;
    perform(effect(Kind::start_agent), [this, start, halves_started](const EffectResult& agent) {
      if (!agent.outcome) return halves_started(agent.outcome);
      certificate_ = agent.certificate;
      if (certificate_.role != MANAGER) return halves_started({});
      start_managing(start, halves_started);
    });
  });
}

// The effect waits for the renewal of the certificate, so a renewal that waits for `retire` is answered first.
void RoleMachine::stop_member(const Then& then) {
  running_ = managing_ = false;
  if (const std::optional<RoleRequest> retire = std::exchange(retire_, std::nullopt))
    answer(retire->id, shutting_down());
  perform_all({Kind::stop_member}, then);
}

// Stops a member that is to be restarted. Users see its last status until restart() succeeds.
void RoleMachine::suspend(const Then& then) {
  change_ = Role::restarting;
  if (suspended_) return then({});
  perform_all({Kind::keep_data_key}, [this, then](const Result<void>&) {
    stop_member([this, then](const Result<void>&) {
      suspended_ = member_;
      then({});
    });
  });
}

// REQUIRES suspend().
void RoleMachine::restart(LogStart start, const Then& then) {
  start_member(start, [this, then](const Result<void>& outcome) {
    if (outcome)
      suspended_.reset();
    else
      member_ = *suspended_;
    then(outcome);
  });
}

// From this write on, a start of the daemon continues with the log as it is.
void RoleMachine::mark_founded(const Then& then) {
  member_.file.founding = member_.file.restored = unsaved_ = false;
  write(member_.file, then);
}

// The files that say that others must exist go first: a crash in between leaves a folder that the next start removes.
void RoleMachine::forget(const Then& then) {
  member_ = {};
  suspended_.reset();
  perform_all({Kind::remove_position_file, Kind::remove_node_file, Kind::remove_folder}, then);
}

}  // namespace skein::plan
