#include "actors/manager/log_actor.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <iterator>
#include <optional>
#include <utility>

#include "actors/base/crash_loudly.h"
#include "actors/base/spawn_in_class.h"
#include "actors/manager/catch_up_host.h"
#include "actors/manager/cluster_clock.h"
#include "actors/manager/log_reserve.h"
#include "actors/manager/log_state.h"
#include "actors/manager/raft_peers.h"
#include "events/domain/settings.h"
#include "events/raft/raft.h"
#include "events/store/log_level.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kDiskRetry{1};
constexpr std::chrono::seconds kDiskPatience{10};  // of a leader, who holds up the whole cluster
// To replace a leader whose process ended, the remaining voters campaign in turn, in the order of their ids.
constexpr unsigned kHastyTries = 12;
constexpr std::uint64_t kTurn_ms = 30;

// ---- proposers -----------------------------------------------------------------------------------------------------

void refuse(LogSelf self, const Propose& propose, Errc code, const std::string& text) {
  if (propose.proposer) self->send(propose.proposer, ProposalResult{propose.ticket, code, text, nullptr});
}

void hand_out(LogSelf self, const std::vector<RecordPtr>& records) {
  LogState& state = self->state;
  if (records.empty()) return;
  auto committed = std::make_shared<std::vector<CommittedRecord>>();
  committed->reserve(records.size());
  for (const RecordPtr& record : records) {
    CommittedRecord& item = committed->emplace_back(CommittedRecord{record, 0, {}});
    for (const Event& event : record->events())
      if (event.has_log_level_raised()) state.follow_log_level(event.log_level_raised().level());
    state.waiting.take(item);
  }
  self->send(state.args.view, Committed{std::move(committed), state.leading, ProposalTaker{self}});
}

// ---- what Raft wants -----------------------------------------------------------------------------------------------

void follow_role(LogSelf self, const raft::SoftState& soft) {
  LogState& state = self->state;
  if (!state.raft->leader().empty()) state.catch_up->repair().check_all_soon();
  const Term before = state.leading;
  state.leading = soft.role == raft::Role::leader ? soft.term : Term{};
  if (before == state.leading) return;
  state.log_level_asked = 0;
  state.refused_for_space = false;
  state.values = {};
  spdlog::info("raft: role changed role={} term={}", raft::name_of(soft.role), soft.term.value());
  if (state.leading != Term{}) {
    state.heard.begin_leading(state.raft->membership());
    state.args.clock->begin_leading(*state.raft);
    const Result<LogIndex> began = state.raft->epoch_began();
    if (!began) return state.args.give_up(began.refusal());
    state.epoch_began = *began;
  }
  if (before == Term{}) return;
  state.waiting.lose_all("this node is no longer the leader");
  self->send(state.args.view, LeadLost{before});
}

// Why the disk takes no records; empty: it does.
std::string disk_trouble(const LogState& state) {
  if (!state.disk_full.empty()) return state.disk_full;
  const bool hangs = state.group && state.group_ticks * kRaftTick >= kDiskPatience;
  return hangs ? "the disk that holds the event log does not respond" : std::string{};
}

// Why this manager cannot follow the others; empty: it can.
std::string trouble_of(const LogState& state) {
  std::string disk = disk_trouble(state);
  return disk.empty() ? state.raft->trouble() : disk;
}

void send_to_peers(LogSelf self, std::vector<raft::Message> messages) {
  LogState& state = self->state;
  if (state.args.peers == nullptr || messages.empty()) return;
  state.args.peers->send(
      state.mail->seal(state.args.clock->stamp(std::move(messages)), state.heard, trouble_of(state)));
}

void publish(LogSelf self) {
  PeersNow now = self->state.heard.table(*self->state.raft);
  now.filling = self->state.catch_up->filling();
  now.epoch_began = self->state.epoch_began;
  show_replacement(*self->state.raft, now);
  self->state.args.table->publish(std::move(now));
}

// Tells the view, which refuses reads that would wait for records this manager cannot get.
void follow_trouble(LogSelf self) {
  LogState& state = self->state;
  const std::string now = trouble_of(state);
  if (now == state.trouble) return;
  state.trouble = now;
  if (!state.raft->trouble().empty()) spdlog::error("log: this manager cannot follow the leader reason={:?}", now);
  self->send(state.args.view, Stalled{now});
  state.heard.set_own_trouble(state.args.raft.id, now);
  publish(self);
}

void tell_wire(const LogState& state) {
  if (state.args.peers != nullptr) state.args.peers->set_peers(peers_to_reach(*state.raft));
}

// The wire must know whom to reach, and the others who is there.
void follow_membership(LogSelf self, const std::string& membership) {
  LogState& state = self->state;
  if (state.membership == membership) return;
  state.membership = membership;
  tell_wire(state);
  publish(self);
}

// Refuses waiting reads: a manager that was left behind gets no leader.
void follow_replacement(LogSelf self) {
  LogState& state = self->state;
  if (state.raft->replaced_in() == Term{}) return;
  if (!std::exchange(state.replaced, true)) {
    spdlog::error("raft: {}", kReplaced);
    publish(self);
  }
  for (const ReadQueue::Done& done : state.reads.give_up()) done(Refusal{Errc::unavailable, kReplaced});
}

void write_group(LogSelf self) {
  const LogActor me{self};
  const raft::Persisted mark = self->state.group_mark;
  self->state.args.disk->append(self->state.group, [me, mark](Result<void> outcome) {
    caf::anon_send(me, GroupPersisted{mark, std::move(outcome)});
  });
}

void take_group(LogSelf self, raft::Ready& ready) {
  LogState& state = self->state;
  state.promises = std::move(ready.after_persist);
  if (ready.group.restart_after) {
    std::ranges::move(state.restored.payloads, std::back_inserter(ready.group.payloads));
    state.group_view = std::move(state.restored.view);
    state.group_durable = std::move(state.restored.durable);
    state.restored = {};
  }
  state.group = std::make_shared<AppendGroup>(std::move(ready.group));
  state.group_mark = ready.persisted;
  state.group_ticks = 0;
  if (state.group->hard_state) follow_membership(self, state.group->hard_state->membership);
  write_group(self);
}

void answer_reads(LogSelf self, const std::vector<raft::ReadState>& answers) {
  for (const raft::ReadState& answer : answers)
    for (ReadQueue::Done& done : self->state.reads.answered(answer))
      self->send(self->state.args.view, WhenFolded{*answer.index, std::move(done)});
}

void ask_reads(LogSelf self) {
  LogState& state = self->state;
  while (const auto context = state.reads.ask())
    if (!state.raft->read_index(*context)) state.reads.not_asked();
}

// Carries out what Raft wants until it wants nothing that can be done now.
void pump(LogSelf self) {
  LogState& state = self->state;
  for (ask_reads(self); state.raft->has_ready(); ask_reads(self)) {
    raft::Ready ready = state.raft->take_ready();
    if (ready.fault) return state.args.give_up(*ready.fault);
    send_to_peers(self, std::move(ready.at_once));
    hand_out(self, ready.committed);
    if (ready.soft_state) follow_role(self, *ready.soft_state);
    if (ready.soft_state) publish(self);
    answer_reads(self, ready.reads);
    if (ready.soft_state) state.reads.leader_changed();
    for (const raft::SnapshotWanted& wanted : ready.snapshots) state.catch_up->wanted_by(wanted.peer);
    if (ready.has_group) take_group(self, ready);
  }
  follow_replacement(self);
  follow_trouble(self);
  for (ReadQueue::Done& done : state.reads.settle(*state.raft, !disk_trouble(state).empty()))
    self->send(state.args.view, WhenFolded{state.raft->commit(), std::move(done)});
}

// With many clients the mailbox is full of proposals and answers: one group and one message a peer serve them all.
void pump_soon(LogSelf self) {
  if (!std::exchange(self->state.pump_queued, true)) self->send(self, PumpNow{});
}

// ---- what is asked of it -------------------------------------------------------------------------------------------

std::uint32_t level_of_next_record(const LogState& state) {
  return std::max({kFirstLogLevel, state.log_level, state.log_level_asked});
}

// If the log's level is below `level`, raises it to what every manager can read. Refused: that would be too low.
Result<void> reach_log_level(LogSelf self, std::uint32_t level) {
  LogState& state = self->state;
  if (level <= level_of_next_record(state)) return {};
  const std::uint32_t common = state.heard.common_log_level(*state.raft, state.args.log_level);
  if (level > common)
    return Refusal{
        Errc::failed_precondition,
        "this needs a newer version of skein on all managers; update them first, and start any that is down"};
  const auto proposed = state.raft->propose({log_level_draft(state.args.world->clock->now().ns, common)});
  if (!proposed) return proposed.refusal();
  state.log_level_asked = common;
  return {};
}

Result<void> fit_to_log_level(LogSelf self, Event& event) {
  if (level_of_next_record(self->state) >= kLogLevel) return {};
  Event reduced = event;
  drop_optional_parts(reduced);
  if (reduced.ByteSizeLong() != event.ByteSizeLong() && !reach_log_level(self, kLogLevel)) event = std::move(reduced);
  return reach_log_level(self, level_of(event));
}

void create_value_key(LogSelf self) {
  LogState& state = self->state;
  if (state.values.lacks_key() && disk_trouble(state).empty() && reach_log_level(self, kHiddenValuesLevel))
    state.values.create_key(*state.raft, *state.mail, {state.args.world->clock->now(), *state.rng});
}

// Raises no level, so that a manager of the previous release can join until a value has to be hidden.
void on_value_policy(LogSelf self, const ValuePolicy& policy) {
  if (policy.term != self->state.leading) return;
  self->state.lacks_settings = !settings::complete(*policy.cluster, policy.has_had_backup).empty();
  self->state.values.follow(*policy.cluster, policy.key_payload, *self->state.args.world);
  if (!self->state.values.lacks_key() || self->state.log_level < kHiddenValuesLevel) return;
  create_value_key(self);
  pump_soon(self);
}

template <class Append>
void propose(LogSelf self, const Propose& propose, Append append) {
  LogState& state = self->state;
  if (const std::string why = disk_trouble(state); !why.empty()) return refuse(self, propose, Errc::exhausted, why);
  if (propose.term != Term{} && propose.term != state.leading)
    return refuse(self, propose, Errc::unavailable, "this manager is no longer the leader of that term");
  if (const Result<void> may = admit_to_reserve(state, *propose.decision); !may)
    return refuse(self, propose, may.refusal().code, may.refusal().text);
  for (Event& event : propose.decision->events)
    if (const Result<void> fits = fit_to_log_level(self, event); !fits)
      return refuse(self, propose, fits.refusal().code, fits.refusal().text);
  Record draft;
  draft.set_at_ns(state.args.world->clock->now().ns);
  *draft.mutable_origin() = propose.origin;
  for (Event& event : propose.decision->events) draft.add_events()->Swap(&event);
  if (has_values(draft)) {
    create_value_key(self);
    const bool by_field = state.values.hides() && reach_log_level(self, kValuesByFieldLevel);
    state.values.hide(draft, *state.rng, by_field ? ValueEdition::by_field : ValueEdition::first);
  }
  const Result<raft::Proposed> proposed = append(std::move(draft));
  if (!proposed) return refuse(self, propose, proposed.refusal().code, proposed.refusal().text);
  state.waiting.add(proposed->first, proposed->term, propose);
  pump_soon(self);
}

void propose_record(LogSelf self, const Propose& message) {
  propose(self, message, [&](Record draft) {
    std::vector<Record> drafts;
    drafts.push_back(std::move(draft));
    auto proposed = self->state.raft->propose(std::move(drafts), message.decision->payloads);
    if (proposed) self->state.mail->proposed(std::move(message.decision->payloads));
    return proposed;
  });
}

// During a transfer of the lead, or with too many uncommitted records. The term may continue afterwards.
bool is_paused(const LogState& state) { return state.raft->role() == raft::Role::leader && !state.raft->may_propose(); }

void propose_postponed(LogSelf self) {
  for (auto& queue = self->state.postponed; !queue.empty() && !is_paused(self->state); queue.pop_front())
    propose_record(self, queue.front());
}

// The sender of a refused command can repeat it. The leader's actors do not repeat their decisions.
void on_propose(LogSelf self, const Propose& message) {
  propose_postponed(self);
  if (message.origin.command_id().empty() && is_paused(self->state)) return self->state.postponed.push_back(message);
  propose_record(self, message);
}

void hand_over(LogSelf self) {
  LogState& state = self->state;
  const std::string target = state.heard.transfer_target(*state.raft);
  if (state.leading == Term{} || target.empty()) return;
  spdlog::info("raft: transferring leadership to={}", target);
  if (const auto begun = state.raft->transfer_leadership(target); !begun)
    spdlog::warn("raft: leadership not transferred reason={:?}", begun.refusal().text);
  pump(self);
}

void on_messages(LogSelf self, const FromPeers& told) {
  LogState& state = self->state;
  for (raft::Message& message : *told.messages) {
    const std::string from = message.from();
    state.heard.note(message.head);
    if (state.catch_up->take(message.head, state.raft->leader())) continue;
    state.args.clock->on_message(message.head, *state.raft);
    if (const Result<void> taken = state.raft->step(std::move(message)); !taken && state.trouble.empty())
      spdlog::warn("raft: message dropped from={} reason={:?}", from, taken.refusal().text);
  }
  pump_soon(self);
}

void plan_to_stand(LogSelf self, std::uint64_t in_ms) {
  const StandNow then{self->state.hasty, self->state.raft->term()};
  in_ms == 0 ? self->send(self, then) : self->delayed_send(self, std::chrono::milliseconds{in_ms}, then);
}

void on_hung_up(LogSelf self, const std::string& peer) {
  LogState& state = self->state;
  state.heard.hung_up(peer);
  if (state.raft->leader() != peer || state.leading != Term{}) return;
  spdlog::info("raft: connection to the leader lost leader={}", peer);
  state.raft->report_gone(peer);
  state.hasty_tries = kHastyTries;
  ++state.hasty;
  plan_to_stand(self, voters_before(*state.raft, state.args.raft.id, peer) * kTurn_ms);
  pump(self);
}

void stand_now(LogSelf self, StandNow now) {
  LogState& state = self->state;
  if (now.generation != state.hasty || !state.raft->leader().empty() || state.hasty_tries == 0) return;
  --state.hasty_tries;
  const bool another_stands = state.raft->role() == raft::Role::follower && state.raft->term() != now.since;
  if (!another_stands) state.raft->campaign();  // also who failed: two may have stood at once, or asked too early
  plan_to_stand(self, kTurn_ms / 2 + state.rng->below(2 * kTurn_ms));
  pump(self);
}

// Raft's heartbeats go on while the disk takes nothing, so the others would wait for this leader for ever. It keeps the
// lead if they have no majority without it: they could elect nobody, and reads need a leader.
void give_way(LogSelf self) {
  LogState& state = self->state;
  if (state.leading == Term{} || disk_trouble(state).empty()) return;
  if (state.heard.others_suffice(*state.raft, state.group->records)) state.raft->step_down();
}

void mind_the_disk(LogSelf self) {
  LogState& state = self->state;
  if (!state.group || !state.disk_full.empty() || ++state.group_ticks * kRaftTick != kDiskPatience) return;
  spdlog::error("log: the disk does not respond seconds={}", kDiskPatience.count());
  state.waiting.lose_all(disk_trouble(state));
}

// What the leader's actors wanted meanwhile was refused, and they do not ask twice: they start again from the log.
void open_another_term(LogSelf self) {
  LogState& state = self->state;
  spdlog::info("log: writes resumed");
  state.raft->step_down();
  if (is_alone(*state.raft, state.args.raft.id)) state.raft->campaign();
  pump(self);
}

void tick(LogSelf self) {
  LogState& state = self->state;
  mind_the_disk(self);
  state.raft->snapshot_is_at(state.args.disk->newest_snapshot());
  state.catch_up->tick(other_managers(*state.raft, state.args.raft.id));
  if (disk_trouble(state).empty())
    state.args.clock->tick(*state.raft, [self](std::uint32_t level) { return bool{reach_log_level(self, level)}; });
  const bool is_upgraded =
      state.log_level > kFirstLogLevel || state.lacks_settings;  // an earlier release began the log
  if (is_upgraded && state.leading != Term{} && disk_trouble(state).empty())
    (void)reach_log_level(self, state.args.log_level);
  if (follow_reserve(state)) open_another_term(self);
  state.raft->tick(state.args.world->clock->now().ns);
  state.heard.tick(*state.raft);
  give_way(self);
  propose_postponed(self);
  if (state.mail->wants_other_leader()) hand_over(self);
  state.mail->tick();
  state.reads.tick();
  if (state.heard.hopeless()) {
    for (const ReadQueue::Done& done : state.reads.give_up()) done(state.heard.no_leader());
    self->send(state.args.view, NoneComes{});
  }
  pump(self);
  publish(self);
  self->delayed_send(self, kRaftTick, RaftTick{});
}

// ---- the disk ------------------------------------------------------------------------------------------------------

void on_full_disk(LogSelf self, const Refusal& refusal) {
  LogState& state = self->state;
  if (state.disk_full.empty())
    spdlog::error("log: cannot write records, retrying error={:?} every_seconds={}", refusal.text, kDiskRetry.count());
  state.disk_full = refusal.text;
  state.waiting.lose_all(refusal.text);
  self->delayed_send(self, kDiskRetry, GroupPersisted{{0}, refusal});
  give_way(self);
  pump(self);
}

void on_persisted(LogSelf self, const GroupPersisted& told) {
  LogState& state = self->state;
  if (!told.outcome && told.persisted.group == 0) return write_group(self);  // the retry's timer
  if (!told.outcome && told.outcome.refusal().code == Errc::exhausted)
    return on_full_disk(self, told.outcome.refusal());
  if (!told.outcome) return state.args.give_up(told.outcome.refusal());
  const bool was_stuck = !disk_trouble(state).empty();
  state.disk_full.clear();
  state.mail->durable(state.group->payloads);
  if (state.group_view) {
    self->send(state.args.view, StateReplaced{std::exchange(state.group_view, nullptr)});
    state.catch_up->repair().check_all_soon();
  }
  state.group.reset();
  state.raft->advance(told.persisted);
  send_to_peers(self, std::exchange(state.promises, {}));
  if (const auto say = std::exchange(state.group_durable, nullptr)) say();
  pump(self);
  if (was_stuck) open_another_term(self);
}

void begin(LogSelf self, const LogArgs& args) {
  LogState& state = self->state;
  state.args = args;
  state.rng = args.world->make_rng();
  state.mail.emplace(args.world->payload, args.log_level);
  state.host = make_catch_up_host(self);
  state.catch_up.emplace(*state.host, *args.log);
  state.log_level = args.log_level_in_force;
  state.args.raft.attached_bytes = [&mail = *state.mail](const Record& record) { return mail.bytes_of(record); };
  state.raft.emplace(state.args.raft, args.recovered, *state.rng);
  args.disk->beside([](EventLog& log) { log.refill_reserve(); });
  tell_wire(state);
  state.raft->tick(args.world->clock->now().ns);                    // so that a term's first record has a time
  if (is_alone(*state.raft, args.raft.id)) state.raft->campaign();  // nobody to wait for
  pump(self);
  self->delayed_send(self, kRaftTick, RaftTick{});
}

LogActor::behavior_type log(LogSelf self, const LogArgs& args) {
  crash_loudly(self);
  begin(self, args);
  return {
      [self](const Propose& message) { on_propose(self, message); },
      [self](const ChangePeers& message) {
        propose_postponed(self);
        propose(self, message.propose,
                [&](Record draft) { return self->state.raft->propose_change(message.change, std::move(draft)); });
      },
      [self](HandOver) { hand_over(self); },
      [self](const ValuePolicy& policy) { on_value_policy(self, policy); },
      [self](const GroupPersisted& told) { on_persisted(self, told); },
      [self](RaftTick) { tick(self); },
      [self](PumpNow) {
        self->state.pump_queued = false;
        pump(self);
      },
      [self](const FromPeers& told) { on_messages(self, told); },
      [self](const PeerHungUp& told) { on_hung_up(self, told.node_id); },
      [self](StandNow now) { stand_now(self, now); },
      [self](const DoneBeside& done) {
        done.then();
        pump(self);
      },
      [self](const LogBegins& told) { self->state.catch_up->log_begins(told.dropped, told.lacks_state); },
      [self](const ManagerWarning& warning) { self->state.heard.set_own_warning(warning.code, warning.why); },
      [self](const PayloadNotRead& failed) { self->state.catch_up->repair().check(failed.digest); },
      [self](const AskBarrier& ask) {
        self->state.reads.add(ask.done);
        pump_soon(self);
      },
  };
}

}  // namespace

LogActor spawn_log(caf::actor_system& system, LogArgs args) {
  return spawn_in_class(system, JobClass::urgent, log, std::move(args));
}

}  // namespace skein
