#include "events/domain/canary.h"

#include <algorithm>
#include <utility>

#include "events/domain/sequence.h"
#include "events/domain/service_dirty.h"
#include "events/domain/stamp.h"

namespace skein::canary {
namespace {

void add_canary_event(const Service& state, Canary canary, Decision& decision) {
  canary.clear_index();
  Event& event = decision.events.emplace_back(event_for(state.id()));
  *event.mutable_service_canary_progressed()->mutable_canary() = std::move(canary);
}

// Figures of different shares cannot be added, so the step begins again. A larger share waits for its tasks.
void follow_changed_step(const Step& before, const Step& after, Canary& canary) {
  if (before.percent == after.percent) return;
  canary.set_percent(std::min(canary.percent(), after.percent));
  if (canary.phase() == Canary::STARTING) return;
  canary.set_phase(Canary::STARTING);
  set_message(canary, "the step begins again with another share");
}

}  // namespace

void set_message(Canary& canary, std::string message, Canary::Reason reason) {
  canary.set_message(std::move(message));
  canary.set_reason(reason);
}

const Step& step_of(const Canary& canary, const Policy& policy) {
  return policy.steps[std::min<std::size_t>(canary.step(), policy.steps.size() - 1)];
}

bool has_task(const Service& service, const Task& task) {
  return service.canary().active() && task.spec_version() > service.canary().baseline_version();
}

bool needs_other_tasks(const ServiceSpec& before, const ServiceSpec& after) {
  SpecVersion born_with;
  born_with.set_version(1);
  *born_with.mutable_spec() = before;
  Service now;
  *now.mutable_spec() = after;
  return tasks_dirty(born_with, now) && !only_placement_differs(born_with, now);
}

const ServiceSpec& baseline_spec(const Service& state) {
  return state.canary().active() ? state.previous_spec() : state.spec();
}

bool is_needed(const Service& state, const ServiceSpec& wanted) {
  return policy_of(wanted) && needs_other_tasks(baseline_spec(state), wanted);
}

void follow_update(const Service& state, const ServiceSpec& wanted, std::int64_t now_ns, bool refreshes,
                   Decision& decision) {
  const std::optional<Policy> policy = policy_of(wanted);
  if (!policy || !is_needed(state, wanted)) return;
  const bool is_active = state.canary().active();
  const bool has_failed = is_active && state.canary().phase() == Canary::FAILED;
  Canary canary = state.canary();
  UpdateStatus status = state.update_status();
  if (!is_active || (needs_other_tasks(state.spec(), wanted) && !(has_failed && refreshes))) {
    canary.Clear();
    canary.set_active(true);
    canary.set_baseline_version(is_active ? state.previous_spec_version() : state.spec_version());
    set_message(canary, "new tasks are starting");
    status.Clear();
    status.set_state(UpdateStatus::UPDATING);
    status.set_started_at_ns(now_ns);
    status.set_message("update in progress");
  } else if (const std::optional<Policy> before = policy_of(state.spec()); before && !has_failed) {
    follow_changed_step(step_of(canary, *before), step_of(canary, *policy), canary);
  }
  add_canary_event(state, std::move(canary), decision);
  *decision.events.emplace_back(event_for(state.id())).mutable_service_update_progressed()->mutable_status() = status;
}

void follow_rollback(const Service& state, const std::string& why, Decision& decision) {
  if (!state.has_canary()) return;
  Canary canary = state.canary();
  if (canary.phase() != Canary::FAILED) set_message(canary, why);
  canary.set_phase(Canary::FAILED);
  canary.set_active(false);
  canary.clear_percent();
  add_canary_event(state, std::move(canary), decision);
}

Result<Decision> decide(const Service& state, const PromoteService& command) {
  if (state.revision() == 0) return Refusal{Errc::not_found, "service " + command.service_id() + " not found"};
  if (!Canary::Order_IsValid(command.order())) return Refusal{Errc::invalid, "the order for the canary is not known"};
  Canary canary = state.canary();
  if (!canary.active() || canary.phase() == Canary::FAILED)
    return Refusal{Errc::failed_precondition, "service " + state.spec().name() + " has no canary under way" +
                                                  (state.has_canary() ? "; " + words(canary) : "")};
  if (command.expected_revision() != 0)
    if (auto in_sequence = check_sequence(command.expected_revision(), state.spec_version(), state.revision());
        !in_sequence)
      return in_sequence.refusal();
  if (canary.order() == Canary::REJECT && command.order() != Canary::REJECT)
    return Refusal{Errc::failed_precondition, "the canary of service " + state.spec().name() + " was rejected"};
  canary.set_order(command.order() == Canary::NONE ? Canary::NEXT_STEP : command.order());
  Decision decision;
  add_canary_event(state, std::move(canary), decision);
  return decision;
}

Result<Decision> progress(const Service& state, const Canary& next) {
  Decision decision;
  if (state.canary().active() && state.canary().index() == next.index()) add_canary_event(state, next, decision);
  return decision;
}

std::string words(const Canary& canary) {
  switch (canary.phase()) {
    case Canary::PASSED:
      return "canary passed: " + canary.message();
    case Canary::FAILED:
      return (canary.active() ? "canary failed: " : "rolled back: ") + canary.message();
    case Canary::SKIPPED:
      return "canary skipped: " + canary.message();
    default:
      return "canary: " + canary.message();
  }
}

UpdateStatus status_for_clients(const Service& service) {
  UpdateStatus status = service.update_status();
  if (!service.has_canary()) return status;
  const Canary& canary = service.canary();
  const bool is_rolled_back = canary.phase() == Canary::FAILED && !canary.active();
  const bool is_stuck = status.state() == UpdateStatus::PAUSED || status.state() == UpdateStatus::ROLLBACK_PAUSED;
  const bool says_more = is_stuck || (!canary.active() && !is_rolled_back);
  status.set_message((says_more ? status.message() + "; " : "") + words(canary));
  if (is_rolled_back) status.set_state(UpdateStatus::ROLLBACK_PAUSED);
  return status;
}

}  // namespace skein::canary
