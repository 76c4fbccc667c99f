// top without a container: what nodes, services and tasks consume, at present or during the last day.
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

#include "tools/skein/commands/status_command.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

constexpr std::size_t kTopRowsShown = 20;  // of each table, unless it is asked for alone
constexpr std::chrono::seconds kTopPause{2};
constexpr std::array kSummedUsage{"CPUCores",           "MemoryBytes",        "ReceivedBytesPerSecond",
                                  "SentBytesPerSecond", "ReadBytesPerSecond", "WrittenBytesPerSecond"};

struct ClusterTopFlags {
  std::string only, service, node, history, format;
  bool watch = false;
};

std::string top_text(const Json& row, const char* key) { return row.value(key, std::string{}); }
std::int64_t top_number(const Json& row, const char* key) { return static_cast<std::int64_t>(row.value(key, 0.0)); }
std::string top_cpu(const Json& row) { return fmt::format("{:.1f}%", row.value("CPUCores", 0.0) * 100); }

std::string top_memory(const Json& row) {
  const std::int64_t limit = top_number(row, "MemoryLimitBytes");
  return binary_size(top_number(row, "MemoryBytes")) + (limit == 0 ? "" : " / " + binary_size(limit));
}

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

std::vector<Cell> top_cells(std::string first, std::string second, const Json& row) {
  const auto both = [&row](const char* in, const char* out) {
    return decimal_size(top_number(row, in), 3) + " / " + decimal_size(top_number(row, out), 3);
  };
  return {std::move(first),
          std::move(second),
          top_cpu(row),
          top_memory(row),
          both("ReceivedBytesPerSecond", "SentBytesPerSecond"),
          both("ReadBytesPerSecond", "WrittenBytesPerSecond")};
}

std::vector<Json> services_of_usage(const Json& tasks) {
  std::map<std::string, Json> sums;
  for (const Json& task : tasks) {
    if (top_text(task, "ServiceID").empty()) continue;
    Json& sum = sums.try_emplace(top_text(task, "ServiceName"), Json::object()).first->second;
    sum["Name"] = top_text(task, "ServiceName");
    sum["Tasks"] = top_number(sum, "Tasks") + 1;
    for (const char* key : kSummedUsage) sum[key] = sum.value(key, 0.0) + task.value(key, 0.0);
  }
  std::vector<Json> rows;
  rows.reserve(sums.size());
  for (auto& [name, sum] : sums) rows.push_back(std::move(sum));
  return rows;
}

// `kind`: "nodes", "services" or "tasks". The busiest come first.
int show_top_table(Session& session, const Json& usage, const std::string& kind, std::size_t rows_max,
                   const ListingOptions& options) {
  std::vector<Json> rows = kind == "services" ? services_of_usage(usage.at("Tasks"))
                                              : usage.at(kind == "nodes" ? "Nodes" : "Tasks").get<std::vector<Json>>();
  std::ranges::stable_sort(rows, std::greater{}, [](const Json& row) { return row.value("CPUCores", 0.0); });
  const std::size_t left_out = rows.size() - std::min(rows.size(), rows_max);
  rows.resize(rows.size() - left_out);
  Listing out = kind == "nodes"      ? top_table({"NODE", "Node"}, {"CPUS", "CPUs"}, Column{"DISK FREE", "DiskFree"})
                : kind == "services" ? top_table({"SERVICE", "Service"}, {"TASKS", "Tasks"})
                                     : top_table({"TASK", "Task"}, {"NODE", "Node"}, Column{"PIDS", "PIDs"});
  for (const Json& row : rows) {
    std::vector<Cell> cells;
    if (kind == "nodes") {
      cells = top_cells(top_text(row, "Hostname"), std::to_string(top_number(row, "CPUs")), row);
      cells.emplace_back(binary_size(top_number(row, "DiskFreeBytes")) + " / " +
                         binary_size(top_number(row, "DiskBytes")));
    } else if (kind == "services") {
      cells = top_cells(top_text(row, "Name"), std::to_string(top_number(row, "Tasks")), row);
    } else {
      cells = top_cells(top_text(row, "Name"), top_text(row, "Hostname"), row);
      cells.emplace_back(std::to_string(top_number(row, "PIDs")));
    }
    out.add(std::move(cells));
  }
  const int code = session.show(out, options);
  if (left_out > 0) session.console.out << printable("and {} more; see \"skein top --only {}\"\n", left_out, kind);
  return code;
}

int show_top_answer(Session& session, const Json& usage, const ClusterTopFlags& flags, const ListingOptions& options) {
  if (!flags.history.empty()) {
    Listing out{{{"TIME", "Time"}, {"CPU %", "CPUPerc"}, {"MEMORY", "MemUsage"}}};
    for (const Json& point : usage.at("Points"))
      out.add({top_text(point, "Time").substr(0, 19) + "Z", top_cpu(point), top_memory(point)});
    return session.show(out, options);
  }
  if (!flags.only.empty())
    return show_top_table(session, usage, flags.only, usage.at("Tasks").size() + usage.at("Nodes").size(), options);
  if (options.format == Format::json) {
    session.console.out << Printable::lines(dump(usage) + "\n");
    return kDone;
  }
  for (const std::string kind : {"nodes", "services", "tasks"}) {
    if (kind != "nodes") session.console.out << '\n';
    if (const int code = show_top_table(session, usage, kind, kTopRowsShown, options); code != kDone) return code;
  }
  return kDone;
}

int cluster_top(Session& session, const ClusterTopFlags& flags) {
  const auto options = parse_listing(flags.format, false);
  if (!options) return session.misuse(options.refusal().text);
  if (options->form && flags.only.empty() && flags.history.empty())
    return session.misuse("a template is for one table; add --only nodes, services or tasks");
  const Result<std::int64_t> span_ns = flags.history.empty() ? std::int64_t{0} : parse_duration(flags.history);
  if (!span_ns) return session.misuse(span_ns.refusal().text);
  std::string path = "/skein/v1/usage?seconds=" + std::to_string(*span_ns / kSecondNs);
  if (!flags.service.empty()) path += "&service=" + percent_encode(flags.service);
  if (!flags.node.empty()) path += "&node=" + percent_encode(flags.node);
  for (;; session.console.pause(kTopPause)) {
    const Result<Json> usage = session.engine().get(path);
    if (!usage) return session.fail(usage.refusal());
    if (flags.watch && session.console.terminal) session.console.out << "\x1b[H\x1b[2J";
    const int code = show_top_answer(session, *usage, flags, *options);
    session.console.out.flush();
    for (const Json& node : usage->at("SilentNodes"))
      session.console.err << printable("No figures of node {}: {}\n", top_text(node, "Hostname"),
                                       top_text(node, "Why"));
    if (!flags.watch && usage->at("Nodes").empty() && !usage->at("SilentNodes").empty()) return kFailed;
    if (!flags.watch || code != kDone || !session.console.out) return code;
  }
}

}  // namespace

std::function<std::optional<int>()> add_cluster_top(CLI::App& top, Session& session) {
  top.description("Display the processes of a container; without one, what nodes, services and tasks use");
  const auto flags = std::make_shared<ClusterTopFlags>();
  CLI::Option* only = top.add_option("--only", flags->only, "Show all rows of one table: nodes, services or tasks")
                          ->check(CLI::IsMember({"nodes", "services", "tasks"}));
  const std::array own{
      only,
      top.add_option("--service", flags->service, "Show only the tasks of this service"),
      top.add_option("--node", flags->node, "Ask only this node"),
      top.add_option("--history", flags->history, "Show CPU and memory over this time, such as 1h; at most 24h")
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
