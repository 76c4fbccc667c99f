#include "actors/leader/problems_actor.h"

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
#include "actors/base/each_record.h"
#include "actors/base/origin.h"
#include "actors/plan/problem/problem_watch.h"

namespace skein {

// The state of a round after one read of the View.
struct ProblemRound {
  std::vector<plan::MarkedService> unread, services;
  std::int64_t pause_ns = 0;  // before the next round, for all reads so far
  std::optional<std::vector<Problem>> surveyed;
};

namespace {

constexpr std::int64_t kProblemSurveyEvery_ns = 10 * kSecondNs;
constexpr std::int64_t kUrgentSurveyEvery_ns = 3 * kSecondNs;  // while the cluster sends alarms
constexpr std::int64_t kProblemRoundPause_ns = kSecondNs;      // at least; a survey ends the pause

struct ProblemsState {
  static inline const char* name = "problems";
  ProblemsArgs args;
  std::function<void(std::function<void(const View&)>)> read;
  std::optional<plan::ProblemWatch> watch;
  std::vector<Submit> asking;     // wait for the next round
  std::vector<Submit> answering;  // wait for the round that is under way
  bool has_cluster = false;
  bool is_in_round = false;
  std::optional<plan::ProblemSurvey> survey;  // of that round, if it has one
  int parts_missing = 0;                      // of the survey
  bool is_proposing = false;
  std::int64_t survey_at_ns = 0, round_not_before_ns = 0, propose_not_before_ns = 0;
  std::uint64_t timer = 0;
  std::int64_t timer_at_ns = 0;  // 0: none is armed
};

using ProblemsSelf = ProblemsActor::stateful_pointer<ProblemsState>;

// Failures count in the order in which their tasks were created.
void seed_problem_watch(plan::ProblemWatch& watch, const std::vector<NodePtr>& nodes,
                        const std::vector<ServicePtr>& services, std::vector<TaskPtr> tasks, std::int64_t now_ns) {
  for (const NodePtr& node : nodes) watch.follow(Change{Aggregate::node, node->id(), false, node}, now_ns);
  for (const ServicePtr& one : services) watch.follow(Change{Aggregate::service, one->id(), false, one}, now_ns);
  std::erase_if(tasks, [](const TaskPtr& task) { return !plan::ended_by_itself(*task); });
  std::ranges::sort(tasks, {}, [](const TaskPtr& task) { return task->created_at_ns(); });
  for (const TaskPtr& task : tasks) watch.follow(Change{Aggregate::task, task->id(), false, task}, now_ns);
}

Outcome outcome_with_problems(const plan::ProblemWatch& watch, const Command& command) {
  Outcome outcome = accepted(command.id(), 0, {});
  for (Problem& problem : watch.book().present()) *outcome.mutable_problems()->add_problems() = std::move(problem);
  return outcome;
}

void read_for_problems(ProblemsSelf self, std::vector<plan::MarkedService> unread, std::int64_t pause_ns) {
  ProblemsState& state = self->state;
  const WallTime now = state.args.world->clock->now();
  auto round = std::make_shared<ProblemRound>(ProblemRound{std::move(unread), {}, pause_ns, std::nullopt});
  state.read([me = ProblemsActor{self}, round, now, down_nodes = state.watch->down_nodes(),
              survey = std::exchange(state.survey, {})](const View& view) {
    round->services = plan::read_services(view, round->unread, down_nodes);
    round->pause_ns += plan::pause_after_reading_ns(round->services);
    if (survey) round->surveyed = plan::find_surveyed_problems(view, *survey, now);
    caf::anon_send(me, ProblemsRead{round});
  });
}

void read_problem_round(ProblemsSelf self) {
  if (!self->state.answering.empty()) self->state.watch->mark_delayed();
  read_for_problems(self, self->state.watch->take_marked(self->state.args.world->clock->now().ns), 0);
}

void begin_problem_survey(ProblemsSelf self) {
  ProblemsState& state = self->state;
  plan::ProblemSurvey& survey = state.survey.emplace();
  const PeersPtr peers = state.args.table->now();
  for (const PeerNow& peer : peers->peers)
    if (peer.voter)
      survey.managers.push_back({peer.id, peer.addr, peer.id == state.args.node_id, peer.reachable, peer.trouble});
  for (const PeerNow& peer : peers->peers)
    for (const auto& [code, why] : peer.warnings) survey.warnings.push_back({peer.id, code, why});
  const Reply reply = [me = ProblemsActor{self}](const Outcome& outcome) {
    caf::anon_send(me, ProblemsSurveyed{outcome});
  };
  auto of_volumes = std::make_shared<Command>(), of_routes = std::make_shared<Command>();
  auto of_paths = std::make_shared<Command>();
  of_volumes->mutable_read_volume_status();
  of_routes->mutable_read_route_status();
  of_paths->mutable_read_path_status()->set_only_problems(true);
  state.parts_missing = state.has_cluster ? 3 : 2;
  if (state.has_cluster) state.args.volumes({std::move(of_volumes), {}, reply});
  state.args.routes({std::move(of_routes), {}, reply});
  state.args.paths({std::move(of_paths), {}, reply});
}

void on_problems_surveyed(ProblemsSelf self, const Outcome& outcome) {
  std::optional<plan::ProblemSurvey>& survey = self->state.survey;
  if (survey && outcome.has_volume_status()) survey->volumes = outcome.volume_status();
  if (survey && outcome.has_route_status()) survey->routes = outcome.route_status();
  if (survey && outcome.has_path_status()) survey->paths = outcome.path_status();
  if (--self->state.parts_missing == 0) read_problem_round(self);
}

// Returns when the next round is due; 0: when the one under way has ended.
std::int64_t begin_problem_round(ProblemsSelf self, std::int64_t now_ns) {
  ProblemsState& state = self->state;
  if (state.is_in_round) return 0;
  const bool surveys = !state.asking.empty() || now_ns >= state.survey_at_ns;
  const std::int64_t marked_ns = state.watch->next_look_ns(now_ns);
  const std::int64_t look_ns = marked_ns == 0 ? state.survey_at_ns : std::max(marked_ns, state.round_not_before_ns);
  if (!surveys && now_ns < look_ns) return std::min(look_ns, state.survey_at_ns);
  state.is_in_round = true;
  state.answering = std::exchange(state.asking, {});
  if (surveys)
    state.survey_at_ns = now_ns + (state.watch->book().is_urgent() ? kUrgentSurveyEvery_ns : kProblemSurveyEvery_ns);
  surveys ? begin_problem_survey(self) : read_problem_round(self);
  return 0;
}

// Returns when the next events are due; 0: none waits.
std::int64_t propose_problem_events(ProblemsSelf self, std::int64_t now_ns) {
  ProblemsState& state = self->state;
  const std::int64_t due_ns = state.is_proposing ? 0 : state.watch->book().next_due_ns();
  if (due_ns == 0) return 0;
  if (const std::int64_t at_ns = std::max(due_ns, state.propose_not_before_ns); now_ns < at_ns) return at_ns;
  auto decision = std::make_shared<Decision>();
  decision->events = state.watch->book().due(now_ns);
  state.is_proposing = true;
  self->send(state.args.log.actor, Propose{0, std::move(decision), own_origin("problems", state.args.node_id, 0),
                                           Proposer{self}, state.args.log.term});
  return 0;
}

void arm_problems_timer(ProblemsSelf self, std::int64_t at_ns, std::int64_t now_ns) {
  ProblemsState& state = self->state;
  if (at_ns == 0 || (state.timer_at_ns != 0 && state.timer_at_ns <= at_ns)) return;
  state.timer_at_ns = at_ns;
  const std::chrono::nanoseconds wait{std::clamp<std::int64_t>(at_ns - now_ns, 0, kProblemSurveyEvery_ns)};
  self->delayed_send(self, wait, ProblemsDue{++state.timer});
}

// Events wait for the end of a round, so that they say what it finds.
void advance_problems(ProblemsSelf self, bool may_propose) {
  const std::int64_t now_ns = self->state.args.world->clock->now().ns;
  if (may_propose && !self->state.is_in_round) arm_problems_timer(self, propose_problem_events(self, now_ns), now_ns);
  arm_problems_timer(self, begin_problem_round(self, now_ns), now_ns);
}

void on_problems_read(ProblemsSelf self, const ProblemRound& round) {
  ProblemsState& state = self->state;
  const std::int64_t now_ns = state.args.world->clock->now().ns;
  state.watch->judge(round.services, now_ns);
  if (round.surveyed) state.watch->set_surveyed(*round.surveyed, now_ns);
  if (!round.unread.empty()) return read_for_problems(self, round.unread, round.pause_ns);
  for (const Submit& submit : std::exchange(state.answering, {}))
    submit.reply(outcome_with_problems(*state.watch, *submit.command));
  state.is_in_round = false;
  state.round_not_before_ns = now_ns + kProblemRoundPause_ns + round.pause_ns;
  advance_problems(self, true);
}

void follow_for_problems(ProblemsSelf self, const FoldedRecords& records) {
  ProblemsState& state = self->state;
  const std::int64_t now_ns = state.args.world->clock->now().ns;
  each_record(*records, [&](const FoldedRecord& record) {
    for (const FoldedChange& folded : record.changes) {
      state.watch->follow(folded.change, now_ns);
      if (folded.change.kind == Aggregate::cluster) state.has_cluster = true;
    }
    for (const Event& event : record.record->events()) {
      state.watch->follow(event, now_ns);
      if (event.has_clock_stepped()) state.survey_at_ns = state.round_not_before_ns = state.propose_not_before_ns = 0;
    }
  });
  advance_problems(self, false);
}

void on_problems_logged(ProblemsSelf self, const ProposalResult& result) {
  ProblemsState& state = self->state;
  state.is_proposing = false;
  state.propose_not_before_ns =
      state.args.world->clock->now().ns + (result.code == Errc::ok ? kProblemRoundPause_ns : kProblemSurveyEvery_ns);
  advance_problems(self, true);
}

ProblemsActor::behavior_type problems_behavior(ProblemsSelf self, const ProblemsArgs& args) {
  crash_loudly(self);
  ProblemsState& state = self->state;
  state.args = args;
  state.args.seed.reset();
  state.read = args.seed->read;
  state.has_cluster = args.seed->cluster != nullptr;
  const std::int64_t now_ns = args.world->clock->now().ns;
  std::vector<TaskPtr> tasks;
  tasks.reserve(args.seed->tasks.size());
  for (const auto& [task, spec] : args.seed->tasks) tasks.push_back(task);
  seed_problem_watch(state.watch.emplace(*args.seed->singletons.get<ProblemList>(), now_ns), args.seed->nodes,
                     args.seed->services, std::move(tasks), now_ns);
  state.watch->follow(Change{Aggregate::alarms, {}, false, args.seed->singletons.get<Alarms>()}, now_ns);
  state.survey_at_ns = state.round_not_before_ns = now_ns + kProblemRoundPause_ns;  // failover goes first
  advance_problems(self, false);
  return {
      [self](const FoldedRecords& records) { follow_for_problems(self, records); },
      [self](const NodeSaid& said) {
        self->state.watch->on_report(said.node_id, said.message->problems(), self->state.args.world->clock->now().ns);
      },
      [self](const Submit& submit) {
        self->state.asking.push_back(submit);
        advance_problems(self, false);
      },
      [self](const ProblemsSurveyed& surveyed) { on_problems_surveyed(self, surveyed.outcome); },
      [self](const ProblemsRead& read) { on_problems_read(self, *read.round); },
      [self](const ProposalResult& result) { on_problems_logged(self, result); },
      [self](ProblemsDue due) {
        if (due.timer != self->state.timer) return;
        self->state.timer_at_ns = 0;
        advance_problems(self, true);
      },
  };
}

}  // namespace

ProblemsActor spawn_problems(caf::local_actor& parent, ProblemsArgs args) {
  return parent.spawn(problems_behavior, std::move(args));
}

Outcome problems_of_view(const View& view, const Command& command, WallTime now) {
  plan::ProblemWatch watch{{}, now.ns};
  seed_problem_watch(watch, view.nodes(), view.services(), view.tasks(), now.ns);
  std::vector<plan::MarkedService> services = watch.take_marked(now.ns);
  while (!services.empty()) watch.judge(plan::read_services(view, services, watch.down_nodes()), now.ns);
  watch.set_surveyed(plan::find_surveyed_problems(view, {}, now), now.ns);
  return outcome_with_problems(watch, command);
}

}  // namespace skein
