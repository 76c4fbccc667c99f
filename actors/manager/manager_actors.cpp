#include "actors/manager/manager_actors.h"

#include <spdlog/spdlog.h>

#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/exit_reason.hpp>
#include <caf/send.hpp>
#include <utility>

#include "actors/leader/leadership_actor.h"
#include "actors/manager/cluster_clock.h"
#include "actors/manager/log_actor.h"
#include "actors/manager/view_actor.h"
#include "actors/plan/node/term_times.h"
#include "events/raft/membership.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kReplayNews{5};
constexpr std::chrono::milliseconds kReplayLook{100};
constexpr std::chrono::seconds kHandOverWait{2};

std::optional<WallTime> trusted_time_of(const EventLog& log) {
  return plan::time_without_recent_jumps(log.last(), [&log](LogIndex index) -> RecordPtr {
    if (index < log.first()) return nullptr;
    const Result<std::vector<RecordPtr>> found = log.read(index, {1, 1});
    return found && !found->empty() ? found->front() : nullptr;
  });
}

// The World of a manager's actors, with the clock that it refers to.
struct ManagerWorld {
  explicit ManagerWorld(const ManagerArgs& args)
      : clock{*args.clock, trusted_time_of(*args.parts.log)},
        world{&clock, args.make_rng,
              [this, log = args.parts.log](const std::string& digest) { return read_payload(*log, digest); },
              args.parts.certificates, [this](WallTime now) { return clock.jump_before(now); }} {
    if (args.parts.drill_since) world.drill_since = args.parts.drill_since;
    world.logs_problems = args.parts.logs_problems;
    world.alarms = args.parts.alarms;
  }

  // A failed read starts the repair.
  Result<Payload> read_payload(const EventLog& log, const std::string& digest) const {
    Result<Payload> payload = log.payload(digest);
    if (const auto address = payload ? nullptr : log_actor.load())
      caf::anon_send(caf::actor_cast<LogActor>(*address), PayloadNotRead{digest});
    return payload;
  }

  ClusterClock clock;
  World world;
  // Atomic, because it is set after the actors have started. Weak, because the log actor owns this World.
  std::atomic<std::shared_ptr<const caf::actor_addr>> log_actor;
};

raft::Config raft_config(const ManagerArgs& args) {
  raft::Config config;
  config.id = args.node_id;
  config.addr = args.parts.addr;
  if (args.parts.founding || args.parts.force_new_cluster) config.voters = {args.node_id};
  config.alone = args.parts.force_new_cluster;
  config.records_for_snapshot = args.parts.records_for_snapshot;
  config.heartbeat_ticks = 2;
  config.election_ticks = 5;
  config.inflight_max = 32;  // with what follows: 8 MiB under way to a newcomer, so that it does not hold up the rest
  config.bytes_per_append_max = 256 * 1024;
  return config;
}

bool is_alone(const raft::Recovered& recovered, const ManagerArgs& args) {
  const std::string& known = recovered.hard_state.membership;
  if (known.empty() || args.parts.force_new_cluster) return args.parts.founding || args.parts.force_new_cluster;
  return raft::MembershipHistory::parse(known).now().voters() == std::vector<std::string>{args.node_id};
}

}  // namespace

Result<std::unique_ptr<ManagerActors>> ManagerActors::start(caf::actor_system& system, ManagerArgs args) {
  const std::shared_ptr<EventLog> log = args.parts.log;
  Result<std::shared_ptr<const Snapshot>> snapshot = log->snapshot_before(log->last());
  if (!snapshot) return snapshot.refusal();
  auto folded = std::make_shared<View>(*snapshot ? View::from_snapshot(**snapshot) : View{});
  if (args.parts.on_state) args.parts.on_state(*folded);
  const std::uint32_t log_level = folded->log_level();
  if (log_level > args.parts.log_level) return Refusal{Errc::fault, kLogTooNew};
  std::unique_ptr<ManagerActors> group{new ManagerActors};
  group->reader_ = std::make_unique<raft::StoredLog>(*log);
  Result<raft::Recovered> recovered = raft::recover(*log, *group->reader_, folded->index());
  if (!recovered) return recovered.refusal();
  group->alone_ = is_alone(*recovered, args);
  group->last_ = log->last();
  // What the only voter has stored is committed. So it is folded also if a full disk allows no new term.
  if (group->alone_ && !args.parts.force_new_cluster) recovered->hard_state.commit = recovered->last.index;
  group->disk_ = args.disk == nullptr ? make_threaded_disk(system, *log) : std::move(args.disk);

  ManagerHandles& handles = group->handles_;
  handles.node_id = args.node_id;
  handles.session = args.session;
  handles.log = log;
  handles.signal = std::make_shared<CommitSignal>();
  handles.table = std::make_shared<PeerTable>();
  if (args.managers) handles.table->publish(*args.managers);
  const auto owner = std::make_shared<ManagerWorld>(args);
  handles.world = WorldPtr{owner, &owner->world};
  handles.leadership = spawn_leadership(system, {args.node_id, handles.world, LeaderSeeker{args.session}, handles.table,
                                                 args.parts.restart_grace.count() * 1'000'000'000});
  group->read_past(args.parts.segments);
  handles.eraser = spawn_eraser(system, {args.node_id, group->disk_.get(), args.parts.segments, handles.world});
  handles.view =
      spawn_view(system, {std::move(folded), args.node_id, group->disk_.get(), handles.signal.get(), handles.leadership,
                          args.give_up, args.parts.on_change, args.parts.on_state, args.parts.segments,
                          [backfill = group->backfill_.get()](LogIndex upto) { backfill->want(upto); }, group->last_,
                          group->start_retention(system, args)});
  handles.log_actor =
      spawn_log(system, {raft_config(args), std::move(*recovered), log.get(), group->disk_.get(), args.parts.peers,
                         args.managers ? std::make_shared<PeerTable>() : handles.table, handles.view, handles.world,
                         &owner->clock, log_level, args.parts.log_level, args.give_up, args.parts.on_state});
  owner->log_actor = std::make_shared<const caf::actor_addr>(handles.log_actor.address());
  handles.forwarder = spawn_forwarder(
      system, {args.node_id, handles.leadership, handles.view, args.parts.peers, handles.table, handles.log_actor});
  caf::anon_send(handles.retention, LogActorKnown{handles.log_actor});
  caf::anon_send(handles.eraser, EraserSources{handles.view, handles.forwarder});
  const auto ended = [latch = group->ended_] { latch->count_down(); };
  handles.log_actor->attach_functor(ended);
  handles.view->attach_functor(ended);
  handles.leadership->attach_functor(ended);
  handles.forwarder->attach_functor(ended);
  handles.retention->attach_functor(ended);
  handles.eraser->attach_functor(ended);
  return group;
}

// `segments`: null if there are none.
void ManagerActors::read_past(const std::shared_ptr<SegmentStore>& segments) {
  handles_.past = std::make_shared<PastReader>(
      PastReader::Parts{handles_.log, segments, [signal = handles_.signal] { return signal->index(); }});
  if (segments)
    backfill_ = std::make_unique<SegmentBackfill>(
        SegmentBackfill::Parts{handles_.log, segments, handles_.past, handles_.signal});
}

// Returns what the view actor calls to inform it. A rehearsal must not write the archive, so there it gets no cluster.
std::function<void(const View&)> ManagerActors::start_retention(caf::actor_system& system, const ManagerArgs& args) {
  const ManagerParts& parts = args.parts;
  handles_.retention_parts = std::make_shared<const RetentionParts>(
      RetentionParts{args.node_id, parts.retention, parts.log, parts.segments, handles_.past, parts.signed_sizes});
  handles_.retention = spawn_retention(system, {handles_.retention_parts, disk_.get(), parts.archive_thread,
                                                handles_.signal, handles_.table, handles_.world, handles_.leadership});
  if (args.managers) return {};
  return [retention = handles_.retention, eraser = handles_.eraser](const View& view) {
    if (!view.erasures().records().empty()) caf::anon_send(eraser, LookForErasures{});
    caf::anon_send(retention, ClusterFolded{view.cluster(), view.set_back(), view.value_key_payload()});
  };
}

ManagerActors::~ManagerActors() {
  backfill_.reset();
  if (disk_) disk_->close();  // a group under way becomes durable; its answer finds nobody
}

void ManagerActors::wait_until_folded() const {
  for (int looks = 1; alone_; ++looks) {
    const LogIndex folded = handles_.signal->wait_past(last_, kReplayLook);
    const PeersPtr now = handles_.table->now();
    const PeerNow* const self = now->find(handles_.node_id);
    if (folded > last_ || (folded == last_ && self != nullptr && !self->trouble.empty())) return;
    if (looks % (kReplayNews / kReplayLook) == 0)
      spdlog::info("log: replaying records index={} last={}", folded.value(), last_.value());
  }
}

void ManagerActors::hand_over() const {
  const std::string& self = handles_.node_id;
  const PeersPtr now = handles_.table->now();
  if (now->leader != self || !now->quorum_without(self)) return;
  caf::anon_send(handles_.log_actor, HandOver{});
  handles_.table->wait_for([&](const PeersNow& then) { return then.leader != self; }, kHandOverWait);
}

void ManagerActors::end() {
  handles_.signal->close();
  caf::anon_send_exit(handles_.retention, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(handles_.eraser, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(handles_.forwarder, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(handles_.log_actor, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(handles_.view, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(handles_.leadership, caf::exit_reason::user_shutdown);
}

void ManagerActors::wait_ended() const { ended_->wait(); }

}  // namespace skein
