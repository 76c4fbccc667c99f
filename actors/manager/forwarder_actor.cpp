#include "actors/manager/forwarder_actor.h"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <utility>

#include "actors/base/aggregate_writer.h"
#include "actors/base/crash_loudly.h"
#include "actors/base/spawn_in_class.h"
#include "events/domain/status_query.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kLeaderWait{4};   // for a leader who takes it: elections last some milliseconds
constexpr std::chrono::milliseconds kAnswerLook{20};  // whether the one who has it still leads
constexpr std::chrono::milliseconds kOwnLook{500};    // whether this manager, which has it, can still commit it

struct PendingCommand {
  Submit submit;
  std::chrono::steady_clock::time_point since;  // of the actor's clock
  std::string with;                             // whom it is with now; empty: it waits for a leader
  std::uint64_t attempt = 0;
  std::string unknown;  // why it may have been carried out although nobody said so; empty: it certainly was not
};

struct ForwarderState {
  static inline const char* name = "forwarder";
  ForwarderArgs args;
  std::map<std::uint64_t, PendingCommand> pending;
  std::uint64_t last = 0;
  std::chrono::steady_clock::time_point due;  // of the timer that counts
  std::uint64_t timer = 0;                    // that one; 0: none is armed
  std::uint64_t timers = 0;
};

using ForwarderSelf = ForwarderActor::stateful_pointer<ForwarderState>;

Reply answer_to(ForwarderSelf self, std::uint64_t id, std::uint64_t attempt) {
  return [me = ForwarderActor{self}, id, attempt](const Outcome& outcome) {
    caf::anon_send(me, CommandAnswered{id, attempt, outcome});
  };
}

void look_again_in(ForwarderSelf self, std::chrono::milliseconds wait) {
  ForwarderState& state = self->state;
  const auto due = self->clock().now() + wait;
  if (state.timer != 0 && state.due <= due) return;
  state.due = due;
  state.timer = ++state.timers;
  self->delayed_send(self, wait, ForwarderTick{state.timer});
}

// When to look again at a command that `with` has; one elsewhere may go without a word.
std::chrono::milliseconds look_time(ForwarderSelf self, const std::string& with) {
  if (with.empty()) return kLeaderWait;
  return with == self->state.args.node_id ? kOwnLook : kAnswerLook;
}

Refusal blocked(const PeersNow& now) { return {Errc::exhausted, now.blocked}; }

// A refusal, or an acceptance without a record, follows from this manager's state alone.
bool needs_quorum_check(const Outcome& outcome) {
  const auto code = static_cast<Errc>(outcome.code());
  return outcome.index() == 0 && code != Errc::unavailable && code != Errc::outcome_unknown && code != Errc::exhausted;
}

// Another manager may have been elected and changed the state. A barrier in the same term shows that none has.
// Status queries must be answered even while the leader's disk hangs, which holds up barriers.
void submit_here(ForwarderSelf self, Submit submit) {
  const ForwarderArgs& args = self->state.args;
  const PeersPtr now = args.table->now();
  if (args.peers != nullptr && now->peers.size() > 1 && !is_status_query(*submit.command))
    submit.reply = [reply = std::move(submit.reply), log = args.log, table = args.table,
                    term = now->term](const Outcome& outcome) {
      if (!needs_quorum_check(outcome)) return reply(outcome);
      caf::anon_send(log, AskBarrier{[=](const Result<void>& passed) {
                       if (passed && table->now()->term == term) return reply(outcome);
                       reply(refused(outcome.command_id(), {Errc::unavailable, kNoLeader}));
                     }});
    };
  self->send(args.leadership, std::move(submit));
}

// Takes the command to the leader, if one is known.
void set_out(ForwarderSelf self, std::uint64_t id, PendingCommand& command) {
  const ForwarderArgs& args = self->state.args;
  const std::string leader = args.table->now()->leader;
  if (leader.empty() || (leader != args.node_id && args.peers == nullptr)) return look_again_in(self, kLeaderWait);
  look_again_in(self, look_time(self, leader));
  command.with = leader;
  const Reply reply = answer_to(self, id, ++command.attempt);
  if (leader == args.node_id) {
    submit_here(self, Submit{command.submit.command, command.submit.caller, reply});
  } else {
    args.peers->forward(leader, *command.submit.command, command.submit.caller, reply);
  }
}

void take(ForwarderSelf self, const Submit& submit) {
  const PeersPtr now = self->state.args.table->now();
  if (!now->blocked.empty() && !is_status_query(*submit.command)) {
    if (submit.reply) submit.reply(refused(submit.command->id(), blocked(*now)));
    return;
  }
  const std::uint64_t id = ++self->state.last;
  set_out(self, id,
          self->state.pending.emplace(id, PendingCommand{submit, self->clock().now(), {}, 0, {}}).first->second);
}

void take_forwarded(ForwarderSelf self, const Submit& submit) {
  if (self->state.args.table->now()->leader == self->state.args.node_id) return submit_here(self, submit);
  submit.reply(refused(submit.command->id(), {Errc::unavailable, "this manager is not the leader"}));
}

// The caller reads here next: it must see what it did. What was done here is folded already.
void notify(ForwarderSelf self, const PendingCommand& command, const Outcome& outcome) {
  const Submit& submit = command.submit;
  if (!submit.reply) return;
  if (command.with == self->state.args.node_id || outcome.code() != 0) return submit.reply(outcome);
  self->send(
      self->state.args.view,
      WhenFolded{LogIndex{outcome.index()}, [reply = submit.reply, outcome](const Result<void>&) { reply(outcome); }});
}

void on_answer(ForwarderSelf self, const CommandAnswered& answered) {
  const auto found = self->state.pending.find(answered.command);
  if (found == self->state.pending.end() || found->second.attempt != answered.attempt) return;
  PendingCommand& command = found->second;
  const auto code = static_cast<Errc>(answered.outcome.code());
  if (code == Errc::outcome_unknown) command.unknown = answered.outcome.text();
  if (code == Errc::outcome_unknown || code == Errc::unavailable) {
    command.with.clear();
    return look_again_in(self, kLeaderWait);
  }
  notify(self, command, answered.outcome);
  self->state.pending.erase(found);
}

// Whether there is no use in waiting any longer; then the caller was told.
bool give_up(ForwarderSelf self, const PendingCommand& command, const PeersNow& now) {
  const bool known = command.unknown.empty();
  const auto waited = self->clock().now() - command.since;
  const auto patience = !now.blocked.empty() ? kBlockedTime : known ? kNotTakenTime : kUnknownTime;
  if (!now.hopeless && now.replaced.empty() && waited < patience) return false;
  const Refusal none = !now.replaced.empty()  ? Refusal{Errc::unavailable, now.replaced}
                       : !now.blocked.empty() ? blocked(now)
                                              : Refusal{Errc::unavailable, kNoLeader};
  const Refusal why = known ? none : Refusal{Errc::outcome_unknown, command.unknown};
  if (command.submit.reply) command.submit.reply(refused(command.submit.command->id(), why));
  return true;
}

// The leader has it, and too few managers can write it. Those that have it may commit it once others have room.
void note_blocked(ForwarderSelf self, PendingCommand& command, const PeersNow& now) {
  if (now.blocked.empty() || command.with.empty() || self->clock().now() - command.since < kBlockedTime) return;
  command.unknown = "outcome unknown, command " + command.submit.command->id() + ": " + now.blocked;
  command.with.clear();
}

void look_again(ForwarderSelf self) {
  ForwarderState& state = self->state;
  state.timer = 0;
  const PeersPtr now = state.args.table->now();
  for (auto at = state.pending.begin(); at != state.pending.end();) {
    PendingCommand& command = at->second;
    const bool elsewhere = !command.with.empty() && command.with != state.args.node_id;
    if (elsewhere && command.with != now->leader) {  // it leads no more and may never answer
      command.unknown = "outcome unknown, command " + command.submit.command->id() + ": the leader has changed";
      command.with.clear();
    }
    note_blocked(self, command, *now);
    if (command.with.empty() && give_up(self, command, *now)) {
      at = state.pending.erase(at);
      continue;
    }
    if (command.with.empty()) set_out(self, at->first, command);
    look_again_in(self, look_time(self, command.with));
    ++at;
  }
}

ForwarderActor::behavior_type forwarder(ForwarderSelf self, const ForwarderArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  return {
      [self](const Submit& submit) { take(self, submit); },
      [self](const Forwarded& forwarded) { take_forwarded(self, forwarded.submit); },
      [self](const CommandAnswered& answered) { on_answer(self, answered); },
      [self](ForwarderTick tick) {
        if (tick.timer == self->state.timer) look_again(self);
      },
  };
}

}  // namespace

ForwarderActor spawn_forwarder(caf::actor_system& system, ForwarderArgs args) {
  return spawn_in_class(system, JobClass::urgent, forwarder, std::move(args));
}

}  // namespace skein
