#include "actors/leader/revert_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/local_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "actors/base/aggregate_writer.h"
#include "actors/base/crash_loudly.h"
#include "actors/base/origin.h"
#include "actors/plan/revert/revert_check.h"
#include "actors/plan/revert/revert_run.h"
#include "events/domain/revert.h"

namespace skein {

struct RevertChecked::Content {
  Submit submit;
  plan::RevertState state;
};
struct RevertSeen::Content {
  ClusterPtr cluster;
  std::optional<plan::RevertMove> move;  // unset: the actor did not have the steps of the cluster's revert
};

namespace {

constexpr std::chrono::milliseconds kRevertPauseFirst{50};
constexpr std::chrono::milliseconds kRevertPauseMax{1000};
constexpr int kRevertRacesMax = 10;  // of one step with other changes of its object

// The revert that is under way.
struct RunningRevert {
  RevertUnderWay logged;
  std::shared_ptr<const RevertSteps> steps;
  std::optional<std::size_t> done = {};
  std::optional<std::string> failure = {};  // set: it is to end
  int races = 0;
};

struct RevertActorState {
  static inline const char* name = "revert";
  RevertArgs args;
  std::optional<RunningRevert> running;
  std::vector<Submit> cancels;  // wait for what is in flight
  bool busy = false;
  bool look_wanted = false;  // when it is not busy any more
  std::uint64_t timer = 0;
  std::chrono::milliseconds pause = kRevertPauseFirst;
};

using RevertSelf = RevertActor::stateful_pointer<RevertActorState>;

void read_revert(RevertSelf self) {
  RevertActorState& state = self->state;
  state.look_wanted = state.busy;
  if (std::exchange(state.busy, true)) return;
  state.args.read([me = RevertActor{self}, running = state.running](const View& view) {
    RevertSeen::Content seen{view.cluster(), {}};
    if (running && seen.cluster && seen.cluster->revert().index() == running->logged.index())
      seen.move = plan::next_revert_move(view, *running->steps, running->done);
    caf::anon_send(me, RevertSeen{std::make_shared<const RevertSeen::Content>(std::move(seen))});
  });
}

void read_revert_later(RevertSelf self) {
  RevertActorState& state = self->state;
  self->delayed_send(self, state.pause, LookAtRevert{++state.timer});
  state.pause = std::min(2 * state.pause, kRevertPauseMax);
}

// ---- the begin -----------------------------------------------------------------------------------------------------

void begin_revert(RevertSelf self, const RevertChecked::Content& checked) {
  const Submit& submit = checked.submit;
  const auto refuse_begin = [&](const Refusal& why) { submit.reply(refused(submit.command->id(), why)); };
  const Cluster& cluster = *checked.state.cluster;
  if (cluster.id().empty()) return refuse_begin({Errc::not_found, "the swarm is not initialized yet"});
  if (cluster.has_revert()) return refuse_begin(revert::under_way(cluster.revert()));
  const BeginRevert& command = submit.command->begin_revert();
  RevertSteps steps;
  if (!steps.ParseFromString(command.steps()) || steps.steps().empty())
    return refuse_begin(invalid("the steps of the revert cannot be read"));
  const std::vector<RevertStep> list{steps.steps().begin(), steps.steps().end()};
  if (const std::vector<std::string> refusals = plan::check_steps(checked.state, list); !refusals.empty())
    return refuse_begin({Errc::failed_precondition, refusals.front() + "; nothing was changed"});
  const Origin origin = origin_of(submit, self->state.args.node_id);
  Origin& of_steps = *steps.mutable_origin();
  of_steps.Clear();
  of_steps.set_principal(origin.principal());
  of_steps.set_via(origin.via());
  of_steps.set_reason(origin.reason());
  of_steps.set_acting_as(origin.acting_as());
  of_steps.set_node_id(origin.node_id());
  of_steps.set_cause_index(command.intent().to_index());
  RevertBegun begun;
  begun.set_revert_id(submit.command->id());
  *begun.mutable_intent() = command.intent();
  begun.set_steps(static_cast<std::uint32_t>(list.size()));
  const auto decide = [begun, bytes = steps.SerializeAsString()](const Cluster& now, const DecideContext& context) {
    return revert::begin(now, begun, bytes, context);
  };
  self->send(self->state.args.leadership, ask_cluster({decide, origin, submit.reply}));
}

void take_revert_command(RevertSelf self, const Submit& submit) {
  if (submit.command->has_cancel_revert()) {
    self->state.cancels.push_back(submit);
    return read_revert(self);
  }
  self->state.args.read([me = RevertActor{self}, submit](const View& view) {
    caf::anon_send(me, RevertChecked{std::make_shared<const RevertChecked::Content>(
                           RevertChecked::Content{submit, plan::revert_state_of(view)})});
  });
}

// ---- the steps and the end -----------------------------------------------------------------------------------------

RunningRevert load_revert(const World& world, const RevertUnderWay& logged) {
  auto steps = std::make_shared<RevertSteps>();
  const Result<Payload> payload = world.payload(logged.steps_payload());
  if (!payload || !steps->ParseFromString(payload->data()))
    return {logged, std::make_shared<const RevertSteps>(), {}, "the leader cannot read the steps"};
  steps->mutable_origin()->set_revert_id(logged.id());
  steps->mutable_origin()->set_revert_index(logged.index());
  return {logged, std::move(steps)};
}

void submit_revert_step(RevertSelf self, const Command& command) {
  RevertActorState& state = self->state;
  state.busy = true;
  const std::shared_ptr<const RevertSteps>& steps = state.running->steps;
  const Origin& origin = steps->origin();
  Submit submit{std::make_shared<const Command>(command),
                {origin.principal(), origin.via(), origin.reason(), origin.acting_as(), origin.node_id()},
                [me = RevertActor{self}](const Outcome& outcome) { caf::anon_send(me, RevertAnswered{outcome}); }};
  submit.of_revert = {steps, &origin};
  self->send(state.args.leadership, std::move(submit));
}

// `reply`: of the command that ends it; may be empty.
void end_revert(RevertSelf self, Origin origin, const Reply& reply) {
  RevertActorState& state = self->state;
  state.busy = true;
  const RunningRevert& running = *state.running;
  const auto decide = [id = running.logged.id(), done = static_cast<std::uint32_t>(running.done.value_or(0)),
                       failure = running.failure.value_or("")](const Cluster& now, const DecideContext&) {
    return revert::end(now, id, done, failure);
  };
  const auto answer = [me = RevertActor{self}, reply](const Outcome& outcome) {
    if (reply) reply(outcome);
    caf::anon_send(me, RevertAnswered{outcome, true});
  };
  self->send(state.args.leadership, ask_cluster({decide, std::move(origin), answer}));
}

void make_revert_move(RevertSelf self, const plan::RevertMove& move) {
  RevertActorState& state = self->state;
  RunningRevert& running = *state.running;
  if (running.done != move.done) {
    running.done = move.done;
    state.pause = kRevertPauseFirst;
  }
  if (move.kind == plan::RevertMove::Kind::end && !running.failure) running.failure = move.text;
  if (running.failure) return end_revert(self, own_origin("revert", state.args.node_id, running.logged.index()), {});
  if (!state.cancels.empty()) {
    const Submit cancel = state.cancels.back();
    state.cancels.pop_back();
    running.failure = plan::step_failure(*running.steps, move.done, cancel.caller.principal + " cancelled the revert");
    return end_revert(self, origin_of(cancel, state.args.node_id), cancel.reply);
  }
  move.kind == plan::RevertMove::Kind::wait ? read_revert_later(self) : submit_revert_step(self, move.command);
}

// Those that are not for the revert `under_way`, which may be empty.
void refuse_cancels(RevertSelf self, const std::string& under_way) {
  std::erase_if(self->state.cancels, [&](const Submit& cancel) {
    const std::string& id = cancel.command->cancel_revert().revert_id();
    if (!under_way.empty() && (id.empty() || id == under_way)) return false;
    const char* why = under_way.empty() ? "no revert is under way" : "another revert is under way";
    cancel.reply(refused(cancel.command->id(), {Errc::failed_precondition, why}));
    return true;
  });
}

void on_revert_seen(RevertSelf self, const RevertSeen::Content& seen) {
  RevertActorState& state = self->state;
  state.busy = false;
  if (seen.move) {
    refuse_cancels(self, seen.cluster->revert().id());
    return make_revert_move(self, *seen.move);
  }
  if (seen.cluster && seen.cluster->has_revert()) {
    state.running = load_revert(*state.args.world, seen.cluster->revert());
    return read_revert(self);
  }
  state.running.reset();
  if (state.look_wanted) return read_revert(self);
  refuse_cancels(self, {});
}

void on_revert_answered(RevertSelf self, const RevertAnswered& answered) {
  RevertActorState& state = self->state;
  state.busy = false;
  RunningRevert& running = *state.running;
  const auto code = static_cast<Errc>(answered.outcome.code());
  const bool lost_race = code == Errc::out_of_sequence && ++running.races < kRevertRacesMax;
  const bool may_pass = code == Errc::unavailable || code == Errc::outcome_unknown || lost_race;
  if (code != Errc::ok && (answered.of_end || may_pass)) return read_revert_later(self);
  const std::size_t position = running.done.value_or(0);
  if (code != Errc::ok) {
    running.failure = plan::step_failure(*running.steps, position, answered.outcome.text());
    spdlog::warn("revert: step refused revert={} step={}", running.logged.id(), position + 1);
  } else if (!answered.of_end) {
    running.done = position + 1;
    running.races = 0;
    state.pause = kRevertPauseFirst;
  }
  read_revert(self);
}

bool leaves_a_revert(const FoldedRecordPtr& record) {
  return std::ranges::any_of(record->changes, [](const FoldedChange& folded) {
    const auto* cluster = std::get_if<ClusterPtr>(&folded.change.state);
    return cluster != nullptr && (*cluster)->has_revert();
  });
}

RevertActor::behavior_type revert_behavior(RevertSelf self, const RevertArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  read_revert(self);
  return {
      [self](const Submit& submit) { take_revert_command(self, submit); },
      [self](const FoldedRecords& records) {
        if (std::ranges::any_of(*records, leaves_a_revert)) read_revert(self);
      },
      [self](LookAtRevert look) {
        if (look.timer == self->state.timer) read_revert(self);
      },
      [self](const RevertChecked& checked) { begin_revert(self, *checked.content); },
      [self](const RevertSeen& seen) { on_revert_seen(self, *seen.content); },
      [self](const RevertAnswered& answered) { on_revert_answered(self, answered); },
  };
}

}  // namespace

RevertActor spawn_revert(caf::local_actor& parent, RevertArgs args) {
  return parent.spawn(revert_behavior, std::move(args));
}

}  // namespace skein
