#include "events/domain/revert.h"

#include <utility>

#include "events/domain/stamp.h"

namespace skein::revert {

Refusal under_way(const RevertUnderWay& revert) {
  return {Errc::conflict,
          "the revert " + revert.id() + " is under way; wait for its end, or end it with \"skein revert --cancel\""};
}

Result<Decision> begin(const Cluster& state, RevertBegun begun, const std::string& steps,
                       const DecideContext& context) {
  if (state.has_revert()) return under_way(state.revert());
  Decision decision;
  begun.set_steps_payload(detach_into(decision, steps, context.rng));
  Event event = event_for(state.id());
  *event.mutable_revert_begun() = std::move(begun);
  decision.events.push_back(std::move(event));
  return decision;
}

Result<Decision> end(const Cluster& state, const std::string& id, std::uint32_t steps_done,
                     const std::string& failure) {
  Decision decision;
  if (!state.has_revert() || state.revert().id() != id) return decision;
  Event event = event_for(state.id());
  RevertEnded& ended = *event.mutable_revert_ended();
  ended.set_revert_id(id);
  ended.set_begun_index(state.revert().index());
  ended.set_steps(state.revert().steps());
  ended.set_steps_done(steps_done);
  ended.set_failure(failure);
  decision.events.push_back(std::move(event));
  erase_payload(state.revert().steps_payload(), decision);
  return decision;
}

bool is_about_revert(const Event& event) { return event.has_revert_begun() || event.has_revert_ended(); }

void evolve(Cluster& state, const Event& event, const RecordHead& head) {
  state.clear_revert();
  if (!event.has_revert_begun()) return;
  RevertUnderWay& revert = *state.mutable_revert();
  revert.set_id(event.revert_begun().revert_id());
  revert.set_index(head.index);
  revert.set_steps(event.revert_begun().steps());
  revert.set_steps_payload(event.revert_begun().steps_payload());
  *revert.mutable_volumes() = event.revert_begun().intent().volumes();
}

}  // namespace skein::revert
