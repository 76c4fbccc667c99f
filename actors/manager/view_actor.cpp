#include "actors/manager/view_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <iterator>
#include <map>
#include <optional>
#include <span>

#include "actors/base/crash_loudly.h"
#include "actors/manager/fold_record.h"
#include "actors/manager/log_packing.h"
#include "actors/manager/past/segment_recorder.h"
#include "actors/manager/payload_sweep.h"
#include "actors/manager/snapshot_schedule.h"
#include "actors/plan/network/freed_addresses.h"
#include "events/base/id_map.h"
#include "events/store/log_time.h"
#include "events/views/access_memory.h"
#include "events/views/digest_ledger.h"

namespace skein {
namespace {

constexpr std::size_t kRecordsPrefetched = 16;
constexpr std::chrono::seconds kPayloadSweepDelay{1};  // the first commands of a new leader go first

struct ViewState {
  static inline const char* name = "view";
  ViewArgs args;
  DigestLedger ledger;
  plan::FreedAddresses freed;
  AccessMemory accesses;
  Term leading;  // the term whose Lead was sent; 0: none
  SnapshotSchedule snapshots;
  // What is to happen once an index is folded.
  std::multimap<LogIndex, std::function<void(const Result<void>&)>> awaited;
  std::string stalled;                      // why nothing more is folded; empty: it is
  std::optional<SegmentRecorder> recorder;  // none: no segments are stored
  bool sweep_queued = false;
};

using ViewSelf = ViewActor::stateful_pointer<ViewState>;

// Most of the leader's actors keep tasks by service, so this order causes far fewer cache misses than that of the ids.
std::vector<std::pair<TaskPtr, SpecPtr>> tasks_by_service(const View& view) {
  IdSet service_ids{std::string{}};  // a removed service keeps its specs as long as it has tasks
  for (const SpecPtr& spec : view.specs()) service_ids.insert(spec->service_id());
  std::vector<std::pair<TaskPtr, SpecPtr>> tasks;
  tasks.reserve(view.task_count());
  for (const std::string& id : service_ids)
    for (const TaskPtr& task : view.tasks_of_service(id)) tasks.emplace_back(task, view.spec_of(*task));
  return tasks;
}

std::shared_ptr<const LeaderSeed> seed_of(ViewSelf self, Term term) {
  const View& view = *self->state.args.view;
  auto seed = std::make_shared<LeaderSeed>();
  seed->term = term;
  seed->index = view.index();
  seed->cluster = view.cluster();
  seed->singletons = view.singletons();
  seed->nodes = view.nodes();
  seed->services = view.services();
  seed->tasks = tasks_by_service(view);
  seed->networks = view.networks();
  for (const AggregateRow& row : aggregate_rows())
    if (row.generic) std::ranges::move(view.objects(row.kind), std::back_inserter(seed->objects));
  seed->commands.assign(view.remembered_commands().begin(), view.remembered_commands().end());
  for (RememberedCommand& report : self->state.accesses.all()) seed->commands.push_back(std::move(report));
  seed->removed_nodes = view.removed_nodes();
  for (const ServicePtr& service : seed->services)
    if (const ServiceImages* images = view.images_of(service->id())) seed->service_images.push_back(*images);
  seed->log_level = view.log_level();
  seed->freed_addresses = std::make_shared<const std::vector<plan::FreedAddress>>(self->state.freed.lately());
  seed->read = [me = ViewActor{self}](auto reader) { caf::anon_send(me, ReadView{std::move(reader)}); };
  return seed;
}

bool opens_own_term(ViewSelf self, const Record& record, Term leading) {
  if (leading.value() == 0 || record.term() != leading.value() || self->state.leading == leading) return false;
  for (const Event& event : record.events())
    if (event.has_term_started() && event.term_started().leader() == self->state.args.node_id) return true;
  return false;
}

void save_snapshot(ViewSelf self) {
  const ViewArgs& args = self->state.args;
  const ClusterPtr cluster = args.view->cluster();
  args.disk->save(args.view->frozen(), cluster ? cluster->spec().keep_old_snapshots() : 0, [](Result<void> saved) {
    if (!saved) spdlog::warn("log: cannot save snapshot, the next start takes longer error={:?}", saved.refusal().text);
  });
}

void take_snapshot_step(ViewSelf self, SnapshotSchedule::Step step) {
  if (step == SnapshotSchedule::Step::save) save_snapshot(self);
  if (step != SnapshotSchedule::Step::wait) return;
  const auto end_period = [self](const View& view) {
    take_snapshot_step(self, self->state.snapshots.period_ended(SnapshotSchedule::facts_of(view)));
  };
  self->delayed_send(self, kQuietLogPeriod, ReadView{end_period});
}

// The records of one batch that the leader's actors are told of, with the proposers that wait for them.
struct FoldedBatch {
  std::vector<FoldedRecordPtr> records;
  Folded message;
  void add(const CommittedRecord& committed, FoldedRecordPtr folded) {
    if (committed.proposer) {
      message.results.emplace_back(records.size(), ProposalResult{committed.ticket, Errc::ok, {}, folded});
      message.proposers.push_back(committed.proposer);
    }
    records.push_back(std::move(folded));
  }
};

void record_digest(ViewSelf self, const std::pair<LogIndex, std::string>& own, FoldedBatch& batch) {
  if (self->state.leading.value() == 0) return;
  batch.message.digest = own;
}

bool note_digest(ViewSelf self, const Record& record, FoldedBatch& batch) {
  auto noted = self->state.ledger.note(*self->state.args.view, record);
  if (!noted) {
    self->state.args.give_up(noted.refusal());
    return false;
  }
  if (*noted) record_digest(self, **noted, batch);
  return true;
}

void record_segment(ViewSelf self, const FoldedRecord& folded) {
  ViewState& state = self->state;
  std::optional<Segment> segment = state.recorder ? state.recorder->take(folded, *state.args.view) : std::nullopt;
  if (!segment) return;
  auto shared = std::make_shared<const Segment>(std::move(*segment));
  state.args.disk->beside([shared, segments = state.args.segments](EventLog&) {
    if (Result<void> stored = segments->put(*shared); !stored)
      spdlog::warn("history: cannot store state, queries about that time take longer index={} error={:?}",
                   shared->last.value(), stored.refusal().text);
  });
}

void pack_old_records(ViewSelf self) {
  const std::uint64_t index = self->state.args.view->index().value();
  if (index <= kUnpackedRecords) return;
  self->state.args.disk->beside([upto = LogIndex{index - kUnpackedRecords}](EventLog& log) {
    if (Result<void> packed = log.pack(upto); !packed)
      spdlog::warn("log: cannot compress old records, the log needs more disk space error={:?}", packed.refusal().text);
  });
}

// From the View as it is. The segment that it is in the middle of is made by others.
void begin_segments(ViewSelf self) {
  ViewState& state = self->state;
  if (!state.args.segments) return;
  state.recorder.emplace(state.args.view->index());
  if (state.args.on_segments_missed) state.args.on_segments_missed(segment_end(state.args.view->index()));
}

void sweep_payloads_soon(ViewSelf self) {
  if (std::exchange(self->state.sweep_queued, true)) return;
  const auto sweep_now = [self](const View& view) {
    self->state.sweep_queued = false;
    self->state.args.disk->between_appends([sweep = PayloadSweep{view}](EventLog& log) {
      const Result<std::size_t> erased = sweep.run(log);
      if (!erased) spdlog::error("log: cannot delete unused payloads error={:?}", erased.refusal().text);
      if (erased && *erased > 0) spdlog::info("log: unused payloads deleted count={}", *erased);
    });
  };
  self->delayed_send(self, kPayloadSweepDelay, ReadView{sweep_now});
}

// What an event says is erased is erased here too; the chain goes on verifying.
void erase_payloads(ViewSelf self, const Record& record) {
  for (const Event& event : record.events()) {
    if (event.has_term_started()) sweep_payloads_soon(self);
    if (!event.has_payload_erased()) continue;
    self->state.args.disk->between_appends(
        [digest = event.payload_erased().payload(), index = record.index()](EventLog& log) {
          const Result<void> erased = log.erase_payload(digest);
          if (!erased && erased.refusal().code != Errc::not_found)
            spdlog::error("log: cannot delete erased payload index={} error={:?}", index, erased.refusal().text);
        });
  }
}

bool changes_cluster_or_clock(const FoldedRecord& folded) {
  const auto is_cluster = [](const FoldedChange& each) {
    return each.change.kind == Aggregate::cluster || each.change.kind == Aggregate::value_key;
  };
  return steps_clock(*folded.record) || std::ranges::any_of(folded.changes, is_cluster);
}

void tell_of_cluster(ViewSelf self) {
  if (self->state.args.on_cluster) self->state.args.on_cluster(*self->state.args.view);
}

void keep_promises(ViewSelf self) {
  auto& awaited = self->state.awaited;
  const auto end = awaited.upper_bound(self->state.args.view->index());
  for (auto due = awaited.begin(); due != end; ++due) due->second({});
  awaited.erase(awaited.begin(), end);
}

// Before the next snapshot is saved, so that whoever follows misses nothing over a crash.
void tell_of_nodes(ViewSelf self, const FoldedRecord& folded) {
  if (!self->state.args.on_change) return;
  for (const FoldedChange& folded_change : folded.changes)
    if (folded_change.change.kind == Aggregate::cluster || folded_change.change.kind == Aggregate::node)
      self->state.args.on_change(folded_change.change);
}

// Between what follows every change and what wants the newest state only.
void tell_caught_up(ViewSelf self) {
  ViewArgs& args = self->state.args;
  if (args.caught_up_at == LogIndex{} || args.view->index() < args.caught_up_at) return;
  args.caught_up_at = {};
  if (args.on_state) args.on_state(*args.view);
}

void prefetch_tasks(const View& view, std::span<const CommittedRecord> next) {
  std::array<std::string_view, kRecordsPrefetched> ids;
  std::size_t count = 0;
  for (const CommittedRecord& committed : next.first(std::min(next.size(), ids.size())))
    if (const auto& events = committed.record->events(); !events.empty()) ids[count++] = events[0].id();
  view.prefetch_tasks(std::span{ids}.first(count));
}

void on_committed(ViewSelf self, const Committed& batch) {
  ViewState& state = self->state;
  FoldedBatch out;
  bool cluster_changed = false;
  const std::span<const CommittedRecord> records{*batch.records};
  for (std::size_t at = 0; at < records.size(); ++at) {
    if (at % kRecordsPrefetched == 0) prefetch_tasks(*state.args.view, records.subspan(at));
    const CommittedRecord& committed = records[at];
    FoldedRecordPtr folded = fold_record(*state.args.view, committed.record);
    if (!note_digest(self, *committed.record, out)) return;
    erase_payloads(self, *committed.record);
    record_segment(self, *folded);
    if (committed.record->index() % kPackEvery == 0) pack_old_records(self);
    state.accesses.note(*committed.record);
    tell_of_nodes(self, *folded);
    cluster_changed = cluster_changed || changes_cluster_or_clock(*folded) ||
                      std::ranges::any_of(committed.record->events(), &Event::has_values_erased);
    for (const FoldedChange& change : folded->changes)
      state.freed.follow(change.change, committed.record->index(), committed.record->at_ns());
    if (steps_clock(*committed.record)) state.freed.restart(*state.args.view);
    if (opens_own_term(self, *committed.record, batch.leading)) {
      state.leading = batch.leading;
      self->send(state.args.leadership, Lead{seed_of(self, batch.leading), batch.log});
    } else if (state.leading.value() != 0) {
      out.add(committed, std::move(folded));
    }
  }
  tell_caught_up(self);
  state.args.signal->announce(state.args.view->index());
  if (cluster_changed) tell_of_cluster(self);
  if (!out.records.empty()) {
    out.message.records = std::make_shared<const std::vector<FoldedRecordPtr>>(std::move(out.records));
    self->send(state.args.leadership, std::move(out.message));
  }
  keep_promises(self);
  take_snapshot_step(self, state.snapshots.folded(SnapshotSchedule::facts_of(*state.args.view)));
}

void on_replaced(ViewSelf self, const StateReplaced& told) {
  ViewState& state = self->state;
  sweep_payloads_soon(self);
  state.args.view = told.view;
  state.ledger = {};
  state.freed.restart(*told.view);
  state.snapshots.saved_at(told.view->index());
  begin_segments(self);
  pack_old_records(self);  // those that other managers are about to send
  if (state.args.on_state) state.args.on_state(*told.view);
  state.args.signal->announce(told.view->index());
  tell_of_cluster(self);
  keep_promises(self);
}

void refuse_awaited(ViewSelf self, const std::string& why) {
  for (const auto& [index, then] : std::exchange(self->state.awaited, {})) then(Refusal{Errc::unavailable, why});
}

void when_folded(ViewSelf self, const WhenFolded& wait) {
  ViewState& state = self->state;
  if (wait.index <= state.args.view->index()) return wait.then({});
  if (!state.stalled.empty()) return wait.then(Refusal{Errc::unavailable, state.stalled});
  state.awaited.emplace(wait.index, wait.then);
}

ViewActor::behavior_type view_behavior(ViewSelf self, const ViewArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  self->state.snapshots.saved_at(args.view->index());
  self->state.freed.restart(*args.view);
  begin_segments(self);
  sweep_payloads_soon(self);
  args.signal->announce(args.view->index());
  tell_of_cluster(self);
  return {
      [self](const Committed& batch) { on_committed(self, batch); },
      [self](const StateReplaced& told) { on_replaced(self, told); },
      [self](const ReadView& read) { read.reader(*self->state.args.view); },
      [self](const WhenFolded& wait) { when_folded(self, wait); },
      [self](NoneComes) { refuse_awaited(self, kNoLeader); },
      [self](const Stalled& told) {
        self->state.stalled = told.why;
        if (!told.why.empty()) refuse_awaited(self, told.why);
      },
      [self](LeadLost lost) {
        self->state.leading = Term{};
        self->send(self->state.args.leadership, lost);
      },
  };
}

}  // namespace

ViewActor spawn_view(caf::actor_system& system, ViewArgs args) { return system.spawn(view_behavior, std::move(args)); }

}  // namespace skein
