#include "actors/plan/problem/alarm_news.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "events/domain/alarms.h"
#include "events/domain/problems.h"

namespace skein::plan {
namespace {

// Equal for problems that are symptoms of the same failure of one object.
std::string alarm_subject(const Problem& problem) {
  const std::string& code = problem.code();
  if (code == "node-down" || code == "manager-unreachable") return problem.object_id() + ":down";
  if (code.starts_with("service-") || code == "route-errors" || code == "route-slow" || code == "update-paused")
    return problem.object_id() + ":tasks";
  return problem.object_id() + ":" + code + (problem.detail().empty() ? "" : ":" + problem.detail());
}

std::string alarm_cause(const Problem& problem) {
  return problem.down_node_id().empty() ? alarm_subject(problem) : problem.down_node_id() + ":down";
}

// Receivers are third parties, so they get what readers get.
Problem for_receiver(Problem problem) {
  if (!problem.has_plain_why() && !problem.why().empty()) problem.set_why("see \"skein status\"");
  return problem;
}

void describe_alarm(const std::string& id, AlarmNews& news) {
  std::ranges::stable_sort(news.problems, {}, [&id](const Problem& one) {
    return std::tuple{alarm_subject(one) != id, one.severity() != Problem::CRITICAL, one.code() != "node-down"};
  });
  Alarm& alarm = news.alarm;
  if (news.former) {
    alarm = *news.former;
  } else {
    alarm.set_id(id);
    alarm.set_kind(news.problems.front().kind());
    alarm.set_name(news.problems.front().name());
    alarm.set_since_ns(std::ranges::min(news.problems | std::views::transform(&Problem::since_ns)));
  }
  if (news.problems.front().name() == alarm.name()) alarm.set_what(news.problems.front().what());
  std::set<std::string> subjects{alarm.subjects().begin(), alarm.subjects().end()};
  for (const Problem& problem : news.problems) {
    subjects.insert(alarm_subject(problem));
    alarm.set_severity(std::max(alarm.severity(), problem.severity()));
  }
  alarm.mutable_subjects()->Assign(subjects.begin(), subjects.end());
}

bool is_news(const AlarmNews& news) {
  return !news.former || news.alarm.severity() > news.former->severity() ||
         news.alarm.subjects_size() > news.former->subjects_size();
}

}  // namespace

AlarmState alarms_for(const AlarmReceiver& receiver, const Alarms& all, const ProblemList& problems, WallTime now) {
  AlarmState state;
  if (receiver.type() == AlarmReceiver::HEARTBEAT) return state;
  std::set<std::string> causes;
  for (const Problem& problem : problems.problems()) {
    causes.insert(alarm_cause(problem));
    const bool is_own = problem.code() == problems::kReceiverFails && problem.detail() == receiver.name();
    const bool is_held = problem.severity() < receiver.least_severity() || alarms::is_silenced(all, problem, now);
    if (!is_own && !is_held) state.present[alarm_cause(problem)].problems.push_back(for_receiver(problem));
  }
  for (const Alarm& open : receiver.open()) {
    if (const auto present = state.present.find(open.id()); present != state.present.end())
      present->second.former = open;
    else if (!causes.contains(open.id()))
      state.due.push_back({open, {}, open});
  }
  for (auto& [id, news] : state.present) {
    describe_alarm(id, news);
    if (is_news(news)) state.due.push_back(news);
  }
  std::ranges::stable_sort(state.due, {}, [](const AlarmNews& news) {
    return std::tuple{news.is_over(), news.alarm.severity() != Problem::CRITICAL, news.alarm.since_ns()};
  });
  return state;
}

}  // namespace skein::plan
