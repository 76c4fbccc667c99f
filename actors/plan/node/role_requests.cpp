// RoleMachine: the requests of users and of the daemon. Every path through one of them ends with answer().
#include <fmt/format.h>

#include <utility>

#include "actors/plan/node/role_machine.h"

namespace skein::plan {
namespace {

constexpr const char* kAlreadyPart =
    "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and join another one.";
constexpr const char* kLeavesLocked =
    "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message.";
constexpr const char* kUnlockFirst = "This manager is locked. Run \"docker swarm unlock\" first.";
constexpr const char* kDrillReplacesNothing =
    "this manager is a drill of a backup, and cannot replace a swarm. To replace one, run \"docker swarm leave "
    "--force\", then \"skein restore --replace FILE\"";

}  // namespace

void RoleMachine::serve(const RoleRequest& request) {
  using Asked = RoleRequest::Kind;
  if (request.kind == Asked::init && request.force && place_ == Place::member) return force_new_cluster();
  if (request.kind == Asked::init && request.force && place_ == Place::locked)
    return answer(Refusal{Errc::unavailable, kUnlockFirst});
  const bool enters = request.kind == Asked::start || request.kind == Asked::init || request.kind == Asked::join ||
                      request.kind == Asked::restore;
  if (enters && place_ != Place::outside) return answer(Refusal{Errc::unavailable, kAlreadyPart});
  switch (request.kind) {
    case Asked::start:
      return start();
    case Asked::init:
      return found();
    case Asked::join:
      return join();
    case Asked::leave:
      return leave(request);
    case Asked::unlock:
      return unlock();
    case Asked::restore:
      return restore();
    case Asked::reconnect:
      return reconnect();
    case Asked::follow_address:
      return follow_address();
    case Asked::shut_down:
      return shut_down();
    case Asked::retire:
      break;
  }
  CHECK(false, "follow_role() serves this request");
}

// ---- entering and leaving ------------------------------------------------------------------------------------------

// After a failure the folder may still be a member's, so no request may take this node for one that is outside.
void RoleMachine::start() {
  change_ = Role::starting;
  come_back([this](const Result<void>& back) {
    answer(back);
    if (!back) refuse_requests();
  });
}

void RoleMachine::abandon(const Refusal& why) {
  forget([this, why](const Result<void>&) { answer(why); });
}

// Until mark_founded(), a start of the daemon removes the folder.
void RoleMachine::found() {
  change_ = Role::founding;
  const Then founded = [this](const Result<void>& outcome) {
    if (!outcome) return stop_member([this, outcome](const Result<void>&) { abandon(outcome.refusal()); });
    log(Level::info, fmt::format("swarm: created swarm={} node={}", member_.file.cluster_id, member_.file.node_id));
    place_ = Place::member;
    answer({});
  };
  perform_all({Kind::create_swarm}, [this, founded](const Result<void>& created) {
    if (!created) return answer(created);
    start_member(LogStart::found, [this, founded](const Result<void>& started) {
      if (!started) return abandon(started.refusal());
      perform_all({Kind::submit_founding}, [this, founded](const Result<void>& submitted) {
        if (!submitted) return founded(submitted);
        mark_founded(founded);
      });
    });
  });
}

// The answer does not wait for the leader: MemberStatus::attending tells when it has spoken.
void RoleMachine::join() {
  change_ = Role::joining;
  perform_all({Kind::enroll}, [this](const Result<void>& enrolled) {
    if (!enrolled) return abandon(enrolled.refusal());
    start_member(LogStart::resume, [this](const Result<void>& started) {
      if (!started) return abandon(started.refusal());
      log(Level::info, fmt::format("swarm: joined swarm={} node={} role={}", member_.file.cluster_id,
                                   member_.file.node_id, managing_ ? "manager" : "worker"));
      place_ = Place::member;
      answer({});
    });
  });
}

void RoleMachine::restore() {
  change_ = Role::restoring;
  perform_all({Kind::unpack_backup}, [this](const Result<void>& unpacked) {
    if (!unpacked) return answer(unpacked);
    come_back([this](const Result<void>& back) {
      if (!back) return abandon(back.refusal());
      answer({});
    });
  });
}

void RoleMachine::unlock() {
  if (place_ != Place::locked) return answer(Refusal{Errc::conflict, "swarm is not locked"});
  change_ = Role::unlocking;
  perform_all({Kind::check_key}, [this](const Result<void>& fits) {
    if (!fits) return answer(fits);
    resume(then_answer());
  });
}

// The tasks go before the folder. After a crash in between, the node is still a member, and can leave again.
void RoleMachine::leave(const RoleRequest& request) {
  if (place_ == Place::outside) return answer(not_in_a_swarm());
  if (place_ == Place::locked && !request.force) return answer(Refusal{Errc::unavailable, kLeavesLocked});
  if (managing_ && !request.force)
    return perform(effect(Kind::count_managers), [this](const EffectResult& counted) {
      answer(manager_may_not_leave(counted.managers, counted.reachable));
    });
  change_ = Role::leaving;
  log(Level::info, place_ == Place::locked ? fmt::format("swarm: leaving while locked asked_by={:?}", request.asked_by)
                                           : fmt::format("swarm: leaving swarm={} asked_by={:?}",
                                                         member_.file.cluster_id, request.asked_by));
  const Then clear = [this](const Result<void>&) {
    place_ = Place::outside;
    perform_all({Kind::remove_tasks}, [this](const Result<void>&) { forget(then_answer()); });
  };
  if (!running_) return clear({});
  perform_all({Kind::say_goodbye}, [this, clear](const Result<void>&) {
    place_ = Place::outside;
    stop_member(clear);
  });
}

void RoleMachine::shut_down() {
  stopped_ = true;
  if (!running_) return answer({});
  stop_member(then_answer());
}

// ---- a forced new cluster ------------------------------------------------------------------------------------------

// The other managers are lost. This one continues alone with all services.
void RoleMachine::force_new_cluster() {
  if (!managing_) return answer(Refusal{Errc::unavailable, "--force-new-cluster needs a manager of that swarm"});
  perform(effect(Kind::inspect_log), [this](const EffectResult& seen) {
    if (!seen.outcome) return answer(seen.outcome);
    if (seen.log.is_incomplete)
      return answer(Refusal{
          Errc::conflict, "this manager has not received the whole log yet; use another manager, or restore a backup"});
    perform(effect(Kind::choose_address), [this](const EffectResult& chosen) {
      if (!chosen.outcome) return answer(chosen.outcome);
      if (!member_.file.restore) return restart_alone(*chosen.file);
      confirm_restore(*chosen.file);
    });
  });
}

// On a restored manager, the request declares that the swarm of its backup is lost.
void RoleMachine::confirm_restore(NodeFile next) {
  next.restore = member_.file.restore;
  if (next.restore->status.mode == RestoreMode::drill) return answer(Refusal{Errc::conflict, kDrillReplacesNothing});
  const bool gives_way = next.restore->status.gives_way();
  next.restore->status.mode = RestoreMode::replace;
  next.restored = true;  // so that a crash after the next write ends in the same way
  if (!gives_way) return restart_alone(next);
  RoleEffect ask{.kind = Kind::find_working, .managers = next.restore->former};
  std::erase_if(ask.managers, [this](const auto& manager) { return manager.addr() == member_.file.manager_addr; });
  perform(std::move(ask), [this, next = std::move(next)](const EffectResult& found) {
    if (!found.outcome) return answer(found.outcome);
    if (!found.working.empty()) return answer(swarm_still_works(found.working));
    restart_alone(next);
  });
}

// If that fails, for example because nothing can listen at the new address, the manager continues as it was.
void RoleMachine::restart_alone(const NodeFile& next) {
  const Then restarted = [this](const Result<void>& outcome) {
    if (outcome) return mark_founded(then_answer());
    write(member_.file, [this, outcome](const Result<void>& written) {
      if (!written) return answer(written);
      restart(LogStart::resume, [this, outcome](const Result<void>& back) { answer(back ? outcome : back); });
    });
  };
  suspend([this, next, restarted](const Result<void>&) {
    write(next, [this, restarted](const Result<void>& written) {
      if (!written) return restarted(written);
      restart(LogStart::found_anew, restarted);
    });
  });
}

// ---- new addresses -------------------------------------------------------------------------------------------------

void RoleMachine::reconnect() {
  if (place_ == Place::outside) return answer(not_in_a_swarm());
  if (place_ == Place::locked || managing_)
    return answer(invalid("This node is a manager. Managers are told by the manager that replaces their swarm"));
  if (suspended_) return answer(Refusal{Errc::unavailable, "this node cannot restart; its daemon's log says why"});
  perform(effect(Kind::find_manager), [this](const EffectResult& found) {
    if (!found.outcome) return answer(found.outcome);
    if (!member_.attending || !member_.why_no_leader.empty()) return restart_with(found.manager);
    perform(effect(Kind::find_working), [this, manager = found.manager](const EffectResult& own) {
      if (!own.outcome) return answer(own.outcome);
      if (own.working.empty()) return restart_with(manager);
      answer(Refusal{Errc::conflict, "this node has a working manager, and stays with it"});
    });
  });
}

// `manager` has no id. It replaces the one of an earlier request.
void RoleMachine::restart_with(const wire::ManagerAddress& manager) {
  suspend([this, manager](const Result<void>&) {
    NodeFile next = member_.file;
    std::erase_if(next.managers, [](const wire::ManagerAddress& known) { return known.node_id().empty(); });
    next.managers.push_back(manager);
    write(next, [this](const Result<void>& written) {
      restart(LogStart::resume, [this, written](const Result<void>& back) { answer(back ? written : back); });
    });
  });
}

// Sockets, the session and Raft's peers depend on the address, so both halves restart. If that fails, the node is
// halted with its old address, and the next request tries again.
void RoleMachine::follow_address() {
  if (place_ != Place::member) return answer({});
  perform(effect(Kind::follow_interface), [this](const EffectResult& moved) {
    if (!moved.file && !suspended_) return answer({});
    const NodeFile file = moved.file.value_or(member_.file);
    const Then ended = [this, file, is_first_attempt = !suspended_](const Result<void>& outcome) {
      if (outcome)
        log(Level::info, fmt::format("swarm: address changed interface={} address={} data_path={}", file.interface,
                                     file.addr, file.data_path_addr));
      else if (is_first_attempt)
        log(Level::error, fmt::format("swarm: cannot use the new address, retrying address={} error={:?}", file.addr,
                                      outcome.refusal().text));
      answer(outcome);
    };
    suspend([this, file, ended](const Result<void>&) {
      NodeFile next = file;
      next.managers = member_.file.managers;
      next.restore = member_.file.restore;
      write(next, [this, ended](const Result<void>& written) {
        if (!written) return ended(written);
        restart(LogStart::resume, ended);
      });
    });
  });
}

}  // namespace skein::plan
