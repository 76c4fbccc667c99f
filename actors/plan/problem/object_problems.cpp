#include "actors/plan/problem/object_problems.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "events/base/text_encoding.h"
#include "events/domain/backup.h"
#include "events/domain/certificate_errors.h"
#include "events/domain/logged_text.h"
#include "events/domain/problems.h"
#include "events/domain/reasons.h"
#include "events/domain/settings.h"
#include "events/views/event_targets.h"

namespace skein::plan {
namespace {

constexpr std::size_t kProblemTextMax = 500;

// The causes of the others may quote restic, HAProxy or a certificate authority.
bool has_own_cause(std::string_view code) { return code.starts_with("node-") || code.starts_with("manager-"); }

using FoundProblems = std::vector<Problem>;

Problem as_critical(Problem problem, bool is_critical = true) {
  if (is_critical) problem.set_severity(Problem::CRITICAL);
  return problem;
}

ProblemObject node_as_object(const Node& node) { return {"node", node.id(), node.description().hostname()}; }

void add_node_warnings(const Node& node, FoundProblems& found) {
  for (const NodeWarning& each : reasons::warnings(node.status())) {
    if (each.reason() == NodeWarning::CLOCK_AHEAD || each.reason() == NodeWarning::CLOCK_BEHIND)
      found.push_back(new_problem("node-clock", node_as_object(node), "its clock is wrong", each.text()));
    if (each.reason() == NodeWarning::SHARED_IDENTITY)
      found.push_back(as_critical(new_problem("node-identity", node_as_object(node), "it exists twice", each.text())));
  }
}

void add_manager_problems(const View& view, const std::vector<ManagerSeen>& managers, FoundProblems& found) {
  const auto takes_part = [](const ManagerSeen& one) { return (one.reachable || one.leader) && one.trouble.empty(); };
  const auto working = static_cast<std::size_t>(std::ranges::count_if(managers, takes_part));
  const bool has_spare = working > managers.size() / 2 + 1;
  for (const ManagerSeen& manager : managers) {
    const NodePtr node = takes_part(manager) ? nullptr : view.node(manager.node_id);
    if (!node) continue;
    const std::string what = std::to_string(working) + " of " + std::to_string(managers.size()) + " managers work" +
                             (has_spare ? "" : "; one more failure ends the quorum");
    const std::string why = manager.trouble.empty() ? "the leader cannot reach " + manager.addr : manager.trouble;
    found.push_back(as_critical(new_problem("manager-unreachable", node_as_object(*node), what, why), !has_spare));
    found.back().set_since_ns(node->down_since_ns());
  }
}

void add_manager_warning(const View& view, const ProblemSurvey::Warning& warning, FoundProblems& found) {
  const NodePtr node = view.node(warning.node_id);
  if (!node) return;
  if (warning.code == problems::kLostPayloads)
    found.push_back(as_critical(new_problem(problems::kLostPayloads, node_as_object(*node), "it has lost stored data",
                                            "missing or damaged, and not repaired: " + warning.why)));
  if (warning.code == problems::kNoReserve)
    found.push_back(as_critical(
        new_problem(problems::kNoReserve, node_as_object(*node), "its log has no room to grow", warning.why)));
  if (warning.code == problems::kRetentionFails)
    found.push_back(new_problem(problems::kRetentionFails, node_as_object(*node),
                                "it cannot archive or drop old records", warning.why));
}

Problem volume_problem(const View& view, const VolumeStatus& status) {
  const char* what = status.needs_failover() ? "its node is down, and no copy has taken over"
                     : status.is_unusable()  ? "it cannot be used"
                                             : "it works, but needs attention";
  Problem problem =
      new_problem("volume-problem", {"volume", status.volume_id(), status.name()}, what, status.problem());
  problem.set_down_node_id(status.down_node_id());
  const auto volume = view.object(Aggregate::volume, status.volume_id()).as<ClusterVolume>();
  const bool is_wanted = volume && !volume->removing() && volume->spec().availability() == VolumeSpec::ACTIVE;
  return as_critical(std::move(problem), status.needs_failover() || (status.is_unusable() && is_wanted));
}

void add_volume_problems(const View& view, const VolumeStatusList& statuses, WallTime now, FoundProblems& found) {
  const Cluster& cluster = *view.cluster();
  for (const VolumeStatus& status : statuses.volumes())
    if (!status.problem().empty() && !status.volume_id().empty()) found.push_back(volume_problem(view, status));
  const BackupState& runs = view.storage()->backup();
  std::string of_cluster;
  for (const std::string& text : backup::problems(cluster, runs, now))
    of_cluster += (of_cluster.empty() ? "" : "; ") + text;
  if (!of_cluster.empty())
    found.push_back(new_problem("backup", {"cluster", cluster.id(), "cluster"}, "its backup is missing", of_cluster));
  // A failure of the whole run is one problem, not one for each volume.
  if (!of_cluster.empty() && reasons::of(runs) != BackupState::PARTS_MISSING) return;
  for (const Object& object : view.objects(Aggregate::volume))
    if (const std::string why = backup::problem(cluster, runs, *object.as<ClusterVolume>(), now); !why.empty())
      found.push_back(
          new_problem("volume-backup", {"volume", object.id(), object.name()}, "its backup is missing", why));
}

void add_route_problems(const View& view, const RouteStatus& status, FoundProblems& found) {
  for (const EntryStatus& entry : status.entries())
    if (entry.state() == EntryStatus::FAILED)
      found.push_back(as_critical(new_problem("entry-node", {"node", entry.node_id(), entry.hostname()},
                                              "it does not serve the routes", entry.problem())));
  for (const RouteProblem& problem : status.problems()) {
    const std::size_t dot = std::min(problem.key().find('.'), problem.key().size());
    const ServicePtr service = view.service(problem.key().substr(0, dot));
    if (!service) continue;
    found.push_back(as_critical(new_problem("route", {"route", service->id(), service->spec().name()},
                                            "a route of this service does not work", problem.problem())));
    found.back().set_detail(problem.key().substr(std::min(dot + 1, problem.key().size())));
  }
}

// Another service of its stack, such as a migration, may have broken it.
std::string last_change_before(const View& view, const Service& service, std::uint64_t index) {
  const std::string_view stack = stack_in(service.spec().labels());
  const Service* last = nullptr;
  for (const ServicePtr& other : view.services()) {
    const bool is_near = stack.empty() ? other->id() == service.id() : stack_in(other->spec().labels()) == stack;
    if (is_near && other->spec_version() <= index && (last == nullptr || last->spec_version() < other->spec_version()))
      last = other.get();
  }
  if (last == nullptr) return "it began before the last change of the service";
  return "the last change before it was that of " + last->spec().name() + " in record " +
         std::to_string(last->spec_version());
}

// `Finding`: RouteErrors or SlowRoute. nullopt: the service is gone.
template <class Finding>
std::optional<Problem> request_problem(const View& view, const char* code, const Finding& finding, std::string what) {
  const std::size_t dot = finding.key().find('.');
  const ServicePtr service = view.service(finding.key().substr(0, dot));
  if (!service) return std::nullopt;
  Problem problem = new_problem(code, {"route", service->id(), service->spec().name()}, std::move(what),
                                last_change_before(view, *service, finding.since_index()));
  problem.set_detail(finding.key().substr(dot + 1));
  problem.set_since_ns(finding.since_ns());
  problem.set_has_plain_why(true);
  return problem;
}

void add_request_problems(const View& view, const RouteStatus& status, FoundProblems& found) {
  for (const RouteErrors& errors : status.errors()) {
    const auto what = fmt::format("{} of its last {} requests have failed", errors.failed(), errors.requests());
    if (auto problem = request_problem(view, "route-errors", errors, what))
      found.push_back(as_critical(*std::move(problem), errors.is_outage()));
  }
  for (const SlowRoute& slow : status.slow()) {
    const auto what = fmt::format("{} of its last {} requests took over {} ms; 95 % used to take up to {} ms",
                                  slow.slow(), slow.requests(), slow.limit_ms(), std::max(slow.usual_ms(), 1U));
    if (auto problem = request_problem(view, "route-slow", slow, what)) found.push_back(*std::move(problem));
  }
}

void add_receiver_problems(const View& view, FoundProblems& found) {
  for (const AlarmReceiver& receiver : view.singletons().get<Alarms>()->receivers()) {
    if (receiver.failure().empty()) continue;
    found.push_back(new_problem(problems::kReceiverFails, {"cluster", view.cluster()->id(), "cluster"},
                                "alarms do not reach " + receiver.name(), receiver.failure()));
    found.back().set_detail(receiver.name());
    found.back().set_has_plain_why(true);
  }
}

void add_certificate_problems(const View& view, WallTime now, FoundProblems& found) {
  const Cluster& cluster = *view.cluster();
  const AcmeAccount& account = view.route_authority()->http_authority().account();
  for (const Object& object : view.objects(Aggregate::certificate)) {
    const SiteCertificate& state = *object.as<SiteCertificate>();
    const std::string why = state.services().empty() ? "" : certificate::error_of(state, cluster, account, now);
    if (why.empty()) continue;
    const bool has_expired = state.has_facts() && state.facts().not_after_ns() <= now.ns;
    found.push_back(as_critical(new_problem("certificate", {"certificate", object.id(), object.name()},
                                            has_expired ? "it has expired" : "it is not renewed", why),
                                has_expired));
  }
  const std::string& of_account = account.problem().text();
  if (!of_account.empty() && settings::is_on(cluster.spec(), settings::kAcmeDirectory))
    found.push_back(new_problem("acme-account", {"cluster", cluster.id(), "cluster"},
                                "its account at the certificate authority does not work", of_account));
}

// A program would fail when its token expires. A token with a short life is meant to end.
void add_token_problems(const View& view, WallTime now, FoundProblems& found) {
  constexpr std::int64_t kDay_ns = 86'400 * kSecondNs, kWarnBefore_ns = 14 * kDay_ns, kLongLife_ns = 60 * kDay_ns;
  for (const AccessToken& token : view.access_tokens()) {
    const std::int64_t end_ns = token.expires_at_ns();
    if (end_ns <= now.ns || end_ns - now.ns > kWarnBefore_ns || end_ns - token.created_at_ns() < kLongLife_ns) continue;
    found.push_back(
        new_problem("token-expiring", {"cluster", view.cluster()->id(), "cluster"},
                    "the token of " + token.name() + " expires on " + rfc3339(WallTime{end_ns}).substr(0, 10),
                    "give its reader a new one, and remove it"));
    found.back().set_detail(token.name());
  }
}

}  // namespace

Problem new_problem(const char* code, const ProblemObject& object, std::string what, const std::string& why) {
  Problem problem;
  problem.set_code(code);
  problem.set_kind(object.kind);
  problem.set_object_id(object.id);
  problem.set_name(object.name);
  problem.set_what(std::move(what));
  problem.set_has_plain_why(has_own_cause(code));
  const std::string whole = without_passwords(why);
  const std::string_view mark = whole.size() > kProblemTextMax ? "…" : "";
  problem.set_why(bounded_text(whole, kProblemTextMax - mark.size()).append(mark));
  return problem;
}

std::vector<Problem> find_node_problems(const Node& node, const ProblemList& reported) {
  FoundProblems found;
  if (node.status().state() == NodeStatus::DOWN) {
    // A node that was drained first is expected to be down, and no task depends on it.
    const bool is_drained = node.spec().availability() == NodeSpec::DRAIN;
    found.push_back(
        as_critical(new_problem("node-down", node_as_object(node),
                                is_drained ? "it is down, and drained" : "it is down", node.status().message()),
                    !is_drained));
    found.back().set_since_ns(node.down_since_ns());
    return found;
  }
  if (node.status().state() == NodeStatus::READY) add_node_warnings(node, found);
  const auto low = std::ranges::find(reported.problems(), problems::kDiskLow, &Problem::code);
  const auto filling = std::ranges::find(reported.problems(), problems::kDiskFilling, &Problem::code);
  if (const std::string& trouble = node.description().disk_trouble(); !trouble.empty())
    found.push_back(as_critical(new_problem("node-disk", node_as_object(node), "it takes no new tasks", trouble)));
  else if (low != reported.problems().end())
    found.push_back(new_problem("node-disk-low", node_as_object(node), "its disk is nearly full", low->why()));
  else if (filling != reported.problems().end())
    found.push_back(new_problem("node-disk-filling", node_as_object(node), "its disk is filling up", filling->why()));
  return found;
}

std::vector<Problem> find_surveyed_problems(const View& view, const ProblemSurvey& survey, WallTime now) {
  FoundProblems found;
  if (!view.cluster()) return found;
  add_manager_problems(view, survey.managers, found);
  for (const ProblemSurvey::Warning& warning : survey.warnings) add_manager_warning(view, warning, found);
  add_volume_problems(view, survey.volumes, now, found);
  add_route_problems(view, survey.routes, found);
  add_request_problems(view, survey.routes, found);
  add_receiver_problems(view, found);
  found.append_range(survey.paths.problems());
  add_certificate_problems(view, now, found);
  add_token_problems(view, now, found);
  return found;
}

}  // namespace skein::plan
