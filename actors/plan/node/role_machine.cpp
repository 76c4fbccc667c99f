#include "actors/plan/node/role_machine.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "actors/plan/node/swarm_news.h"
#include "events/base/epoch.h"

namespace skein::plan {
namespace {

bool same_addresses(const std::vector<wire::ManagerAddress>& a, const std::vector<wire::ManagerAddress>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const auto& x, const auto& y) { return x.node_id() == y.node_id() && x.addr() == y.addr(); });
}

}  // namespace

// ---- inputs --------------------------------------------------------------------------------------------------------

void RoleMachine::request(RoleRequest request) {
  using Asked = RoleRequest::Kind;
  if (request.kind == Asked::shut_down) {
    refuse_requests();
    waiting_.push_back(std::move(request));
  } else if (ending_ || (request.kind == Asked::retire && (!running_ || retire_))) {
    answer(request.id, shutting_down());
  } else if (request.kind == Asked::retire) {
    retire_ = std::move(request);
  } else if (request.kind == Asked::follow_address && on_result_) {
    answer(request.id, {});
  } else {
    waiting_.push_back(std::move(request));
  }
  advance();
}

void RoleMachine::refuse_requests() {
  if (std::exchange(ending_, true)) return;
  for (const RoleRequest& waiting : std::exchange(waiting_, {})) answer(waiting.id, shutting_down());
}

void RoleMachine::finish(const EffectResult& result) {
  CHECK(on_result_ != nullptr, "no effect is outstanding");
  std::exchange(on_result_, nullptr)(result);
  advance();
}

// Only the leader names a role.
void RoleMachine::on_news(const wire::SwarmNews& news) {
  if (news.has_role()) {
    if (std::exchange(member_.warning, news.warning()) != news.warning() && !news.warning().empty())
      log(Level::warning, fmt::format("swarm: the leader reports a problem reason={:?}", news.warning()));
    member_.warnings = reasons::warnings(news.warnings(), news.warning());
    member_.why_no_leader.clear();
    member_.attending = true;
  } else if (!news.warning().empty() && std::exchange(member_.why_no_leader, news.warning()).empty()) {
    log(Level::warning, fmt::format("session: cannot reach a leader reason={:?}", news.warning()));
  }
  member_.removed = member_.removed || news.removed();
  std::vector<wire::ManagerAddress> managers = member_.file.managers;
  learn_managers(managers, news);
  if (!same_addresses(managers, member_.file.managers)) {
    member_.file.managers = std::move(managers);
    unsaved_ = true;
  }
  check_log();
}

void RoleMachine::set_certificate(const Certified& certificate) {
  certificate_ = certificate;
  retired_ = false;
  check_log();
}

void RoleMachine::check_log() {
  inspect_due_ = true;
  advance();
}

void RoleMachine::retry() {
  retry_due_ = false;
  advance();
}

Result<void> RoleMachine::admit_caller(const Certified& caller) {
  if (!member_.file.restore) return {};
  RestoreStatus& status = member_.file.restore->status;
  if (member_.file.restored && status.since == Term{})
    return Refusal{Errc::unavailable, "this manager is being restored from a backup"};
  // A manager that joined this one has forced a new cluster since.
  if (epoch_of(certificate_.term) > epoch_of(status.since)) return {};
  Result<void> may = may_call_restored(status, caller.role == MANAGER, caller.term);
  if (may && caller.role == MANAGER && !std::exchange(status.shared, true)) {
    unsaved_ = true;
    advance();
  }
  return may;
}

bool RoleMachine::on_former_managers(const std::vector<std::string>& working) {
  std::optional<RestoreNote>& restore = member_.file.restore;
  if (!restore || !restore->status.gives_way()) return false;
  if (working.empty()) return true;
  log(Level::warning,
      fmt::format("swarm: the swarm of this backup works; this manager continues as a drill managers={}",
                  fmt::join(working, ",")));
  restore->status.mode = RestoreMode::drill;
  unsaved_ = drill_due_ = true;
  advance();
  return false;
}

// That machine has this node's identity, so it cannot join as the other managers do. It is forgotten when another node
// gets its address.
bool RoleMachine::on_original(bool answers) {
  NodeFile& file = member_.file;
  const bool is_reused = std::ranges::any_of(file.managers, [&file](const wire::ManagerAddress& manager) {
    return manager.node_id() != file.node_id && manager.addr() == file.original_addr;
  });
  if (!std::exchange(member_.original_leads, answers && !is_reused) && member_.original_leads)
    log(Level::warning,
        fmt::format("swarm: the machine that made the backup still serves the old swarm addr={}", file.original_addr));
  if (!is_reused) return true;
  file.original_addr.clear();
  unsaved_ = true;
  advance();
  return false;
}

// ---- outputs -------------------------------------------------------------------------------------------------------

RoleOutput RoleMachine::take_output() { return std::exchange(output_, {}); }

Role RoleMachine::role() const {
  if (change_) return *change_;
  if (stopped_) return Role::stopped;
  if (place_ != Place::member) return place_ == Place::locked ? Role::locked : Role::outside;
  if (suspended_) return Role::halted;
  if (member_.removed) return Role::removed;
  return managing_ ? Role::manager : Role::worker;
}

RoleStatus RoleMachine::status() const {
  RoleStatus status;
  status.role = role();
  status.locked = place_ == Place::locked;
  status.ending = ending_;
  if (place_ == Place::member) status.member = suspended_ ? *suspended_ : member_;
  status.serves = place_ == Place::member && !suspended_;
  status.file = member_.file;
  return status;
}

// ---- what runs next ------------------------------------------------------------------------------------------------

// A change has ended when the handler of a result asks for no further effect.
void RoleMachine::advance() {
  while (!on_result_) {
    CHECK(serving_ == 0, "a change has ended without an answer");
    change_.reset();
    if (!start_next()) return;
  }
}

// Tasks that have started with a way out are removed, and the leader starts again as that of a drill.
void RoleMachine::begin_drill() {
  suspend([this](const Result<void>&) {
    perform_all({Kind::remove_tasks}, [this](const Result<void>&) {
      write(member_.file, [this](const Result<void>&) {  // after a failure, the majority is found again
        restart(LogStart::resume, [this](const Result<void>& outcome) {
          if (!outcome)
            log(Level::error, fmt::format("swarm: cannot continue as a drill error={:?}", outcome.refusal().text));
        });
      });
    });
  });
}

bool RoleMachine::start_next() {
  const bool is_drill = member_.file.restore && member_.file.restore->status.mode == RestoreMode::drill;
  if (std::exchange(drill_due_, false) && is_drill && running_ && !ending_) {
    begin_drill();
    return true;
  }
  if (running_ && unsaved_) {
    store_news();
    return true;
  }
  if (waiting_.empty()) return running_ && follow_role();
  const RoleRequest next = std::move(waiting_.front());
  waiting_.pop_front();
  serving_ = next.id;
  serve(next);
  return true;
}

void RoleMachine::perform(RoleEffect effect, OnResult on_result) {
  CHECK(on_result_ == nullptr, "an effect is outstanding");
  effect.request = serving_;
  output_.effect = std::move(effect);
  on_result_ = std::move(on_result);
}

void RoleMachine::perform_all(std::vector<Kind> kinds, const Then& then) {
  if (kinds.empty()) return then({});
  const Kind first = kinds.front();
  kinds.erase(kinds.begin());
  perform(effect(first), [this, rest = std::move(kinds), then](const EffectResult& result) {
    if (!result.outcome) return then(result.outcome);
    perform_all(rest, then);
  });
}

RoleEffect RoleMachine::effect(Kind kind) const {
  return {.kind = kind, .file = member_.file, .certificate = certificate_, .managers = member_.file.managers};
}

void RoleMachine::write(const NodeFile& file, const Then& then) {
  perform({.kind = Kind::write_node_file, .file = file}, [then](const EffectResult& result) { then(result.outcome); });
}

void RoleMachine::answer(std::uint64_t request, const Result<void>& outcome) {
  output_.answers.push_back({request, outcome, member_.file.node_id});
}

void RoleMachine::answer(const Result<void>& outcome) { answer(std::exchange(serving_, 0), outcome); }

RoleMachine::Then RoleMachine::then_answer() {
  return [this](const Result<void>& outcome) { answer(outcome); };
}

void RoleMachine::log(Level level, std::string text) { output_.lines.push_back({level, std::move(text)}); }

}  // namespace skein::plan
