#include <spdlog/spdlog.h>

#include <caf/send.hpp>

#include "actors/base/origin.h"
#include "actors/leader/node_state.h"
#include "events/base/text_encoding.h"
#include "events/domain/access.h"
#include "events/domain/image_pins.h"
#include "events/domain/node.h"
#include "events/domain/node_shutdown.h"
#include "events/domain/task.h"
#include "events/views/access_memory.h"

namespace skein::node_actor {

constexpr std::chrono::milliseconds kSpendPause{20};  // handles waiting reports in small groups

template <class Fill>
static void notify(Self self, Fill fill) {
  if (!self->state.to_agent) return;
  auto message = std::make_shared<wire::ToAgent>();
  fill(*message);
  self->state.to_agent->put(std::move(message));
}

void welcome(Self self) {
  notify(self, [&](wire::ToAgent& message) {
    message.mutable_welcome()->set_term(self->state.args.term.value());
    message.mutable_welcome()->set_heartbeat_ns(self->state.args.facts->heartbeat_ns);
  });
}

void send_news(Self self) {
  wire::SwarmNews news = self->state.args.facts->news;
  news.set_role(node::acting_role(node_of(self)));
  news.set_warning(self->state.warnings.text());
  *news.mutable_warnings() = self->state.warnings.all();
  news.set_drill_since(self->state.args.world->drill_since());
  std::string bytes = news.SerializeAsString();
  if (!self->state.to_agent || bytes == self->state.told_news) return;
  self->state.told_news = std::move(bytes);
  notify(self, [&](wire::ToAgent& message) { *message.mutable_news() = std::move(news); });
}

static void follow_catalog(Self self, bool follows) {
  if (std::exchange(self->state.follows_catalog, follows) == follows) return;
  const CatalogListener listener = follows ? CatalogListener{self} : CatalogListener{};
  self->send(self->state.args.catalog, FollowCatalog{node_of(self).id(), listener});
}

static void serve_routes(Self self, bool serves) {
  const NodeState& state = self->state;
  self->send(state.args.routes, NodeServesRoutes{node_of(self).id(), state.session, serves ? state.to_agent : nullptr,
                                                 !serves && state.to_agent});
}

void hang_up(Self self, const Refusal& why) {
  if (ToAgentSink to = std::exchange(self->state.to_agent, nullptr)) to->end(why);
  self->state.logs->session_ended(node_of(self).id());
  follow_catalog(self, false);
  serve_routes(self, false);
  stand(self);
}

// ---- what an agent may send ----------------------------------------------------------------------------------------

static void arm_budget(Self self) {
  const std::int64_t next = self->state.budget.next_ns();
  if (next == 0 || std::exchange(self->state.budget_armed, true)) return;
  const std::chrono::nanoseconds wait{std::max<std::int64_t>(0, next - steady_ns(self))};
  self->delayed_send(self, std::max<std::chrono::nanoseconds>(wait, kSpendPause), SpendBudget{});
}

void attend(Self self, const Attends& attends) {
  NodeState& state = self->state;
  if (!state.budget.may_open_session(steady_ns(self)))
    return attends.answers->end({Errc::unavailable, "this node opens sessions too quickly"});
  hang_up(self, {Errc::conflict, "this node has opened another session"});
  state.session = attends.session;
  state.to_agent = attends.answers;
  state.watches = false;  // until the agent's hello says so
  state.told_news.clear();
  state.asked_for_networks = state.knows_networks = false;
  welcome(self);
  send_news(self);
  for (AssignmentSet::Message& message : state.assigned->complete()) state.to_agent->put(std::move(message));
}

static void describe(Self self, const wire::AgentHello& hello) {
  NodeState& state = self->state;
  DescribeNode describe;
  *describe.mutable_description() = hello.description();
  const auto decide = [describe = std::move(describe)](const Node& node, const DecideContext& context) {
    return node::decide(node, describe, context);
  };
  decide_self(self, decide, "node " + node_of(self).id(), {});
  if (!hello.addr().empty()) state.status.set_addr(hello.addr());
  settle_status(self);
  self->send(state.args.router, ManagerOffer{node_of(self).id(), hello.manager_addr()});
  const std::vector<AttachedContainer> attached{hello.attached().begin(), hello.attached().end()};
  self->send(state.args.networks, AttachContainers{node_of(self).id(), attached, state.to_agent});
}

// A disconnected node gets no new tasks or connections, and keeps its tasks. The caller writes the status to the log.
static void note_shutdown(Self self) {
  NodeState& state = self->state;
  if (!node::is_shutting_down(state.status)) spdlog::info("nodes: node is shutting down node={}", node_of(self).id());
  state.liveness->shuts_down();
  state.status.set_state(NodeStatus::DISCONNECTED);
  state.status.set_message(node::kNodeShutsDown);
  state.status.set_reason(NodeStatus::SHUTS_DOWN);
}

static void on_hello(Self self, const wire::AgentHello& hello) {
  NodeState& state = self->state;
  if (hello.description().ByteSizeLong() > kDescriptionMax) {
    state.liveness->closed(steady_ns(self));
    arm(self);
    return hang_up(self, {Errc::invalid, "the description of this node is too long"});
  }
  state.liveness->opened(steady_ns(self));
  state.status.clear_early();
  if (hello.shuts_down()) {
    note_shutdown(self);
  } else {
    state.status.set_state(NodeStatus::READY);
    state.status.clear_message();
    state.status.clear_reason();
  }
  if (state.budget.may_say_hello(hello, steady_ns(self))) {
    describe(self, hello);
  } else {
    settle_status(self);
  }
  arm(self);
  state.watches = hello.watches_nodes();
  follow_catalog(self, hello.follows_catalog());
  serve_routes(self, hello.serves_routes());
  self->send(state.args.volumes,
             NodeKeepsVolumes{node_of(self).id(), hello.keeps_volumes() ? state.to_agent : nullptr});
  stand(self);
}

// What its node has seen of a failure stands in the same record.
static Result<Decision> observe(const Task& task, const TaskReport& report) {
  Result<Decision> decision = task::observe(task, report.status());
  const bool fails = report.status().state() == TASK_FAILED && task.status().state() != TASK_FAILED;
  if (decision && !decision->empty() && fails && report.has_failure())
    decision->events.push_back(access::failure_described(task.id(), report.failure()));
  return decision;
}

static void report_image(Self self, const TaskForNode& item, const TaskReport& report, bool has_just_started) {
  if (!report.has_image() || !image_pins::check(report.image())) return;
  ImageSeen seen{
      item.task->service_id(), {}, has_just_started, own_origin("agent", node_of(self).id(), item.task->revision())};
  seen.origin.set_principal("node " + node_of(self).id());
  *seen.ran.mutable_image() = report.image();
  seen.ran.mutable_image()->DiscardUnknownFields();
  seen.ran.set_reference(item.spec->spec().task().container().image());
  seen.ran.set_spec_version(item.task->spec_version());
  seen.ran.set_task_id(item.task->id());
  self->send(self->state.args.router, std::move(seen));
}

static void report(Self self, const TaskForNode& item, TaskReport report) {
  if (item.task->status().state() < TASK_RUNNING || report.status().state() == TASK_RUNNING)
    report_image(self, item, report, true);
  Origin origin = own_origin("agent", node_of(self).id(), item.task->revision());
  origin.set_principal("node " + node_of(self).id());
  const auto kept = std::make_shared<const TaskReport>(std::move(report));
  const auto reply = [me = NodeActor{self}, kept](const Outcome& outcome) {
    const auto code = static_cast<Errc>(outcome.code());
    if (code == Errc::exhausted || code == Errc::outcome_unknown || code == Errc::unavailable)
      caf::anon_send(me, ReportRefused{*kept, false});
  };
  self->send(self->state.args.router,
             AskTask{item.task->service_id(),
                     kept->task_id(),
                     {[kept](const Task& task, const DecideContext&) { return observe(task, *kept); },
                      std::move(origin), reply}});
}

static void on_report(Self self, TaskReport said) {
  NodeState& state = self->state;
  const TaskForNode* item = state.assigned->find(said.task_id());
  if (item == nullptr) return state.budget.forget(said.task_id());
  *said.mutable_status() = bounded(std::move(*said.mutable_status()));
  const Result<Decision> news = task::observe(*item->task, said.status());
  if (news && news->empty()) {  // repeated in a new session; the log may lack its image
    if (item->task->status().state() == TASK_RUNNING) report_image(self, *item, said, false);
    return;
  }
  if (said.has_failure() && !state.budget.may_describe_failure(steady_ns(self))) said.clear_failure();
  if (state.budget.may_report(said, item->task->status().state(), steady_ns(self)))
    report(self, *item, std::move(said));
}

static void on_reports(Self self, const wire::FromAgent& message) {
  const std::int64_t now_ns = self->state.args.world->clock->now().ns;
  for (TaskReport report : message.reports().reports()) {
    const TaskForNode* item = self->state.assigned->find(report.task_id());
    const std::int64_t previous_ns = item == nullptr ? 0 : item->task->status().at_ns();
    TaskStatus& status = *report.mutable_status();
    status.set_at_ns(plan::time_of_report(status.at_ns(), message.wall_ns(), previous_ns, now_ns));
    on_report(self, std::move(report));
  }
}

void spend(Self self) {
  NodeState& state = self->state;
  state.budget_armed = false;
  const std::int64_t now_ns = steady_ns(self);
  state.budget.let_go(now_ns);
  if (const auto hello = state.budget.next_hello(now_ns); hello && state.to_agent) on_hello(self, *hello);
  while (const auto waited = state.budget.next_report(now_ns)) on_report(self, *waited);
  arm_budget(self);
}

// Retries until the log has the report.
void on_refused(Self self, const ReportRefused& refused) {
  if (refused.waited) return with_tasks(self, [self, refused] { on_report(self, refused.report); });
  self->delayed_send(self, kRefusedRetry, ReportRefused{refused.report, true});
}

// Not answered if it cannot be logged now: the node asks again.
static void log_accesses(Self self, const wire::AccessReport& report) {
  NodeState& state = self->state;
  if (!state.budget.may_log_accesses(report, steady_ns(self))) return;
  auto command = std::make_shared<Command>();
  *command->mutable_log_access() = report.what();
  command->mutable_log_access()->set_node_id(node_of(self).id());
  command->set_id(access_command_id(command->log_access()));
  const auto text = [](const std::string& said) { return bounded_text(said, access::kReasonMax); };
  const Caller caller{text(report.principal()), text(report.via()), text(report.reason()), text(report.acting_as())};
  const auto reply = [me = FullNodeActor{self}, id = report.id()](const Outcome& outcome) {
    const auto code = static_cast<Errc>(outcome.code());
    if (code == Errc::ok || code == Errc::invalid) caf::anon_send(me, AccessesWritten{id});
  };
  self->send(state.args.router, Submit{std::move(command), caller, reply});
}

void on_written(Self self, const AccessesWritten& written) {
  notify(self, [&](wire::ToAgent& message) { message.mutable_accesses_logged()->set_report_id(written.report_id); });
}

static void on_node_said(Self self, const NodeSaid& said) {
  NodeState& state = self->state;
  switch (said.message->body_case()) {
    case wire::FromAgent::kHello:
      if (!std::exchange(state.asked_for_networks, true))
        self->send(state.args.networks, NodeListens{node_of(self).id(), NetworkListener{self}, said.message});
      return on_hello(self, said.message->hello());
    case wire::FromAgent::kReports:
      return on_reports(self, *said.message);
    case wire::FromAgent::kHeartbeat:
      return notify(self, [](wire::ToAgent& message) { message.mutable_heartbeat(); });
    case wire::FromAgent::kMeshTrue:
      return self->send(state.args.networks, NodeIsTrue{node_of(self).id(), said.message->mesh_true().index()});
    case wire::FromAgent::kLeaving:
      conclude(self, state.liveness->left());
      return hang_up(self, {Errc::unavailable, "goodbye"});
    case wire::FromAgent::kReadLogs:
      return state.logs->ask(said.message->read_logs(), node_of(self), LogLinesTaker{self}, state.to_agent);
    case wire::FromAgent::kLogLines:
      return state.logs->lines_from_agent(said.message);
    case wire::FromAgent::kLogCredit:
      return state.logs->give_credit(said.message->log_credit());
    case wire::FromAgent::kCatalogReport:
      return self->send(state.args.catalog, CatalogReported{node_of(self).id(), said.message});
    case wire::FromAgent::kAccessReport:
      return log_accesses(self, said.message->access_report());
    case wire::FromAgent::kNodesSeen:
      return self->send(state.args.watch, NodesFound{node_of(self).id(), said.message});
    case wire::FromAgent::kVolumeReports:
      return self->send(state.args.volumes,
                        VolumesReported{node_of(self).id(), {said.message, &said.message->volume_reports()}});
    case wire::FromAgent::kRouteReport:
      return self->send(
          state.args.routes,
          RoutesReported{node_of(self).id(), state.session, {said.message, &said.message->route_report()}});
    default:
      return;  // from a newer version
  }
}

static void update_warnings(Self self, const NodeSaid& said) {
  plan::NodeWarnings& warnings = self->state.warnings;
  if (!warnings.on_message(*said.message, said.arrived_ns, steady_ns(self))) return;
  if (warnings.text().empty())
    spdlog::info("nodes: warning cleared node={}", node_of(self).id());
  else
    spdlog::warn("nodes: node needs attention node={} reason={:?}", node_of(self).id(), warnings.text());
  settle_status(self);
  send_news(self);
}

void on_said(Self self, const NodeSaid& said) {
  NodeState& state = self->state;
  if (said.session != state.session || !state.to_agent) return;
  state.liveness->heard(steady_ns(self));
  update_warnings(self, said);
  if (!state.logs->is_paced_by_reader(*said.message)) state.budget.heard(said.message, steady_ns(self));
  on_node_said(self, said);
  arm_budget(self);
}

void on_hung_up(Self self, const NodeHungUp& hung_up) {
  NodeState& state = self->state;
  if (hung_up.session != state.session || !state.to_agent) return;
  spdlog::info("nodes: session ended node={} reason={:?}", node_of(self).id(), hung_up.why.text);
  state.to_agent.reset();
  state.logs->session_ended(hung_up.node_id);
  follow_catalog(self, false);
  serve_routes(self, false);
  state.liveness->closed(steady_ns(self));
  arm(self);
  stand(self);
}

}  // namespace skein::node_actor
