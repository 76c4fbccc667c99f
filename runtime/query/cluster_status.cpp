#include "runtime/query/cluster_status.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>

#include "events/domain/problems.h"
#include "runtime/query/leader_status.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kProblemsWait{3};

std::string hostname_or_id(const View& view, const std::string& node_id) {
  const NodePtr node = view.node(node_id);
  return node ? node->description().hostname() : node_id;
}

// No leader can log this one. It is dated by the last record, after which nothing could be written.
Problem lack_of_leader(const View& view, const std::vector<ManagerSeen>& managers, const std::string& own_id) {
  std::string missing;
  std::size_t reachable = 0;
  for (const ManagerSeen& manager : managers) {
    if ((manager.node_id == own_id || manager.reachable) && manager.trouble.empty()) {
      ++reachable;
      continue;
    }
    missing += (missing.empty() ? "" : ", ") + hostname_or_id(view, manager.node_id);
    if (!manager.trouble.empty()) missing += " (" + manager.trouble + ")";
  }
  Problem problem;
  problem.set_code("no-leader");
  problem.set_kind("cluster");
  problem.set_name("cluster");
  if (view.cluster()) problem.set_object_id(view.cluster()->id());
  problem.set_severity(Problem::CRITICAL);
  problem.set_what("no leader answers; tasks keep running, but none is started or replaced");
  const std::size_t needed = managers.size() / 2 + 1;
  // A follower knows only what the last leader has told it.
  if (reachable >= needed)
    problem.set_why(fmt::format("an election needs {} of {} managers{}", needed, managers.size(),
                                missing.empty() ? "" : "; the last leader could not reach " + missing));
  else
    problem.set_why(fmt::format("this manager reaches {} of {} managers, and {} are needed; missing: {}", reachable,
                                managers.size(), needed, missing));
  problem.set_has_plain_why(true);
  problem.set_since_ns(view.time().ns);
  return problem;
}

// A problem is logged 30 to 45 s after it began, and stays in the log for 15 s or more.
void add_problems_logged_later(Gateway& gateway, ClusterStatus& status) {
  constexpr std::int64_t kStep_ns = 15 * kSecondNs;
  constexpr int kSteps = 3;
  std::set<std::string> keys;
  for (const Problem& problem : status.problems) keys.insert(problems::key_of(problem));
  const auto add = [&](const auto& later) {
    for (const Problem& problem : later)
      if (problem.since_ns() <= status.at.ns && keys.insert(problems::key_of(problem)).second)
        status.problems.push_back(problem);
  };
  const std::int64_t now_ns = gateway.cluster_time().value_or(status.at).ns;
  for (int step = 1; step <= kSteps && status.at.ns + step * kStep_ns < now_ns; ++step)
    (void)gateway.read_at(WallTime{status.at.ns + step * kStep_ns}, [&](const View& view) { add(view.problems()); });
  if (now_ns > status.at.ns && now_ns <= status.at.ns + kSteps * kStep_ns)
    if (const Result<ProblemList> live = query_problems(gateway, kProblemsWait)) add(live->problems());
  problems::sort_for_people(status.problems);
}

}  // namespace

ClusterStatus logged_status(const View& view) {
  ClusterStatus status{{view.problems().begin(), view.problems().end()}, {}, view.index(), view.time()};
  problems::sort_for_people(status.problems);
  return status;
}

ClusterStatus read_status(Gateway& gateway) {
  const Result<ProblemList> live = query_problems(gateway, kProblemsWait);
  const std::vector<ManagerSeen> managers = gateway.managers();
  const std::string own_id = gateway.node_id();
  ClusterStatus status;
  gateway.read([&](const View& view) {
    status.index = view.index();
    status.at = view.time();
    if (live) {
      status.problems = {live->problems().begin(), live->problems().end()};
      return;
    }
    status.problems = {view.problems().begin(), view.problems().end()};
    status.note = "the other problems are those that the log had at record " + std::to_string(view.index().value());
    status.problems.push_back(lack_of_leader(view, managers, own_id));
  });
  status.at = gateway.cluster_time().value_or(status.at);
  problems::sort_for_people(status.problems);
  return status;
}

Result<ClusterStatus> read_status_at(Gateway& gateway, const std::optional<Moment>& moment) {
  if (!moment) return read_status(gateway);
  ClusterStatus status;
  const Result<void> read = gateway.read_at(*moment, [&](const View& view) { status = logged_status(view); });
  if (!read) return read.refusal();
  if (const auto* time = std::get_if<WallTime>(&*moment)) {
    status.at = *time;
    add_problems_logged_later(gateway, status);
  }
  return status;
}

}  // namespace skein
