#include "events/domain/problems.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "events/domain/stamp.h"

namespace skein::problems {
namespace {

Event ignorable_event_about(const Problem& problem) {
  Event event;
  event.set_id(problem.object_id());
  event.set_ignorable(true);
  return event;
}

// The error of a task is logged once, where an erasure finds it.
Problem without_task_error(Problem problem) {
  if (problem.task_id().empty() || problem.has_plain_why()) return problem;
  problem.set_why("see the error of task " + problem.task_id());
  problem.set_has_plain_why(true);
  return problem;
}

}  // namespace

std::string key_of(const Problem& problem) {
  return problem.object_id() + ' ' + problem.code() + ' ' + problem.detail();
}

Event began(Problem problem) {
  Event event = ignorable_event_about(problem);
  *event.mutable_problem_began()->mutable_problem() = without_task_error(std::move(problem));
  return event;
}

Event ended(Problem problem) {
  Event event = ignorable_event_about(problem);
  *event.mutable_problem_ended()->mutable_problem() = without_task_error(std::move(problem));
  return event;
}

Event data_lost(const ClusterVolume& volume, const VolumeOpened& opened, WallTime now) {
  Problem problem;
  problem.set_code("data-lost");
  problem.set_kind("volume");
  problem.set_object_id(volume.id());
  problem.set_detail(std::to_string(volume.epoch()));
  problem.set_name(volume.spec().name());
  problem.set_severity(Problem::CRITICAL);
  problem.set_since_ns(now.ns);
  const std::string time = rfc3339(WallTime{opened.data_at_ns()}).substr(0, 19);
  problem.set_what(opened.data_at_ns() == 0 ? "writes may be lost after a failover"
                                            : fmt::format("writes since {}Z are lost after a failover", time));
  problem.set_why(fmt::format(R"({} has taken over from {}; check the data, then type "skein alarm ack {}")",
                              opened.hostname(), volume.opening().from_hostname(), volume.spec().name()));
  problem.set_has_plain_why(true);
  problem.set_needs_acknowledgement(true);
  return began(std::move(problem));
}

Result<Decision> decide(const ProblemList& open, const Command& command, const DecideContext& /*context*/) {
  const std::string& name = command.acknowledge_problems().name();
  Decision decision;
  for (const Problem& problem : open.problems())
    if (problem.name() == name && problem.needs_acknowledgement()) decision.events.push_back(ended(problem));
  if (!decision.empty()) return decision;
  return Refusal{Errc::not_found,
                 "no problem of \"" + name + "\" needs an acknowledgement; others end with their cause"};
}

const Problem* of_event(const Event& event) {
  if (event.has_problem_began()) return &event.problem_began().problem();
  return event.has_problem_ended() ? &event.problem_ended().problem() : nullptr;
}

void evolve(ProblemList& open, const Event& event, const RecordHead& /*head*/) {
  const Problem* problem = of_event(event);
  set_in_sorted(*open.mutable_problems(), key_of, key_of(*problem), event.has_problem_began() ? problem : nullptr);
}

void sort_for_people(std::vector<Problem>& problems) {
  std::ranges::sort(problems, [](const Problem& a, const Problem& b) {
    if (a.severity() != b.severity()) return a.severity() > b.severity();
    return std::tie(a.kind(), a.name(), a.code(), a.detail(), a.object_id()) <
           std::tie(b.kind(), b.name(), b.code(), b.detail(), b.object_id());
  });
}

}  // namespace skein::problems
