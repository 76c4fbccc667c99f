#include "actors/manager/retention/archived_state.h"

#include <functional>

#include "events/domain/erased_values.h"
#include "events/domain/settings.h"
#include "events/store/hidden_values.h"

namespace skein {
namespace {

void each_spec_in(Snapshot& state, const std::function<void(ServiceSpec&)>& visit) {
  for (Service& service : *state.mutable_services()) {
    if (service.has_spec()) visit(*service.mutable_spec());
    if (service.has_previous_spec()) visit(*service.mutable_previous_spec());
  }
  for (SpecVersion& version : *state.mutable_specs())
    if (version.has_spec()) visit(*version.mutable_spec());
}

void clear_commands_and_digest(Snapshot& state) {
  state.clear_commands();
  state.clear_command_fingerprints();
  state.clear_state_digest();
}

// A variable without a name is a value as a whole, and is not recognised as one after it was erased.
void mask_values(ServiceSpec& spec) {
  spec.clear_erased_by();
  if (!spec.task().has_container()) return;
  for (std::string& variable : *spec.mutable_task()->mutable_container()->mutable_env())
    if (variable == kErasedValue) variable = "hidden";
}

}  // namespace

std::string state_for_archive(const View& state, const Cluster& now, const std::string& key_payload,
                              const EventLog& log) {
  Snapshot snapshot = state.to_snapshot();
  clear_commands_and_digest(snapshot);
  if (settings::is_on(now.spec(), settings::kValuesHide) ||
      settings::is_on(snapshot.cluster().spec(), settings::kValuesHide)) {
    const Result<Payload> stored = key_payload.empty() ? Payload{} : log.payload(key_payload);
    const std::string key = stored ? stored->data() : std::string{};
    hide_values(snapshot, key);
  }
  return snapshot.SerializeAsString();
}

std::string digest_without_values(Snapshot state) {
  clear_commands_and_digest(state);
  each_spec_in(state, mask_values);
  hide_values(state, {});
  return View::from_snapshot(state).state_digest();
}

}  // namespace skein
