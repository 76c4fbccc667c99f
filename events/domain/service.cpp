#include "events/domain/service.h"

#include <set>
#include <utility>

#include "events/domain/canary.h"
#include "events/domain/erased_values.h"
#include "events/domain/image_pins.h"
#include "events/domain/image_reference.h"
#include "events/domain/sequence.h"
#include "events/domain/service_dirty.h"
#include "events/domain/spec/service_spec.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/stamp.h"

namespace skein::service {
namespace {

void set_auth(ServiceSpec& spec, const std::string& digest) {
  if (!spec.task().has_container()) return;
  ContainerSpec& container = *spec.mutable_task()->mutable_container();
  container.clear_pull();
  if (!digest.empty()) container.mutable_pull()->set_auth_payload(digest);
}

// Replicas are one unless said otherwise: a spec without a mode is a replicated service of one.
void fill_mode(ServiceSpec& spec) {
  if (spec.mode_case() == ServiceSpec::MODE_NOT_SET) spec.mutable_replicated()->set_replicas(1);
}

Refusal not_found(const Service& state, const std::string& asked_for) {
  return {Errc::not_found, "service " + (state.id().empty() ? asked_for : state.id()) + " not found"};
}

Refusal no_previous(const Service& state) {
  return {Errc::failed_precondition, "service " + state.id() + " does not have a previous spec"};
}

Result<void> check_kept(const ServiceSpec& now, const ServiceSpec& wanted) {
  const bool legacy_changed = !same_list(now.networks(), wanted.networks());
  if (legacy_changed && same_list(now.task().networks(), wanted.task().networks()))
    return Refusal{Errc::unimplemented, "networks must be migrated to TaskSpec before being changed"};
  if (now.mode_case() != wanted.mode_case()) return Refusal{Errc::unimplemented, "service mode change is not allowed"};
  if (now.name() != wanted.name()) return Refusal{Errc::unimplemented, "renaming services is not supported"};
  return {};
}

// A client cannot see pins, so it has missed nothing if only they have changed.
std::uint64_t set_by_user_at(const Service& state) {
  return state.user_spec_version() != 0 ? state.user_spec_version() : state.spec_version();
}

bool says_the_same(ServiceSpec a, ServiceSpec b) {
  set_auth(a, {});
  set_auth(b, {});
  if (a.task().has_container() && b.task().has_container() && !task_specs_differ(a.task(), b.task()))
    for (ServiceSpec* spec : {&a, &b}) spec->mutable_task()->mutable_container()->clear_pin();
  return same(a, b);
}

Event progressed(const Service& state, const UpdateStatus& status) {
  Event event = event_for(state.id());
  *event.mutable_service_update_progressed()->mutable_status() = status;
  return event;
}

// A roll-out that began again after a change of scale or labels would not see the failures of its starting tasks.
bool continues_roll_out(const Service& state, const ServiceSpec& wanted) {
  const bool keeps_canary = state.canary().active() && canary::policy_of(wanted);  // it sets the status itself
  return state.update_status().state() == UpdateStatus::UPDATING && !keeps_canary &&
         !tasks_differ(state.spec(), wanted);
}

Result<Decision> update(const Service& state, const UpdateService& command, const Endpoint& endpoint,
                        const DecideContext& context) {
  ServiceSpec wanted = command.spec();
  fill_mode(wanted);
  image_pins::drop_outdated(wanted);
  if (auto whole = check_not_erased(wanted); !whole) return whole.refusal();
  if (auto kept = check_kept(state.spec(), wanted); !kept) return kept.refusal();
  if (command.auth_from() == UpdateService::PREVIOUS_SPEC && !state.has_previous_spec()) return no_previous(state);
  if (auto in_sequence = check_sequence(command.expected_revision(), set_by_user_at(state), state.revision());
      !in_sequence)
    return in_sequence.refusal();
  Decision decision;
  const bool brings_auth = !command.registry_auth().empty();
  set_auth(wanted,
           brings_auth ? detach_into(decision, command.registry_auth(), context.rng) : inherited_auth(state, command));
  const bool keeps_previous = state.canary().active() || says_the_same(wanted, state.spec());
  const std::string& dropped = auth_of(keeps_previous ? state.spec() : state.previous_spec());
  const std::string& kept = auth_of(keeps_previous ? state.previous_spec() : state.spec());
  const bool orphaned = dropped != auth_of(wanted) && dropped != kept;
  Event event = event_for(state.id());
  event.mutable_service_updated()->set_keeps_previous(keeps_previous);
  const bool forced = wanted.task().force_update() > state.spec().task().force_update();
  event.mutable_service_updated()->set_keeps_run(command.skips_run() ? is_job(wanted) : cron_of(wanted) && !forced);
  event.mutable_service_updated()->set_skips_run(command.skips_run() && is_job(wanted) && !cron_of(wanted));
  *event.mutable_service_updated()->mutable_spec() = wanted;
  *event.mutable_service_updated()->mutable_endpoint() = endpoint;
  decision.events.push_back(std::move(event));
  if (continues_roll_out(state, wanted)) decision.events.push_back(progressed(state, state.update_status()));
  if (!command.skips_canary()) canary::follow_update(state, wanted, context.now.ns, false, decision);
  if (orphaned) erase_payload(dropped, decision);
  return decision;
}

Event rolled_back(const Service& state, const Endpoint& endpoint, bool automatic) {
  Event event = event_for(state.id());
  *event.mutable_service_rolled_back()->mutable_endpoint() = endpoint;
  event.mutable_service_rolled_back()->set_automatic(automatic);
  event.mutable_service_rolled_back()->set_keeps_run(cron_of(state.previous_spec()).has_value());
  return event;
}

UpdateStatus rollback_started(std::int64_t started_at_ns, const std::string& message) {
  UpdateStatus status;
  status.set_state(UpdateStatus::ROLLBACK_STARTED);
  status.set_started_at_ns(started_at_ns);
  status.set_message(message);
  return status;
}

Result<Decision> roll_back(const Service& state, const UpdateService& command, const Endpoint& endpoint,
                           const DecideContext& context) {
  if (!state.has_previous_spec()) return no_previous(state);
  if (auto in_sequence = check_sequence(command.expected_revision(), state.spec_version(), state.revision());
      !in_sequence)
    return in_sequence.refusal();
  Decision decision;
  if (auto whole = check_not_erased(state.previous_spec()); !whole) return whole.refusal();
  decision.events.push_back(rolled_back(state, endpoint, false));
  if (!is_job(state.spec()))
    decision.events.push_back(progressed(state, rollback_started(context.now.ns, "manually requested rollback")));
  return decision;
}

void run_job_again(Service& state, const RecordHead& head) {
  if (!is_job(state.spec())) return;
  JobStatus& job = *state.mutable_job_status();
  job.set_iteration(job.iteration() + 1);
  job.clear_skipped();
  job.set_last_execution_ns(head.at_ns);
}

void fold(Service& state, const ServiceCreated& created, const RecordHead& head) {
  *state.mutable_spec() = created.spec();
  *state.mutable_endpoint() = created.endpoint();
  state.set_spec_version(head.index);
  if (is_job(created.spec())) state.mutable_job_status()->set_last_execution_ns(head.at_ns);
  if (created.skips_run()) state.mutable_job_status()->set_skipped(true);
}

void fold(Service& state, const ServiceUpdated& updated, const RecordHead& head) {
  state.set_user_spec_version(updated.refreshes() ? set_by_user_at(state) : 0);
  if (!updated.keeps_previous()) {
    state.mutable_previous_spec()->Swap(state.mutable_spec());
    state.set_previous_spec_version(state.spec_version());
  }
  *state.mutable_spec() = updated.spec();
  *state.mutable_endpoint() = updated.endpoint();
  state.set_spec_version(head.index);
  state.clear_update_status();
  state.clear_canary();
  if (!updated.keeps_run()) run_job_again(state, head);
  if (updated.skips_run()) state.mutable_job_status()->set_skipped(true);
}

void fold(Service& state, const ServiceRolledBack& rolled, const RecordHead& head) {
  state.clear_user_spec_version();
  state.mutable_previous_spec()->Swap(state.mutable_spec());
  state.set_previous_spec_version(state.spec_version());
  state.set_spec_version(head.index);
  *state.mutable_endpoint() = rolled.endpoint();
  state.clear_update_status();
  state.clear_canary();
  if (!rolled.keeps_run()) run_job_again(state, head);
  if (!rolled.automatic()) return;
  state.clear_previous_spec();  // the spec that failed is not one to go back to
  state.clear_previous_spec_version();
}

}  // namespace

const std::string& auth_of(const ServiceSpec& spec) { return spec.task().container().pull().auth_payload(); }

std::string auth_for(const ServiceSpec& spec, std::string_view image) {
  return registry_of(image) == registry_of(spec.task().container().image()) ? auth_of(spec) : std::string{};
}

std::string inherited_auth(const Service& state, const UpdateService& command) {
  return auth_for(command.auth_from() == UpdateService::PREVIOUS_SPEC ? state.previous_spec() : state.spec(),
                  command.spec().task().container().image());
}

bool is_global(const ServiceSpec& spec) { return spec.has_global() || spec.has_global_job(); }

bool is_replicated(const ServiceSpec& spec) { return !is_global(spec); }

bool is_job(const ServiceSpec& spec) { return spec.has_replicated_job() || spec.has_global_job(); }

bool has_one_slot(const ServiceSpec& spec) {
  return spec.replicated().replicas() == 1 || spec.replicated_job().total_completions() == 1;
}

const google::protobuf::RepeatedPtrField<NetworkAttachmentConfig>& networks(const ServiceSpec& spec) {
  return spec.task().networks().empty() ? spec.networks() : spec.task().networks();
}

const ServiceSpec& target_spec(const Service& state, const UpdateService& command) {
  return command.rollback() ? state.previous_spec() : command.spec();
}

Result<Decision> decide(const Service& state, const CreateService& command, const Endpoint& endpoint,
                        const DecideContext& context) {
  ServiceSpec wanted = command.spec();
  fill_mode(wanted);
  if (auto valid = validate(wanted); !valid) return valid.refusal();
  image_pins::drop_outdated(wanted);
  if (auto whole = check_not_erased(wanted); !whole) return whole.refusal();
  if (state.revision() != 0) {
    return Refusal{Errc::already_exists,
                   "name conflicts with an existing object: service " + wanted.name() + " already exists"};
  }
  Decision decision;
  const bool brings_auth = !command.registry_auth().empty();
  set_auth(wanted, brings_auth ? detach_into(decision, command.registry_auth(), context.rng) : std::string{});
  Event event = event_for(state.id());
  event.mutable_service_created()->set_skips_run(command.skips_run() && is_job(wanted) && !cron_of(wanted));
  *event.mutable_service_created()->mutable_spec() = std::move(wanted);
  *event.mutable_service_created()->mutable_endpoint() = endpoint;
  decision.events.push_back(std::move(event));
  return decision;
}

Result<Decision> decide(const Service& state, const UpdateService& command, const Endpoint& endpoint,
                        const DecideContext& context) {
  if (!command.rollback()) {
    ServiceSpec wanted = command.spec();
    fill_mode(wanted);
    if (auto valid = validate(wanted); !valid) return valid.refusal();
  }
  if (state.revision() == 0) return not_found(state, command.service_id());
  return command.rollback() ? roll_back(state, command, endpoint, context) : update(state, command, endpoint, context);
}

Result<Decision> decide(const Service& state, const RemoveService& command, const DecideContext&) {
  if (state.revision() == 0) return not_found(state, command.service_id());
  if (command.expected_revision() != 0)
    if (auto in_sequence = check_sequence(command.expected_revision(), set_by_user_at(state), state.revision());
        !in_sequence)
      return in_sequence.refusal();
  Decision decision;
  Event event = event_for(state.id());
  event.mutable_service_removed();
  decision.events.push_back(std::move(event));
  for (const std::string& digest : std::set{auth_of(state.spec()), auth_of(state.previous_spec())})
    erase_payload(digest, decision);
  return decision;
}

Result<Decision> progress(const Service& state, const UpdateStatus& status) {
  if (state.revision() == 0) return not_found(state, state.id());
  Decision decision;
  UpdateStatus as_logged = status;
  as_logged.set_failed_task(state.update_status().failed_task());  // the log may have dropped it
  if (!same(as_logged, state.update_status())) decision.events.push_back(progressed(state, status));
  return decision;
}

Result<Decision> roll_back_automatically(const Service& state, const Endpoint& endpoint, const std::string& message,
                                         const DecideContext& context) {
  if (state.revision() == 0) return not_found(state, state.id());
  if (!state.has_previous_spec()) return no_previous(state);
  if (auto whole = check_not_erased(state.previous_spec()); !whole) return whole.refusal();
  const std::int64_t began = state.update_status().started_at_ns();
  Decision decision;
  decision.events.push_back(rolled_back(state, endpoint, true));
  decision.events.push_back(progressed(state, rollback_started(began != 0 ? began : context.now.ns, message)));
  canary::follow_rollback(state, message, decision);
  if (auth_of(state.spec()) != auth_of(state.previous_spec())) erase_payload(auth_of(state.spec()), decision);
  return decision;
}

Result<Decision> refresh(const Service& state, const ServiceSpec& pinned) {
  if (state.revision() == 0) return not_found(state, state.id());
  Decision decision;
  if (same(pinned, state.spec())) return decision;
  ServiceUpdated& updated = *decision.events.emplace_back(event_for(state.id())).mutable_service_updated();
  *updated.mutable_spec() = pinned;
  *updated.mutable_endpoint() = state.endpoint();
  updated.set_keeps_run(is_job(pinned));
  updated.set_refreshes(true);
  const UpdateStatus::State update = state.update_status().state();
  // The present spec of an unfinished update may be the one that fails, so a rollback must not return to it.
  updated.set_keeps_previous(state.canary().active() || update == UpdateStatus::UPDATING ||
                             update == UpdateStatus::PAUSED);
  if (state.canary().active())  // it begins again, for which it needs a later time of its start
    canary::follow_update(state, pinned, state.updated_at_ns() + 1, true, decision);
  else if (!updated.keeps_previous() && auth_of(state.previous_spec()) != auth_of(pinned))
    erase_payload(auth_of(state.previous_spec()), decision);
  return decision;
}

Result<Decision> run_on_schedule(const Service& state, std::int64_t due_at_ns) {
  if (state.revision() == 0) return not_found(state, state.id());
  Decision decision;
  if (!is_job(state.spec()) || state.job_status().last_execution_ns() >= due_at_ns) return decision;
  Event event = event_for(state.id());
  event.mutable_service_job_due()->set_due_at_ns(due_at_ns);
  decision.events.push_back(std::move(event));
  return decision;
}

bool repeats_spec(const Service& state, const ServiceUpdated& updated) {
  return updated.keeps_previous() && !updated.refreshes() &&
         (!state.canary().active() || says_the_same(updated.spec(), state.spec()));
}

void evolve(Service& state, const Event& event, const RecordHead& head) {
  switch (event.body_case()) {
    case Event::kServiceCreated:
      stamp_created(state, event.id(), head);
      return fold(state, event.service_created(), head);
    case Event::kServiceUpdated:
      fold(state, event.service_updated(), head);
      break;
    case Event::kServiceRolledBack:
      fold(state, event.service_rolled_back(), head);
      break;
    case Event::kServiceUpdateProgressed:
      *state.mutable_update_status() = event.service_update_progressed().status();
      break;
    case Event::kServiceCanaryProgressed:
      *state.mutable_canary() = event.service_canary_progressed().canary();
      state.mutable_canary()->set_index(head.index);
      break;
    case Event::kServiceJobDue:
      run_job_again(state, head);
      break;
    case Event::kServiceRemoved:
      break;
    default:
      CHECK(false, "not an event of a service");
  }
  stamp_changed(state, head);
}

}  // namespace skein::service
