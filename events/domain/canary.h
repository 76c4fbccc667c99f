// The canary of a service: its part of the service aggregate (docs/dev/design/canary.md).
//
//   UpdateService  -> ServiceUpdated, ServiceCanaryProgressed, ServiceUpdateProgressed   it begins, or goes on
//   PromoteService -> ServiceCanaryProgressed                                            a user's order
//   (planner)         ServiceCanaryProgressed                                            a step or a verdict
//
// Setting a spec clears Service.canary, so a canary that goes on is logged again in the same record. While it is
// active, the previous spec is the baseline and stays so. Pure: any thread.
#pragma once
#include <cstdint>
#include <string>

#include "events/domain/decision.h"
#include "events/domain/spec/canary_labels.h"
#include "events/proto/canary.pb.h"
#include "events/proto/state.pb.h"

namespace skein::canary {

void set_message(Canary& canary, std::string message, Canary::Reason reason = Canary::NO_REASON);

// The step that the canary is in; the last one if the label has lost steps since.
const Step& step_of(const Canary& canary, const Policy& policy);

// Was the task created for the active canary, or for one that it has replaced?
bool has_task(const Service& service, const Task& task);

// Would tasks of `before` run another program, or the same one in another way, than those of `after`?
bool needs_other_tasks(const ServiceSpec& before, const ServiceSpec& after);
// The spec of the tasks that a canary is, or would be, compared with.
const ServiceSpec& baseline_spec(const Service& state);
// Whether an update to `wanted` begins a canary, or keeps one.
bool is_needed(const Service& state, const ServiceSpec& wanted);

// Adds the events that follow the ServiceUpdated that sets `wanted`. A canary that has failed begins again only for
// other tasks, and not for other contents of secrets and configs (`refreshes`).
void follow_update(const Service& state, const ServiceSpec& wanted, std::int64_t now_ns, bool refreshes,
                   Decision& decision);
// Adds the event that follows an automatic ServiceRolledBack. `why`: the message of its status.
void follow_rollback(const Service& state, const std::string& why, Decision& decision);

// Refused: not found; no canary is under way; another spec was set since expected_revision; an unknown order.
Result<Decision> decide(const Service& state, const PromoteService& command);
// Nothing if the canary has changed since `next` was made of it (Canary.index).
Result<Decision> progress(const Service& state, const Canary& next);

// The update's status with the canary's message. After a rollback its state is ROLLBACK_PAUSED, because the docker
// client exits with 0 in the other states of a rollback.
UpdateStatus status_for_clients(const Service& service);
// "canary failed: ...", "canary step 1 of 2: ..."
std::string words(const Canary& canary);

}  // namespace skein::canary
