// top without a container: what nodes, services and tasks consume, and the requests to routes, at present or during
// the last day.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "events/base/text.h"
#include "runtime/api/json/cluster_usage_json.h"
#include "runtime/query/cluster_usage.h"
#include "tools/skein/commands/route_top.h"
#include "tools/skein/commands/status_command.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

constexpr std::size_t kTopRowsShown = 20;  // of each table, unless it is asked for alone
constexpr std::chrono::seconds kTopPause{2};

struct ClusterTopFlags {
  std::string only, service, node, history, format;
  bool watch = false;
};

struct TopRow {
  std::string first, second;
  UsageFigures figures;
  std::optional<std::string> last = {};
};

std::string top_cpu(double cores) { return fmt::format("{:.1f}%", cores * 100); }
std::string top_bytes(std::uint64_t bytes) { return binary_size(static_cast<std::int64_t>(bytes)); }

// A table with the columns that all have after its own first two.
Listing top_table(Column first, Column second, std::optional<Column> last = std::nullopt) {
  std::vector<Column> columns{first,
                              second,
                              {"CPU %", "CPUPerc"},
                              {"MEMORY", "MemUsage"},
                              {"NET I/O PER S", "NetIO"},
                              {"BLOCK I/O PER S", "BlockIO"}};
  if (last) columns.push_back(*last);
  return Listing{std::move(columns)};
}

std::vector<Cell> top_cells(const TopRow& row) {
  const UsageFigures& used = row.figures;
  const auto both = [](double in, double out) {
    return decimal_size(static_cast<std::int64_t>(in), 3) + " / " + decimal_size(static_cast<std::int64_t>(out), 3);
  };
  std::vector<Cell> cells{row.first,
                          row.second,
                          top_cpu(used.cpu_cores()),
                          top_bytes(used.memory_bytes()) +
                              (used.memory_limit_bytes() == 0 ? "" : " / " + top_bytes(used.memory_limit_bytes())),
                          both(used.received_bytes_per_second(), used.sent_bytes_per_second()),
                          both(used.read_bytes_per_second(), used.written_bytes_per_second())};
  if (row.last) cells.emplace_back(*row.last);
  return cells;
}

std::vector<TopRow> top_rows(const ClusterUsage& usage, const std::string& kind) {
  std::vector<TopRow> rows;
  if (kind == "services") {
    for (const auto& [id, service] : usage_of_services(usage))
      rows.push_back({service.name, std::to_string(service.tasks), service.figures});
    std::ranges::sort(rows, {}, &TopRow::first);
  }
  for (const NodeUsage& node : usage.nodes()) {
    if (kind == "nodes")
      rows.push_back({node.hostname(), std::to_string(node.cpus()), node.figures(),
                      top_bytes(node.disk_free_bytes()) + " / " + top_bytes(node.disk_bytes())});
    if (kind == "tasks")
      for (const TaskUsage& task : node.tasks())
        rows.push_back({task.name(), node.hostname(), task.figures(), std::to_string(task.figures().pids())});
  }
  return rows;
}

// The busiest come first.
Listing used_table(std::vector<TopRow> rows, const std::string& kind, std::size_t rows_max) {
  std::ranges::stable_sort(rows, std::greater{}, [](const TopRow& row) { return row.figures.cpu_cores(); });
  rows.resize(std::min(rows.size(), rows_max));
  Listing out = kind == "nodes"      ? top_table({"NODE", "Node"}, {"CPUS", "CPUs"}, Column{"DISK FREE", "DiskFree"})
                : kind == "services" ? top_table({"SERVICE", "Service"}, {"TASKS", "Tasks"})
                                     : top_table({"TASK", "Task"}, {"NODE", "Node"}, Column{"PIDS", "PIDs"});
  for (const TopRow& row : rows) out.add(top_cells(row));
  return out;
}

// `kind`: "nodes", "services", "tasks" or "routes".
int show_top_table(Session& session, const ClusterUsage& usage, const std::string& kind, std::size_t rows_max,
                   const ListingOptions& options) {
  const std::vector<TopRow> rows = top_rows(usage, kind);
  const std::size_t count = kind == "routes" ? static_cast<std::size_t>(usage.routes_size()) : rows.size();
  const int code = session.show(
      kind == "routes" ? route_top_table(usage, rows_max, session.console.now()) : used_table(rows, kind, rows_max),
      options);
  if (count > rows_max)
    session.console.out << printable("and {} more; see \"skein top --only {}\"\n", count - rows_max, kind);
  return code;
}

// Who has changed the service, by the step in which they did.
std::map<std::int64_t, std::vector<std::string>> deployments_by_step(Session& session, const std::string& service,
                                                                     std::int64_t step_ns) {
  std::map<std::int64_t, std::vector<std::string>> steps;
  control::ServiceHistoryRequest request;
  request.set_service(service);
  const Result<ChangeReport> history = session.client->service_history(request);
  if (!history) return steps;
  for (const ObjectChange& version : history->objects())
    if (const auto author = std::ranges::find(history->authors(), version.by(), &ChangeAuthor::index);
        author != history->authors().end() && version.how() != ObjectChange::KEPT)
      steps[author->at_ns() - author->at_ns() % step_ns].push_back(
          fmt::format("record {} by {}", author->index(), author->origin().principal()));
  return steps;
}

int show_top_history(Session& session, const ClusterUsage& usage, const std::string& service,
                     const ListingOptions& options) {
  std::map<std::int64_t, std::pair<UsagePoint, RequestPoint>> steps;
  for (const UsagePoint& point : usage.points()) steps[point.at_ns()].first = point;
  for (const RequestPoint& point : usage.request_points()) steps[point.at_ns()].second = point;
  const bool has_routes = !usage.routes().empty(), marks = has_routes && !service.empty() && usage.step_ns() > 0;
  std::vector<Column> columns{{"TIME", "Time"}, {"CPU %", "CPUPerc"}, {"MEMORY", "MemUsage"}};
  if (has_routes) columns.append_range(request_columns());
  if (marks) columns.push_back({"DEPLOYED", "Deployed"});
  std::map<std::int64_t, std::vector<std::string>> deployments;
  if (marks) deployments = deployments_by_step(session, service, usage.step_ns());
  Listing out{std::move(columns)};
  for (const auto& [at_ns, step] : steps) {
    std::vector<Cell> cells{rfc3339(WallTime{at_ns}).substr(0, 19) + "Z", top_cpu(step.first.cpu_cores()),
                            top_bytes(step.first.memory_bytes())};
    if (has_routes) cells.append_range(request_cells(step.second.figures(), step.second.per_second()));
    if (marks) cells.emplace_back(join_text(deployments[at_ns], ", "));
    out.add(std::move(cells));
  }
  return session.show(out, options);
}

int show_top_answer(Session& session, const ClusterUsage& usage, const ClusterTopFlags& flags,
                    const ListingOptions& options) {
  if (!flags.history.empty()) return show_top_history(session, usage, flags.service, options);
  if (!flags.only.empty()) return show_top_table(session, usage, flags.only, SIZE_MAX, options);
  if (options.format == Format::json) {
    session.console.out << Printable::lines(dump(cluster_usage_json(usage)) + "\n");
    return kDone;
  }
  for (const std::string kind : {"nodes", "services", "tasks", "routes"}) {
    if (kind == "routes" && usage.routes().empty()) break;
    if (kind != "nodes") session.console.out << '\n';
    if (const int code = show_top_table(session, usage, kind, kTopRowsShown, options); code != kDone) return code;
  }
  return kDone;
}

int cluster_top(Session& session, const ClusterTopFlags& flags) {
  const auto options = parse_listing(flags.format, false);
  if (!options) return session.misuse(options.refusal().text);
  if (options->form && flags.only.empty() && flags.history.empty())
    return session.misuse("a template is for one table; add --only nodes, services, tasks or routes");
  const Result<std::int64_t> span_ns = flags.history.empty() ? std::int64_t{0} : parse_duration(flags.history);
  if (!span_ns) return session.misuse(span_ns.refusal().text);
  if (*span_ns < 0) return session.misuse("--history cannot be negative");
  control::SurveyRequest request;
  request.set_service(flags.service);
  request.set_node(flags.node);
  request.set_seconds(static_cast<std::uint64_t>(*span_ns / kSecondNs));
  for (;; session.console.pause(kTopPause)) {
    const auto reply = session.client->survey(control::SurveyRequest::USAGE, request);
    if (!reply) return session.fail(reply.refusal());
    const ClusterUsage& usage = reply->usage();
    if (flags.watch && session.console.terminal) session.console.out << "\x1b[H\x1b[2J";
    const int code = show_top_answer(session, usage, flags, *options);
    session.console.out.flush();
    for (const SilentNode& node : usage.silent())
      session.console.err << printable("No figures of node {}: {}\n", node.hostname(), node.why());
    if (!flags.watch && usage.nodes().empty() && !usage.silent().empty()) return kFailed;
    if (!flags.watch || code != kDone || !session.console.out) return code;
  }
}

}  // namespace

std::function<std::optional<int>()> add_cluster_top(CLI::App& top, Session& session) {
  top.description("Display the processes of a container; without one, what nodes, services and tasks use");
  const auto flags = std::make_shared<ClusterTopFlags>();
  CLI::Option* only =
      top.add_option("--only", flags->only, "Show all rows of one table: nodes, services, tasks or routes")
          ->check(CLI::IsMember({"nodes", "services", "tasks", "routes"}));
  const std::array own{only,
                       top.add_option("--service", flags->service, "Show only the tasks and routes of this service"),
                       top.add_option("--node", flags->node, "Ask only this node"),
                       top.add_option("--history", flags->history,
                                      "Show CPU, memory and requests over this time, such as 1h; at most 24h")
                           ->excludes(only),
                       top.add_flag("-w,--watch", flags->watch, "Repeat every two seconds"),
                       top.add_option("--format", flags->format, "Format output: table, json or a Go template")};
  return [&top, &session, flags, own]() -> std::optional<int> {
    if (top.remaining().empty()) return cluster_top(session, *flags);
    for (const CLI::Option* option : own)
      if (option->count() > 0) return session.misuse(option->get_name() + " is for \"skein top\" without a container");
    return std::nullopt;
  };
}

}  // namespace skein::cli
