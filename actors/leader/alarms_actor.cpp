#include "actors/leader/alarms_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/local_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <deque>
#include <optional>
#include <utility>

#include "actors/base/aggregate_writer.h"
#include "actors/base/crash_loudly.h"
#include "actors/base/each_record.h"
#include "actors/base/origin.h"
#include "actors/plan/problem/alarm_sender.h"
#include "events/domain/alarms.h"

namespace skein {
namespace {

constexpr std::int64_t kAlarmLogPause_ns = 5 * kSecondNs;  // after a refusal
constexpr std::size_t kAlarmEventsMax = 20;                // in one record

struct AlarmsState {
  static inline const char* name = "alarms";
  AlarmsArgs args;
  std::optional<plan::AlarmSender> sender;
  std::deque<Submit> commands;
  std::optional<Submit> proposed_command;
  std::size_t proposed_events = 0;  // of the sender's
  std::int64_t log_not_before_ns = 0;
  std::uint64_t timer = 0;

  bool is_proposing() const { return proposed_command || proposed_events > 0; }
};

using AlarmsSelf = AlarmsActor::stateful_pointer<AlarmsState>;

void propose_for_alarms(AlarmsSelf self, Decision decision, Origin origin) {
  const LeadLog& log = self->state.args.log;
  self->send(log.actor,
             Propose{0, std::make_shared<Decision>(std::move(decision)), std::move(origin), Proposer{self}, log.term});
}

void test_receiver(AlarmsSelf self, const Submit& submit) {
  const World& world = *self->state.args.world;
  const std::string& name = submit.command->test_alarm_receiver().name();
  Result<AlarmMessage> message = self->state.sender->test_message(name, world.clock->now());
  if (!message) return submit.reply(refused(submit.command->id(), message.refusal()));
  world.alarms->send(*std::move(message), [me = AlarmsActor{self}, submit, name](const Result<void>& result) {
    caf::anon_send(me, AlarmTaken{name, result, true});
    const std::string& id = submit.command->id();
    submit.reply(result ? accepted(id, 0, name) : refused(id, {Errc::failed_precondition, result.refusal().text}));
  });
}

Result<void> check_address(const AlarmsState& state, const AlarmReceiver& receiver) {
  const Result<std::string> address = state.sender->address_in(receiver.secret());
  return address ? state.args.world->alarms->check(receiver.type(), *address) : address.refusal();
}

Result<Decision> decide_for_alarms(const AlarmsState& state, const Command& command, WallTime now) {
  Result<Decision> decision = alarms::decide(state.sender->logged(), command, now);
  if (!decision || !command.has_add_alarm_receiver()) return decision;
  if (const Result<void> usable = check_address(state, command.add_alarm_receiver().receiver()); !usable)
    return usable.refusal();
  return decision;
}

void decide_alarm_commands(AlarmsSelf self, WallTime now) {
  AlarmsState& state = self->state;
  for (; !state.is_proposing() && !state.commands.empty(); state.commands.pop_front()) {
    const Submit& submit = state.commands.front();
    if (Result<Decision> decision = decide_for_alarms(state, *submit.command, now)) {
      state.proposed_command = submit;
      propose_for_alarms(self, *std::move(decision), origin_of(submit, state.args.node_id));
    } else {
      submit.reply(refused(submit.command->id(), decision.refusal()));
    }
  }
}

// Returns when to try again; 0: nothing waits.
std::int64_t log_sent_alarms(AlarmsSelf self, WallTime now) {
  AlarmsState& state = self->state;
  const std::vector<Event>& events = state.sender->unlogged();
  if (events.empty() || state.is_proposing()) return 0;
  if (now.ns < state.log_not_before_ns) return state.log_not_before_ns;
  state.proposed_events = std::min(events.size(), kAlarmEventsMax);
  Decision decision;
  decision.events.assign(events.begin(), events.begin() + static_cast<std::ptrdiff_t>(state.proposed_events));
  propose_for_alarms(self, std::move(decision), own_origin("alarms", state.args.node_id, 0));
  return 0;
}

void advance_alarms(AlarmsSelf self) {
  AlarmsState& state = self->state;
  const World& world = *state.args.world;
  const WallTime now = world.clock->now();
  decide_alarm_commands(self, now);
  plan::AlarmSender::Step step;
  if (world.drill_since() == 0) step = state.sender->step(now, state.args.table->now()->blocked.empty());
  for (auto& [receiver, message] : step.messages)
    world.alarms->send(std::move(message), [me = AlarmsActor{self}, receiver](const Result<void>& result) {
      caf::anon_send(me, AlarmTaken{receiver, result});
    });
  ++state.timer;
  for (const std::int64_t at_ns : {step.wake_ns, log_sent_alarms(self, now)})
    if (at_ns != 0) self->delayed_send(self, std::chrono::nanoseconds{at_ns - now.ns}, AlarmsDue{state.timer});
}

void follow_for_alarms(AlarmsState& state, const FoldedRecord& record) {
  for (const FoldedChange& folded : record.changes) {
    state.sender->follow(folded.change);
    if (folded.change.kind != Aggregate::secret) continue;
    for (const AlarmReceiver& receiver : state.sender->logged().receivers())
      if (receiver.secret() == std::get<FilePtr>(folded.change.state)->spec().name())
        state.sender->on_test(receiver.name(), check_address(state, receiver));
  }
  for (const Event& event : record.record->events()) {
    if (event.has_alarm_receiver_failed())
      spdlog::warn("alarms: a receiver fails name={} error={:?}", event.id(), event.alarm_receiver_failed().failure());
    if (!event.has_clock_stepped()) continue;
    state.sender->on_clock_step();
    state.log_not_before_ns = 0;
  }
}

void end_alarm_proposal(AlarmsState& state, const ProposalResult& result) {
  if (const std::optional<Submit> submit = std::exchange(state.proposed_command, std::nullopt))
    return submit->reply(outcome_of(submit->command->id(), result, {}));
  const std::size_t count = std::exchange(state.proposed_events, 0);
  if (result.code == Errc::ok) return state.sender->forget_unlogged(count);
  state.log_not_before_ns = state.args.world->clock->now().ns + kAlarmLogPause_ns;
}

void seed_alarms(AlarmsState& state, const LeaderSeed& seed) {
  plan::AlarmSender& sender = state.sender.emplace(state.args.world->payload);
  if (seed.cluster) sender.follow({Aggregate::cluster, seed.cluster->id(), false, seed.cluster});
  for (const Aggregate kind : {Aggregate::alarms, Aggregate::open_problems})
    sender.follow({kind, {}, false, seed.singletons.of(kind)});
  for (const Object& object : seed.objects) sender.follow({object.kind(), object.id(), false, object.state()});
}

AlarmsActor::behavior_type alarms_behavior(AlarmsSelf self, const AlarmsArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  self->state.args.seed.reset();
  seed_alarms(self->state, *args.seed);
  advance_alarms(self);
  return {
      [self](const FoldedRecords& records) {
        each_record(*records, [self](const FoldedRecord& record) { follow_for_alarms(self->state, record); });
        advance_alarms(self);
      },
      [self](const Submit& submit) {
        if (submit.command->has_test_alarm_receiver()) return test_receiver(self, submit);
        self->state.commands.push_back(submit);
        advance_alarms(self);
      },
      [self](const AlarmTaken& taken) {
        plan::AlarmSender& sender = *self->state.sender;
        taken.is_test ? sender.on_test(taken.receiver, taken.result)
                      : sender.on_result(taken.receiver, taken.result, self->state.args.world->clock->now());
        advance_alarms(self);
      },
      [self](const ProposalResult& result) {
        end_alarm_proposal(self->state, result);
        advance_alarms(self);
      },
      [self](AlarmsDue due) {
        if (due.timer == self->state.timer) advance_alarms(self);
      },
  };
}

}  // namespace

AlarmsActor spawn_alarms(caf::local_actor& parent, AlarmsArgs args) {
  return parent.spawn(alarms_behavior, std::move(args));
}

bool concerns_alarms(const FoldedRecord& record) {
  const auto is_followed = [](const FoldedChange& folded) {
    const Aggregate kind = folded.change.kind;
    return kind == Aggregate::cluster || kind == Aggregate::secret || kind == Aggregate::open_problems ||
           kind == Aggregate::alarms;
  };
  return std::ranges::any_of(record.changes, is_followed) ||
         std::ranges::any_of(record.record->events(), &Event::has_clock_stepped);
}

}  // namespace skein
