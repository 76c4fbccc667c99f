#include "actors/plan/service/cause_onset.h"

#include <algorithm>

#include "actors/plan/placement/constraint.h"
#include "actors/plan/service/slots.h"
#include "events/domain/service.h"
#include "events/domain/service_dirty.h"
#include "events/domain/stamp.h"

namespace skein::plan {
namespace {

struct Involved {
  bool service = false, node = false, task = false;
};

Involved involved_in(Cause::Kind kind) {
  switch (kind) {
    case Cause::NODE_DRAINED:
    case Cause::NODE_DOWN:
    case Cause::NODE_RESOURCES:
      return {.node = true};
    case Cause::NODE_EXCLUDED:
    case Cause::NODE_ELIGIBLE:
      return {.service = true, .node = true};
    case Cause::SCALED_UP:
    case Cause::SCALED_DOWN:
    case Cause::SPEC_CHANGED:
    case Cause::JOB_RUN:
      return {.service = true};
    case Cause::TASK_ENDED:
    case Cause::TASK_STOPPED:
    case Cause::TASK_REPLACED:
      return {.task = true};
    default:
      return {};
  }
}

// nullopt: an object that the condition is about does not exist, so the condition does not hold.
std::optional<Circumstances> only_involved(Cause::Kind kind, const Circumstances& all) {
  const Involved involved = involved_in(kind);
  if ((involved.service && all.service == nullptr) || (involved.node && all.node == nullptr) ||
      (involved.task && all.task == nullptr))
    return std::nullopt;
  return Circumstances{involved.service ? all.service : nullptr, involved.node ? all.node : nullptr,
                       involved.task ? all.task : nullptr};
}

bool meets_constraints(const Circumstances& state) {
  return Constraints{state.service->spec().task().placement()}.satisfied_by(*state.node);
}

bool is_same_run(const Service& a, const Service& b) {
  return a.job_status().iteration() == b.job_status().iteration();
}

bool has_same_tasks(const Service& earlier, const Service& seen) {
  if (earlier.spec_version() == seen.spec_version()) return true;
  SpecVersion version;
  version.set_version(earlier.spec_version());
  *version.mutable_spec() = earlier.spec();
  return !tasks_dirty(version, seen);
}

bool condition_is_true(Cause::Kind kind, std::uint64_t position, const Circumstances& seen,
                       const Circumstances& state) {
  switch (kind) {
    case Cause::NODE_DRAINED:
      return state.node->spec().availability() == seen.node->spec().availability();
    case Cause::NODE_DOWN:
      return state.node->status().state() == NodeStatus::DOWN;
    case Cause::NODE_RESOURCES:
      return same(state.node->description().resources(), seen.node->description().resources());
    case Cause::NODE_EXCLUDED:
      return !meets_constraints(state);
    case Cause::NODE_ELIGIBLE:
      return state.node->status().state() == NodeStatus::READY &&
             state.node->spec().availability() == NodeSpec::ACTIVE && is_same_run(*state.service, *seen.service) &&
             meets_constraints(state);
    case Cause::SCALED_UP:
      return state.service->spec().replicated().replicas() >= position;
    case Cause::SCALED_DOWN:
      return state.service->spec().replicated().replicas() < position;
    case Cause::SPEC_CHANGED:
      return has_same_tasks(*state.service, *seen.service);
    case Cause::JOB_RUN:
      return is_same_run(*state.service, *seen.service);
    case Cause::TASK_ENDED:
      return ended(*state.task);
    case Cause::TASK_STOPPED:
      return !wanted(*state.task);
    default:
      return true;  // the task exists
  }
}

// The newest record that may have made the condition true.
std::uint64_t last_relevant_change(Cause::Kind kind, const Circumstances& state) {
  std::uint64_t index = state.task == nullptr ? 0 : state.task->revision();
  if (const Service* service = state.service)
    index = service::is_job(service->spec()) ? service->revision() : service->spec_version();
  if (const Node* node = state.node) {
    const bool set_by_user = kind == Cause::NODE_DRAINED && node->user_revision() != 0;
    index = std::max(index, set_by_user ? node->user_revision() : node->revision());
  }
  return index;
}

}  // namespace

bool has_onset(Cause::Kind kind) {
  const Involved involved = involved_in(kind);
  return involved.service || involved.node || involved.task;
}

std::uint64_t onset_of(Cause::Kind kind, std::uint64_t position, const Circumstances& seen,
                       const EarlierState& earlier) {
  std::optional<Circumstances> state = only_involved(kind, seen);
  if (!has_onset(kind) || !state || !condition_is_true(kind, position, seen, *state)) return 0;
  for (std::uint64_t index = last_relevant_change(kind, *state); index != 0;) {
    const std::optional<Circumstances> before = earlier(index, *state);
    if (!before) return 0;
    state = only_involved(kind, *before);
    // A service that was created with few replicas was not scaled down.
    if (!state) return kind == Cause::SCALED_DOWN ? 0 : index;
    if (!condition_is_true(kind, position, seen, *state)) return index;
    index = std::min(index - 1, last_relevant_change(kind, *state));
  }
  return 0;
}

}  // namespace skein::plan
