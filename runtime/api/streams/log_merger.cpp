#include "runtime/api/streams/log_merger.h"

#include <fmt/format.h>

#include <utility>

#include "runtime/query/joins.h"

namespace skein {
namespace {

constexpr std::size_t kMissingPartsMax = 20;  // further ones are counted

std::string name_or_id(Gateway& gateway, Aggregate kind, const std::string& id) {
  std::string name;
  gateway.read([&](const View& view) { name = name_for_people(view, kind, id); });
  return name.empty() ? id : name;
}

// With its service and slot, unless the cluster has forgotten it.
std::string task_words(Gateway& gateway, const std::string& id) {
  std::string name;
  gateway.read([&](const View& view) { name = name_for_people(view, Aggregate::task, id); });
  return name.empty() ? "task " + id.substr(0, 12) : fmt::format("task {} ({})", id.substr(0, 12), name);
}

// Rounded up, so that it can be given to --since.
std::string whole_second_after(WallTime time) {
  const std::string text = rfc3339(WallTime{time.ns + kSecondNs - 1});
  return text.substr(0, text.find_first_of(".Z")) + "Z";
}

}  // namespace

LogMerger::LogMerger(Gateway& gateway, const LogScope& scope, const LogQuery& query, LogClient& client)
    : gateway_{gateway}, scope_{scope}, query_{query}, client_{client}, here_{gateway.node_id()} {}

bool LogMerger::take(const std::string& task_id, const LogLine& line) {
  ++lines_;
  return client_.take(task_id, line);
}

void LogMerger::trouble(const std::string& why) {
  if (query_.follow) return report({{why, here_, scope_.service_id}});
  has_trouble_ = true;
  client_.trouble(why);
}

void LogMerger::source(const std::string& task_id, const TaskSource& source) {
  name_task(task_id, {source.service_id, source.slot, here_});
}

void LogMerger::name_task(const std::string& task_id, const TaskSource& source) {
  if (named_.insert(task_id).second) client_.source(task_id, source);
}

void LogMerger::take_message(const NodeLogSource& source, const wire::LogLines& lines, LinePositions& seen) {
  for (const wire::LogGap& each : lines.gaps())
    gap_on(source.node_id, each.task_id(), WallTime{each.until_ns()}, each.why());
  for (const wire::TaskLogLine& each : lines.lines()) {
    const LogLine line{each.error_stream(), WallTime{each.at_ns()}, each.text()};
    seen[each.task_id()].pass(line);
    if (!named_.contains(each.task_id())) name_task(each.task_id(), {each.service_id(), each.slot(), source.node_id});
    if (!take(each.task_id(), line)) return;
  }
}

void LogMerger::gap_on(const std::string& node_id, const std::string& id, WallTime until, const std::string& why) {
  const bool is_service = scope_.services().contains(id);
  const std::string whose =
      is_service ? "ended tasks of " + name_or_id(gateway_, Aggregate::service, id) : task_words(gateway_, id);
  std::string text = fmt::format("the output of {} on {} before {} is gone: {}", whose,
                                 name_or_id(gateway_, Aggregate::node, node_id), whole_second_after(until), why);
  if (reported_.insert(text).second)
    report({{std::move(text), node_id, is_service ? id : scope_.service_id, is_service ? "" : id}, true});
}

void LogMerger::trouble_on(const std::string& node_id, const std::string& why) {
  trouble(fmt::format("{} ({})", why, name_or_id(gateway_, Aggregate::node, node_id)));
}

void LogMerger::node_is_silent(const std::string& node_id, const std::string& why) {
  const char* effect = query_.follow ? "any output there follows when it is back" : "any output there is missing";
  report({{fmt::format("node {} is silent, and {} ({})", name_or_id(gateway_, Aggregate::node, node_id), effect, why),
           node_id, scope_.service_id}});
}

void LogMerger::report_lost_sources() {
  if (query_.tail && (query_.follow || lines_ >= *query_.tail)) return;
  for (const TaskPtr& task : tasks_with_lost_container(gateway_, scope_, query_.since))
    if (!named_.contains(task->id()))
      gap_on(task->node_id(), task->id(), WallTime{task->status().at_ns()},
             "its container was lost, as in a power cut");
  if (std::string lost = lost_sources(gateway_, scope_, query_.since); !lost.empty())
    report({{std::move(lost), here_, scope_.service_id}, true});
}

// Whoever has got as many last lines as they asked for does not miss earlier ones.
void LogMerger::report(Part part) {
  if (!query_.follow)
    parts_.push_back(std::move(part));
  else if (!part.is_gone || !query_.tail)
    client_.missing(part.output);
}

void LogMerger::finish() {
  report_lost_sources();
  if (query_.tail && lines_ >= *query_.tail) std::erase_if(parts_, [](const Part& part) { return part.is_gone; });
  if (const std::size_t count = parts_.size(); count > kMissingPartsMax + 1) {
    parts_.resize(kMissingPartsMax);
    report({{fmt::format("{} more parts are missing", count - kMissingPartsMax), here_, scope_.service_id}});
  }
  for (const Part& part : parts_) {
    if (lines_ == 0 || has_trouble_)
      client_.trouble(part.output.text);
    else
      client_.missing(part.output);
  }
}

}  // namespace skein
