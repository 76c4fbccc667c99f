#include "actors/agent/session_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <optional>

#include "actors/agent/manager_message_sink.h"
#include "actors/agent/session_state.h"
#include "actors/base/crash_loudly.h"
#include "actors/base/problem_messages.h"
#include "actors/base/tunnel_messages.h"
#include "actors/base/watch_messages.h"

namespace skein {
namespace {

constexpr int kReportsPerMessage = 1000;

using Phase = SessionState::Phase;
using WatchingSession = SessionActor::extend_with<serves<void(WatchAgain), void(OwnProblems), void(OwnPaths)>>;
using SessionSelf = WatchingSession::stateful_pointer<SessionState>;

std::int64_t steady_ns(SessionSelf self) {
  return std::chrono::nanoseconds{self->clock().now().time_since_epoch()}.count();
}

bool misses_leader(SessionSelf self) {
  return std::chrono::nanoseconds{steady_ns(self) - self->state.searching_since_ns} >= kLeaderMissedAfter;
}

void arm(SessionSelf self, std::int64_t wait_ns) {
  self->delayed_send(self, std::chrono::nanoseconds{wait_ns}, SessionTick{++self->state.timer});
}

template <class Fill>
void put(SessionSelf self, Fill fill) {
  if (!self->state.to_manager) return;
  auto message = std::make_shared<wire::FromAgent>();
  fill(*message);
  message->set_wall_ns(self->state.args.world->clock->now().ns);
  self->state.heartbeats.note_sent(steady_ns(self));
  self->state.to_manager->put(std::move(message));
}

void say_hello(SessionSelf self) {
  put(self, [&](wire::FromAgent& message) {
    *message.mutable_hello() = self->state.args.hello;
    message.mutable_hello()->set_instance(self->state.instance);
    message.mutable_hello()->set_watches_nodes(self->state.watch->able());
    message.mutable_hello()->set_keeps_volumes(static_cast<bool>(self->state.args.volumes));
    message.mutable_hello()->set_serves_routes(self->state.args.entry != nullptr);
    const CatalogFeed* const catalog = self->state.args.catalog;
    message.mutable_hello()->set_follows_catalog(catalog != nullptr && catalog->follows());
    if (self->state.phase == Phase::asking) *message.mutable_held_tasks() = self->state.held_tasks.offer();
  });
}

// ---- looking for the leader ----------------------------------------------------------------------------------------

void session_ended(SessionState& state) {
  state.logs->session_ended();
  if (state.args.catalog != nullptr) state.args.catalog->leader_lost();
  if (state.args.volumes) caf::anon_send(state.args.volumes, VolumeSessionOpened{});
  if (state.args.entry != nullptr) state.args.entry->report_to({});
}

void drop(SessionSelf self, const char* why) {
  session_ended(self->state);
  if (FromAgentSink to = std::exchange(self->state.to_manager, nullptr)) to->end({Errc::unavailable, why});
}

// A machine that is silent would take the whole answer time.
std::optional<std::string> next_manager(SessionState& state) {
  if (state.args.wire == nullptr) return std::nullopt;
  std::optional<std::string> addr = state.search->next(*state.rng);
  while (addr && state.watch->is_silent(*addr)) addr = state.search->next(*state.rng);
  return addr;
}

void ask_next(SessionSelf self) {
  SessionState& state = self->state;
  const auto sink = std::make_shared<ManagerMessageSink>(SessionActor{self}, ++state.attempt);
  state.phase = Phase::asking;
  state.is_taken = false;
  if (state.endpoint && !std::exchange(state.endpoint_asked, true)) {
    state.addr.clear();
    state.to_manager = state.endpoint->attend(state.args.node_id, sink);
  } else if (const auto addr = next_manager(state)) {
    state.addr = *addr;
    SessionWire& wire = *state.args.wire;
    state.to_manager = state.search->takes_detour() ? wire.dial_through(*addr, sink) : wire.dial(*addr, sink);
  } else {
    state.phase = Phase::resting;
    state.endpoint_asked = false;
    return arm(self, state.search->pause_ns(*state.rng));
  }
  say_hello(self);
  arm(self, state.search->answer_time_ns());
}

void look_again(SessionSelf self, const char* why) {
  if (self->state.phase == Phase::asking && self->state.to_manager)
    std::exchange(self->state.to_manager, nullptr)->cancel({Errc::unavailable, why});
  drop(self, why);
  ask_next(self);
}

// Not at once with the one it was with: should that go on accepting and ending sessions, there is a pause in between.
void look_elsewhere(SessionSelf self, const char* why) {
  self->state.searching_since_ns = steady_ns(self);
  self->state.last_refusal.clear();
  self->state.endpoint_asked = self->state.addr.empty();
  self->state.search->begin_round(self->state.addr);
  look_again(self, why);
}

void look_at_home(SessionSelf self, const char* why) {
  if (self->state.phase == Phase::attending) self->state.searching_since_ns = steady_ns(self);
  self->state.endpoint_asked = false;
  self->state.search->begin_round({});
  look_again(self, why);
}

// A manager of the swarm says that this node is none of it any more. Nobody is asked again until the daemon starts
// anew.
void end_all_tasks(SessionSelf self, const Refusal& why) {
  SessionState& state = self->state;
  spdlog::warn(
      "session: this node no longer belongs to the swarm, stopping its tasks; run \"docker swarm leave\" before "
      "joining again reason={:?}",
      why.text);
  state.phase = Phase::removed;
  ++state.timer;
  auto none = std::make_shared<Assignments>();
  none->set_complete(true);
  self->send(state.args.agent, AssignmentsFor{std::move(none)});
  if (state.args.entry != nullptr) state.args.entry->clear();
  if (state.args.access != nullptr) state.args.access->tokens_are({});  // a removed node gets no revocations
  wire::SwarmNews news;
  news.set_removed(true);
  if (state.args.on_news) state.args.on_news(news);
}

void on_end(SessionSelf self, const SessionEnded& ended) {
  SessionState& state = self->state;
  if (ended.attempt != state.attempt || state.phase == Phase::resting || state.phase == Phase::removed) return;
  state.to_manager.reset();
  session_ended(state);
  if (ended.why.code == Errc::removed) return end_all_tasks(self, ended.why);
  if (state.phase == Phase::asking) {
    spdlog::debug("session: connection attempt failed reason={:?}", ended.why.text);
    state.last_refusal = ended.why.text;
    return ask_next(self);
  }
  spdlog::info("session: ended, looking for the next leader term={} reason={:?}", state.term.value(), ended.why.text);
  look_elsewhere(self, "");
}

// ---- watching other machines ---------------------------------------------------------------------------------------

void arm_watch(SessionSelf self) {
  SessionState& state = self->state;
  const std::int64_t at = state.watch->next_ns();
  if (at == 0 || (state.watch_at_ns != 0 && state.watch_at_ns <= at)) return;
  state.watch_at_ns = at;
  self->delayed_send(self, std::chrono::nanoseconds{std::max<std::int64_t>(0, at - steady_ns(self))},
                     WatchAgain{++state.watch_timer});
}

void say_seen(SessionSelf self, wire::NodesSeen seen) {
  put(self, [&](wire::FromAgent& message) { *message.mutable_nodes_seen() = std::move(seen); });
}

void watch(SessionSelf self) {
  SessionState& state = self->state;
  wire::NodesSeen seen = state.watch->look(steady_ns(self));
  arm_watch(self);
  const bool hears = std::ranges::any_of(seen.nodes(), [](const wire::NodeSeen& one) { return one.answers(); });
  if (state.phase == Phase::resting && hears) return ask_next(self);  // this machine's cable is back
  if (state.phase != Phase::attending) return;
  if (!seen.nodes().empty()) say_seen(self, std::move(seen));
  if (state.other_managers && state.watch->leader_is_gone()) {
    spdlog::warn("session: the leader's machine does not respond, looking for another leader term={}",
                 state.term.value());
    look_elsewhere(self, "this manager's machine does not respond");
  }
}

void on_watch(SessionSelf self, const wire::WatchNodes& told) {
  SessionState& state = self->state;
  if (state.phase != Phase::attending) return;
  // The machine at the other end is watched; after a detour that is not the leader's.
  state.watch->set_leader(state.search->takes_detour() ? "" : state.leader_id, state.addr, steady_ns(self));
  state.watch->follow(told, steady_ns(self));
  if (told.answer_now()) say_seen(self, {});
  watch(self);
}

// ---- attending -----------------------------------------------------------------------------------------------------

void draw_heartbeat(SessionSelf self) {
  arm(self, self->state.heartbeats.draw(self->state.args.world->clock->now(), *self->state.rng));
}

void say_containers(SessionSelf self, CatalogReport report) {
  if (self->state.phase != Phase::attending) return;
  put(self, [&](wire::FromAgent& message) { *message.mutable_catalog_report() = std::move(report); });
}

void say_own_problems(SessionSelf self) {
  if (self->state.phase != Phase::attending || !self->state.problems) return;
  put(self, [&](wire::FromAgent& message) { *message.mutable_problems() = *self->state.problems; });
}

void say_own_paths(SessionSelf self) {
  if (self->state.phase != Phase::attending || !self->state.paths) return;
  put(self, [&](wire::FromAgent& message) { *message.mutable_paths() = *self->state.paths; });
}

void report_routes_to(EntryProxy& entry, const FromAgentSink& leader, const WorldPtr& world) {
  entry.report_to([leader, world](RouteReport report) {
    auto message = std::make_shared<wire::FromAgent>();
    *message->mutable_route_report() = std::move(report);
    message->set_wall_ns(world->clock->now().ns);
    leader->put(std::move(message));
  });
}

// A working majority wins, so the other managers that this node knows get time to answer first.
bool may_attend_unconfirmed(SessionSelf self) {
  const SessionState& state = self->state;
  const auto is_other = [&](const wire::ManagerAddress& manager) { return manager.addr() != state.addr; };
  const bool knows_others = state.other_managers || std::ranges::any_of(state.args.managers, is_other);
  return state.unconfirmed || !knows_others || misses_leader(self);
}

void on_welcome(SessionSelf self, const wire::Welcome& welcome) {
  SessionState& state = self->state;
  if (welcome.unconfirmed() && !may_attend_unconfirmed(self)) return look_again(self, "other managers may answer");
  if (!welcome.unconfirmed() && Term{welcome.term()} < state.term) {
    state.last_refusal = "the manager at " + state.addr + " leads an earlier term than this node has seen";
    return look_again(self, "a later term has begun");
  }
  state.unconfirmed = welcome.unconfirmed();
  if (Term{welcome.term()} > state.term) state.search->found();  // a new leader: what went before says nothing of it
  if (!state.unconfirmed) state.term = Term{welcome.term()};     // else the node could not return to its managers
  if (welcome.heartbeat_ns() > 0) state.heartbeats.set_period(welcome.heartbeat_ns());
  draw_heartbeat(self);
  if (std::exchange(state.phase, Phase::attending) == Phase::attending) return;  // only the period has changed
  state.unanswered = 0;
  spdlog::info("session: opened with the leader term={}", welcome.term());
  if (state.search->takes_detour() && !state.addr.empty())
    spdlog::warn("session: the leader cannot be reached directly, using another manager addr={}", state.addr);
  if (wire::NodesSeen silent = state.watch->silent(steady_ns(self)); !silent.nodes().empty())
    say_seen(self, std::move(silent));
  state.watch->set_leader({}, {}, steady_ns(self));  // it says whether it is to be watched
  arm_watch(self);
  self->send(state.args.agent, SessionOpened{NodeSession{self}});
  if (state.args.catalog != nullptr) say_containers(self, state.args.catalog->own_containers());
  if (state.args.access != nullptr) state.args.access->session_opened();
  say_own_problems(self);
  say_own_paths(self);
  if (state.args.volumes) self->send(state.args.volumes, VolumeSessionOpened{state.to_manager});
  if (state.args.entry != nullptr) report_routes_to(*state.args.entry, state.to_manager, state.args.world);
}

void heartbeat(SessionSelf self) {
  SessionState& state = self->state;
  const WallTime now = state.args.world->clock->now();
  if (const std::int64_t wait_ns = state.heartbeats.postpone(now, steady_ns(self))) return arm(self, wait_ns);
  if (++state.unanswered > kUnansweredMax) {
    spdlog::warn("session: the leader does not respond, looking for another term={}", state.term.value());
    return look_elsewhere(self, "no answer to heartbeats");
  }
  put(self, [](wire::FromAgent& message) { message.mutable_heartbeat(); });
  arm(self, state.heartbeats.after_heartbeat(now));
}

void on_news(SessionSelf self, wire::SwarmNews news) {
  const auto is_ignored = [&ids = self->state.args.ignored_managers](const wire::ManagerAddress& manager) {
    return std::ranges::find(ids, manager.node_id()) != ids.end();
  };
  auto& managers = *news.mutable_managers();
  managers.erase(std::remove_if(managers.begin(), managers.end(), is_ignored), managers.end());
  self->state.search->learn(news, steady_ns(self));
  self->state.leader_id = news.leader_id();
  self->state.other_managers = news.managers_size() > 1;
  if (news.has_role() && self->state.args.access != nullptr)
    self->state.args.access->tokens_are({news.access_tokens().begin(), news.access_tokens().end()});
  if (self->state.args.on_news) self->state.args.on_news(news);
}

void say_mesh_true(SessionSelf self, std::uint64_t index) {
  if (self->state.phase != Phase::attending) return;
  put(self, [&](wire::FromAgent& message) { message.mutable_mesh_true()->set_index(index); });
}

void on_networks(SessionSelf self, std::shared_ptr<const NetworkChanges> changes) {
  if (self->state.phase != Phase::attending) return;
  if (!self->state.held_tasks.follow(*changes)) return look_at_home(self, "the networks were for an earlier session");
  self->send(self->state.args.mesh, NetworkChangesFor{std::move(changes)});
}

void on_message(SessionSelf self, const FromManager& from) {
  SessionState& state = self->state;
  if (from.attempt != state.attempt || state.phase == Phase::resting || state.phase == Phase::removed) return;
  const wire::ToAgent& message = *from.message;
  state.unanswered = 0;  // the answers of a busy leader wait behind its other messages
  state.heartbeats.note_received(steady_ns(self));
  switch (message.body_case()) {
    case wire::ToAgent::kWelcome:
      return on_welcome(self, message.welcome());
    case wire::ToAgent::kNews:
      return on_news(self, message.news());
    case wire::ToAgent::kAssignments:
      if (state.phase == Phase::attending)
        self->send(state.args.agent, AssignmentsFor{{from.message, &message.assignments()}});
      return;
    case wire::ToAgent::kNetworks:
      return on_networks(self, {from.message, &message.networks()});
    case wire::ToAgent::kHeartbeat:
      if (state.phase == Phase::attending && state.heartbeats.draws_after_answer(state.args.world->clock->now()))
        draw_heartbeat(self);
      return state.search->found();
    case wire::ToAgent::kReadLogs:
      return state.logs->read_here(message.read_logs(), state.to_manager);
    case wire::ToAgent::kLogLines:
      return state.logs->arrived({from.message, &message.log_lines()});
    case wire::ToAgent::kLogCredit:
      return state.logs->credit_here(message.log_credit());
    case wire::ToAgent::kAttachAnswer:
      if (state.args.on_attached) state.args.on_attached(message.attach_answer());
      return;
    case wire::ToAgent::kCatalog:
      if (state.phase == Phase::attending && state.args.catalog != nullptr)
        state.args.catalog->told({from.message, &message.catalog()});
      return;
    case wire::ToAgent::kAccessesLogged:
      if (state.args.access != nullptr) state.args.access->logged(message.accesses_logged().report_id());
      return;
    case wire::ToAgent::kWatchNodes:
      return on_watch(self, message.watch_nodes());
    case wire::ToAgent::kVolumeOrders:
      if (state.phase == Phase::attending && state.args.volumes)
        self->send(state.args.volumes, VolumeOrdersTold{{from.message, &message.volume_orders()}});
      return;
    case wire::ToAgent::kRoutes:
      if (state.phase == Phase::attending && state.args.entry != nullptr)
        state.args.entry->apply({from.message, &message.routes()});
      return;
    default:  // empty: the leader has taken the request; or of a later version
      if (state.phase == Phase::asking && !std::exchange(state.is_taken, true)) arm(self, plan::kHeartbeatDefault_ns);
  }
}

// Said by the session to its own node: a warning without a role.
void report_missing_leader(SessionSelf self) {
  const SessionState& state = self->state;
  if (!state.args.on_news || !misses_leader(self)) return;
  wire::SwarmNews news;
  news.set_warning(state.last_refusal.empty() ? "no manager answers" : state.last_refusal);
  state.args.on_news(news);
}

// A leader that is behind answers heartbeats before its welcome, too. Another request would only add to its work.
void await_welcome(SessionSelf self) {
  SessionState& state = self->state;
  if (state.is_taken) state.last_refusal = "the leader is too busy to open a session";
  report_missing_leader(self);
  if (!state.is_taken || ++state.unanswered > kUnansweredMax) return look_again(self, "no answer");
  put(self, [](wire::FromAgent& message) { message.mutable_heartbeat(); });
  arm(self, plan::kHeartbeatDefault_ns);
}

void on_tick(SessionSelf self, SessionTick tick) {
  if (tick.timer != self->state.timer) return;
  switch (self->state.phase) {
    case Phase::resting:
      report_missing_leader(self);
      return ask_next(self);
    case Phase::asking:
      return await_welcome(self);
    case Phase::attending:
      return heartbeat(self);
    case Phase::removed:
      return;
  }
}

// ---- what the node says --------------------------------------------------------------------------------------------

void on_reports(SessionSelf self, const Reports& reports) {
  if (self->state.phase != Phase::attending) return;
  const std::vector<TaskReport>& all = *reports.reports;
  for (std::size_t at = 0; at < all.size(); at += kReportsPerMessage) {
    put(self, [&](wire::FromAgent& message) {
      const std::size_t end = std::min(all.size(), at + kReportsPerMessage);
      for (std::size_t i = at; i < end; ++i) *message.mutable_reports()->add_reports() = all[i];
    });
  }
}

void report_accesses(SessionSelf self, const ReportAccesses& accesses) {
  if (self->state.phase != Phase::attending) return;
  put(self, [&](wire::FromAgent& message) { *message.mutable_access_report() = *accesses.report; });
}

void on_endpoint(SessionSelf self, const EndpointChanged& changed) {
  const Phase phase = self->state.phase;
  self->state.endpoint = changed.endpoint;
  if (changed.endpoint && (phase == Phase::resting || phase == Phase::asking)) look_at_home(self, "");
}

void on_own_lead(SessionSelf self, const LookForLeader& look) {
  SessionState& state = self->state;
  if (state.phase == Phase::removed || (state.phase == Phase::attending && look.term <= state.term)) return;
  look_at_home(self, "this node is the leader now");
}

void leave_swarm(SessionSelf self) {
  put(self, [](wire::FromAgent& message) { message.mutable_leaving(); });
  drop(self, "this node leaves the swarm");
  self->state.phase = Phase::removed;
  ++self->state.timer;
}

WatchingSession::behavior_type session(SessionSelf self, const SessionArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  self->state.logs.emplace(args.logs);
  self->state.search.emplace(args.node_id, args.managers);
  self->state.rng = args.world->make_rng();
  self->state.searching_since_ns = steady_ns(self);
  self->state.instance = self->state.rng->next() | 1U;
  self->state.watch.emplace(dynamic_cast<MachineProber*>(args.wire));
  ask_next(self);
  return {
      [self](const FromManager& from) { on_message(self, from); },
      [self](const SessionEnded& ended) { on_end(self, ended); },
      [self](const Reports& reports) { on_reports(self, reports); },
      [self](const HelloChanged& changed) {
        self->state.args.hello = changed.hello;
        say_hello(self);
      },
      [self](const EndpointChanged& changed) { on_endpoint(self, changed); },
      [self](const LookForLeader& look) { on_own_lead(self, look); },
      [self](LeaveSwarm) { leave_swarm(self); },
      [self](MeshIsTrue now) { say_mesh_true(self, now.index); },
      [self](const ReadLogs& read) {
        const SessionState& state = self->state;
        self->state.logs->ask(read, state.phase == Phase::attending ? state.to_manager : nullptr);
      },
      [self](const GiveLogCredit& given) { self->state.logs->give_credit(given.credit, self->state.to_manager); },
      [self](const OwnContainersChanged& changed) { say_containers(self, changed.report); },
      [self](const ReportAccesses& accesses) { report_accesses(self, accesses); },
      [self](const OwnProblems& own) {
        self->state.problems = own.all;
        say_own_problems(self);
      },
      [self](const OwnPaths& own) {
        self->state.paths = own.report;
        say_own_paths(self);
      },
      [self](SessionTick tick) { on_tick(self, tick); },
      [self](WatchAgain again) {
        if (again.timer != self->state.watch_timer) return;
        self->state.watch_at_ns = 0;
        watch(self);
      },
  };
}

}  // namespace

SessionActor spawn_session(caf::actor_system& system, SessionArgs args) {
  return system.spawn(session, std::move(args));
}

}  // namespace skein
