#include "actors/manager/retention/retention_actor.h"

#include <spdlog/spdlog.h>

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <utility>

#include "actors/base/crash_loudly.h"
#include "actors/base/origin.h"
#include "events/domain/log_retention.h"
#include "events/domain/problems.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kLookWhileFetching{2};
constexpr std::chrono::hours kScrubEvery{1};  // at most, because it reads all of the files

struct RetentionState {
  static inline const char* name = "retention";
  RetentionArgs args;
  LogActor log;
  ClusterFolded folded;
  log_retention::Settings settings;
  std::chrono::steady_clock::time_point settings_since;  // of the actor's clock
  LogIndex moved_to;
  bool unscrubbed = false;  // free pages may hold dropped records
  std::chrono::steady_clock::time_point scrub_due = std::chrono::steady_clock::time_point::min();
  RetentionTrouble trouble;
  bool busy = false;  // a step is under way
  std::chrono::steady_clock::time_point busy_since;
  bool outdated = false;    // there was a reason to look while it was
  std::uint64_t timer = 0;  // the one that counts
};

using RetentionSelf = RetentionActor::stateful_pointer<RetentionState>;

void look_at_log_in(RetentionSelf self, std::chrono::seconds wait) {
  self->delayed_send(self, wait, RetentionTick{++self->state.timer});
}

void note_retention_trouble(RetentionSelf self, const std::string& why) {
  RetentionTrouble& trouble = self->state.trouble;
  self->send(self->state.log, ManagerWarning{problems::kRetentionFails, why});
  if (why == trouble.why) return;
  if (why.empty()) spdlog::info("retention: the last error is resolved");
  if (!why.empty()) spdlog::error("retention: old records are kept error={:?}", why);
  if (trouble.why.empty()) trouble.since = self->state.args.world->clock->now();
  trouble.why = why;
}

RetentionTrouble retention_trouble(RetentionSelf self) {
  const RetentionState& state = self->state;
  const std::chrono::nanoseconds busy_for = self->clock().now() - state.busy_since;
  if (!state.busy || busy_for < state.args.parts->rules.patience) return state.trouble;
  return {"the file system of the archive or of the log does not respond",
          WallTime{state.args.world->clock->now().ns - busy_for.count()}};
}

// The delay after a change lets a user set the archive, too, before the first record is dropped.
bool may_propose_drop(RetentionSelf self) {
  const RetentionState& state = self->state;
  return state.settings.drops() && state.args.table->now()->leader == state.args.parts->node_id &&
         self->clock().now() - state.settings_since >= state.args.parts->rules.look;
}

void rest_until_due(RetentionSelf self) {
  const RetentionState& state = self->state;
  if (state.settings.drops() || state.unscrubbed) look_at_log_in(self, state.args.parts->rules.look);
}

void scrub_if_due(RetentionSelf self) {
  RetentionState& state = self->state;
  if (!state.unscrubbed || self->clock().now() < state.scrub_due) return;
  state.unscrubbed = false;
  state.scrub_due = self->clock().now() + kScrubEvery;
  state.args.disk->beside([me = RetentionActor{self}, segments = state.args.parts->segments](EventLog& log) {
    const Result<void> scrubbed = log.scrub();
    caf::anon_send(me, FilesScrubbed{scrubbed && segments ? segments->scrub() : scrubbed});
  });
}

void on_files_scrubbed(RetentionSelf self, const Result<void>& outcome) {
  if (outcome) return;
  self->state.unscrubbed = true;
  if (outcome.refusal().code == Errc::unavailable)
    self->state.scrub_due = self->clock().now();
  else
    spdlog::warn("retention: cannot overwrite dropped records error={:?}", outcome.refusal().text);
  rest_until_due(self);
}

WallTime time_for_ages(const RetentionState& state) {
  const WallTime now = state.args.world->clock->now();
  return state.args.world->jump_before(now).counted(now, state.settings.age_ns);
}

void look_at_log(RetentionSelf self) {
  RetentionState& state = self->state;
  state.outdated = state.busy;
  if (state.busy || !state.log || !state.folded.cluster) return;
  const RetentionArgs& args = state.args;
  RetentionFacts facts{state.folded.cluster, state.folded.set_back, args.signal->index(),
                       time_for_ages(state), state.moved_to,        may_propose_drop(self)};
  facts.value_key_payload = state.folded.value_key_payload;
  if (!facts.decides && is_at_decided_beginning(*args.parts, facts)) {
    note_retention_trouble(self, {});
    return rest_until_due(self);
  }
  state.busy = true;
  state.busy_since = self->clock().now();
  const auto report = [self](const RetentionTrouble& trouble) {
    self->send(self->state.log, ManagerWarning{problems::kRetentionFails, trouble.why});
  };
  self->delayed_send(self, args.parts->rules.patience, AskRetention{report});  // the step may hang
  std::function<void()> prepare = [me = RetentionActor{self}, parts = args.parts, facts = std::move(facts)] {
    auto step = std::make_shared<const Result<RetentionStep>>(prepare_retention(*parts, facts));
    caf::anon_send(me, StepPrepared{facts.cluster, std::move(step)});
  };
  if (args.background) return args.background(std::move(prepare));
  args.disk->beside([prepare = std::move(prepare)](EventLog&) { prepare(); });
}

void end_retention_step(RetentionSelf self, const std::string& failure) {
  self->state.busy = false;
  note_retention_trouble(self, failure);
  if (self->state.outdated) return look_at_log(self);
  failure.empty() ? rest_until_due(self) : look_at_log_in(self, self->state.args.parts->rules.look);
}

// Needs no answer: if the proposal is not logged, the next look makes another one.
void propose_drop(RetentionSelf self, const Cluster& planned_with, const RecordsDropped& proposal) {
  const RetentionArgs& args = self->state.args;
  const auto decide = [proposal, settings = log_retention::settings_of(planned_with)](const Cluster& now,
                                                                                      const DecideContext&) {
    return log_retention::decide(now, proposal, settings);
  };
  self->send(args.leadership, ask_cluster({decide, own_origin("retention", args.parts->node_id, 0), {}}));
}

// Records are not dropped by a preparation that has used another archive than the one that is set.
void begin_move(RetentionSelf self, const StepPrepared& prepared) {
  const RetentionArgs& args = self->state.args;
  if (log_retention::settings_of(*prepared.cluster).archive != self->state.settings.archive) {
    self->state.busy = false;
    return look_at_log(self);
  }
  args.disk->beside([me = RetentionActor{self}, parts = args.parts, prepared](EventLog&) {
    const RetentionStep& step = **prepared.step;
    caf::anon_send(me, BeginningMoved{step.to, move_beginning(*parts, step, prepared.cluster->dropped())});
  });
}

void on_step_prepared(RetentionSelf self, const StepPrepared& prepared) {
  using Kind = RetentionStep::Kind;
  if (!*prepared.step) return end_retention_step(self, prepared.step->refusal().text);
  const RetentionStep& step = **prepared.step;
  if (step.kind == Kind::move) return begin_move(self, prepared);
  if (step.kind == Kind::propose) propose_drop(self, *prepared.cluster, step.proposal);
  if (step.kind == Kind::fetch) self->send(self->state.log, LogBegins{self->state.folded.cluster->dropped(), true});
  end_retention_step(self, step.damage);
  if (step.damage.empty() && (step.kind == Kind::fetch || step.kind == Kind::wait))
    look_at_log_in(self, kLookWhileFetching);
}

void on_beginning_moved(RetentionSelf self, const BeginningMoved& moved) {
  RetentionState& state = self->state;
  if (moved.outcome) {
    spdlog::info("retention: the log begins with record {}", next(moved.to).value());
    state.moved_to = moved.to;
    state.outdated = state.unscrubbed = true;
  }
  end_retention_step(self, moved.outcome ? std::string{} : moved.outcome.refusal().text);
}

void send_beginning_to_log_actor(RetentionSelf self) {
  const RetentionState& state = self->state;
  if (state.log && state.folded.cluster && state.folded.cluster->has_dropped())
    self->send(state.log, LogBegins{state.folded.cluster->dropped(), false});
}

void on_cluster_folded(RetentionSelf self, const ClusterFolded& folded) {
  RetentionState& state = self->state;
  if (!folded.cluster) return;
  const ClusterPtr before = std::exchange(state.folded, folded).cluster;
  const bool decided = !before || before->dropped().last_index() != folded.cluster->dropped().last_index();
  const log_retention::Settings settings = log_retention::settings_of(*folded.cluster);
  const bool changed = std::exchange(state.settings, settings) != settings;
  if (changed) state.settings_since = self->clock().now();
  if (decided) send_beginning_to_log_actor(self);
  if (decided || changed) look_at_log(self);
}

RetentionActor::behavior_type retention_behavior(RetentionSelf self, const RetentionArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  return {
      [self](const ClusterFolded& folded) { on_cluster_folded(self, folded); },
      [self](const LogActorKnown& known) {
        self->state.log = known.log;
        send_beginning_to_log_actor(self);
        look_at_log(self);
      },
      [self](const AskRetention& ask) { ask.reply(retention_trouble(self)); },
      [self](RetentionTick tick) {
        if (tick.timer != self->state.timer) return;
        scrub_if_due(self);
        look_at_log(self);
      },
      [self](const StepPrepared& prepared) { on_step_prepared(self, prepared); },
      [self](const BeginningMoved& moved) { on_beginning_moved(self, moved); },
      [self](const FilesScrubbed& told) { on_files_scrubbed(self, told.outcome); },
  };
}

}  // namespace

RetentionActor spawn_retention(caf::actor_system& system, RetentionArgs args) {
  return system.spawn(retention_behavior, std::move(args));
}

}  // namespace skein
