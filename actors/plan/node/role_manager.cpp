// RoleMachine: the manager half starts and ends as the node's certificate says, while containers keep running.
#include <fmt/format.h>

#include <limits>
#include <utility>

#include "actors/plan/node/role_machine.h"

namespace skein::plan {

// Starts the next change that no user has asked for. False: there is none.
bool RoleMachine::follow_role() {
  constexpr LogIndex kAfterAllRecords{std::numeric_limits<std::uint64_t>::max()};
  const bool should_manage = certificate_.role == MANAGER && !member_.removed && !retired_;
  if (const std::optional<RoleRequest> retire = std::exchange(retire_, std::nullopt)) {
    serving_ = retire->id;
    const Then ended = [this](const Result<void>& outcome) {
      retired_ = static_cast<bool>(outcome);
      answer(outcome);
    };
    if (managing_)
      end_managing(retire->certificate, ended);
    else
      ended({});
  } else if (managing_ && std::exchange(inspect_due_, false)) {
    inspect();
  } else if (managing_ && !should_manage) {
    end_managing({WORKER, certificate_.term, kAfterAllRecords}, [](const Result<void>&) {});
  } else if (!managing_ && should_manage && !retry_due_) {
    promote();
  } else {
    return false;
  }
  return true;
}

void RoleMachine::store_news() {
  perform_all(managing_ ? std::vector{Kind::introduce_managers} : std::vector<Kind>{}, [this](const Result<void>&) {
    unsaved_ = false;
    write(member_.file, [this](const Result<void>& written) {
      if (!written) log(Level::error, fmt::format("swarm: cannot write node file error={:?}", written.refusal().text));
    });
  });
}

// After a log that was left behind is closed, promote() moves it aside and starts with an empty one.
void RoleMachine::inspect() {
  perform(effect(Kind::inspect_log), [this](const EffectResult& seen) {
    std::vector<Kind> effects;
    if (seen.log.predates_demotion) effects.push_back(Kind::renew_certificate);
    if (seen.log.left_behind) {
      change_ = Role::demoting;
      managing_ = false;
      effects.insert(effects.end(), {Kind::stop_manager, Kind::close_log});
    }
    perform_all(std::move(effects), [](const Result<void>&) {});
  });
}

void RoleMachine::promote() {
  change_ = Role::promoting;
  start_managing(LogStart::resume, [this](const Result<void>& started) {
    if (started) return log(Level::info, "swarm: role changed role=manager");
    log(Level::error, fmt::format("swarm: cannot become a manager yet, retrying error={:?}", started.refusal().text));
    retry_due_ = output_.wants_retry = true;
  });
}

// After a failure the log is closed.
void RoleMachine::start_managing(LogStart start, const Then& then) {
  const Then ended = [this, then](const Result<void>& outcome) {
    if (!outcome) return perform_all({Kind::close_log}, [then, outcome](const Result<void>&) { then(outcome); });
    managing_ = inspect_due_ = true;
    then({});
  };
  open_log([this, start, ended](const Result<void>& opened) {
    if (!opened) return ended(opened);
    run_manager(start, ended);
  });
}

// A log that a new cluster has left behind is moved aside, and an empty one is opened in its place.
void RoleMachine::open_log(const Then& then) {
  perform(effect(Kind::open_log), [this, then](const EffectResult& opened) {
    if (!opened.outcome) return then(opened.outcome);
    if (!opened.log.left_behind) return perform_all({Kind::listen}, then);
    perform_all({Kind::close_log, Kind::remove_position_file, Kind::keep_log_aside},
                [this, then](const Result<void>& moved) {
                  if (!moved) return then(moved);
                  open_log(then);
                });
  });
}

// A restore that does not replace its swarm continues apart from it, and starts no epoch (restore_rules.h). Repeating
// the preparation after a crash is safe. mark_founded() stores its result.
void RoleMachine::run_manager(LogStart start, const Then& then) {
  const auto run = [this, then](LogStart how) {
    perform({.kind = Kind::start_manager, .file = member_.file, .start = how},
            [then](const EffectResult& started) { then(started.outcome); });
  };
  if (start != LogStart::found_anew || !member_.file.restore) return run(start);
  perform(effect(Kind::prepare_restored), [this, then, run](const EffectResult& prepared) {
    if (!prepared.outcome) return then(prepared.outcome);
    member_.file.restore = prepared.restore;
    run(prepared.restore ? LogStart::resume : LogStart::found_anew);
  });
}

// The log is dropped only if Raft does not count on it: not if this node was added again after `as_of`. That does not
// hold for the log of a replaced cluster. The log is inspected after the manager has stopped, when it cannot change.
void RoleMachine::end_managing(const Certified& as_of, const Then& then) {
  change_ = Role::demoting;
  managing_ = false;
  perform_all({Kind::stop_manager}, [this, as_of, then](const Result<void>&) {
    perform({.kind = Kind::inspect_log, .certificate = as_of}, [this, then](const EffectResult& seen) {
      perform_all({Kind::close_log}, [this, then, seen](const Result<void>&) {
        if (!seen.outcome) return then(seen.outcome);
        const bool is_old = seen.log.left_behind || seen.log.replaced;
        if (!is_old && seen.log.has_member) return then(Refusal{Errc::unavailable, "demotion postponed"});
        drop_log(is_old, then);
      });
    });
  });
}

// The position file goes first, because a daemon that finds it without the log refuses to start. The key goes last.
void RoleMachine::drop_log(bool keep, const Then& then) {
  std::vector effects{Kind::remove_position_file, Kind::remove_log, Kind::remove_data_key};
  if (keep) effects.insert(effects.begin() + 1, Kind::keep_log_aside);
  perform_all(std::move(effects), [this, then](const Result<void>& dropped) {
    if (dropped)
      log(Level::info, "swarm: role changed role=worker");
    else
      log(Level::error, fmt::format("log: cannot move the old log, retrying error={:?}", dropped.refusal().text));
    then(dropped);
  });
}

}  // namespace skein::plan
