#include "tools/skein/commands/why_search.h"

#include <algorithm>
#include <array>
#include <ostream>

#include "events/base/ids.h"
#include "events/views/event_targets.h"
#include "tools/skein/format/rows.h"

namespace skein::cli {
namespace {

constexpr std::array kExplained{control::SERVICES, control::NODES, control::TASKS};
constexpr std::array kExplainedIfListed{control::SECRETS, control::CONFIGS, control::NETWORKS, control::VOLUMES};
// A stack is first, because it may exist.
constexpr std::array kSearchedInLog{kWhyOfStack,      control::SERVICES, control::NODES,    control::TASKS,
                                    control::SECRETS, control::CONFIGS,  control::NETWORKS, control::VOLUMES};

// As lists call it, or as explanations do: by the host name of its node if its service is global, and "job.0".
bool is_called(const control::Answer& answer, const Task& task, const std::string& typed) {
  if (task_label(answer, task) == typed) return true;
  const std::string place = typed.substr(typed.find('.') + 1);
  const auto is_its_node = [&](const Node& node) {
    return node.id() == task.node_id() && node.description().hostname() == place;
  };
  return task.slot() == 0 && (place == "0" || std::ranges::any_of(answer.nodes(), is_its_node));
}

// The newest task that lists show under this name: "web.1".
std::string task_called(Session& session, const control::WhyRequest& request, std::size_t dot) {
  const std::string& typed = request.typed();
  control::Question question;
  question.set_kind(control::TASKS);
  question.add_of_service(typed.substr(0, dot));
  if (request.has_at()) *question.mutable_at() = request.at();
  const auto answer = session.ask(question);
  const Task* newest = nullptr;
  if (answer)
    for (const Task& task : answer->tasks())
      if (is_called(*answer, task, typed) && (!newest || task.created_at_ns() > newest->created_at_ns()))
        newest = &task;
  return newest ? newest->id() : "";
}

// The same at the moment before the removal of its service, or of the node in its name.
std::string former_task_called(Session& session, control::WhyRequest request, std::size_t dot, control::Kind removed) {
  const std::string name = request.typed();
  request.set_kind(removed);
  request.set_typed(removed == control::SERVICES ? name.substr(0, dot) : name.substr(dot + 1));
  const auto owner = session.client->why(request);
  if (!owner || owner->steps.empty() || owner->name != request.typed()) return "";
  request.set_typed(name);
  request.mutable_at()->set_index(owner->steps.back().record().index() - 1);
  return task_called(session, request, dot);
}

// The id in the name of a task's container, "SERVICE.SLOT.TASK"; any other text as it is.
std::string task_of_container_name(const std::string& typed) {
  const std::string last = typed.substr(typed.rfind('.') + 1);
  return std::ranges::count(typed, '.') == 2 && is_object_id(last) ? last : typed;
}

Result<WhyReport> explain_as(Session& session, control::WhyRequest request, control::Kind kind) {
  if (kind == control::TASKS) request.set_typed(task_of_container_name(request.typed()));
  request.set_kind(kind);
  request.set_stack(kind == kWhyOfStack);
  return session.client->why(request);
}

Result<bool> is_listed(Session& session, const control::WhyRequest& request, control::Kind kind) {
  control::Question question;
  question.set_kind(kind);
  question.add_typed(request.typed());
  if (request.has_at()) *question.mutable_at() = request.at();
  const auto answer = session.ask(question);
  if (!answer) return answer.refusal();
  return answer->missing().empty();
}

// Existing objects are found in the lists; false: the log has to be searched.
Result<bool> find_in_lists(Session& session, control::WhyRequest& request, std::optional<control::Kind> wanted) {
  for (const control::Kind kind : kExplained) {
    if (wanted && *wanted != kind) continue;
    Result<bool> listed = is_listed(session, request, kind);
    if (listed && !*listed) continue;
    request.set_kind(kind);
    return listed;
  }
  for (const control::Kind kind : kExplainedIfListed) {
    const Result<bool> listed = wanted ? Result<bool>{false} : is_listed(session, request, kind);
    if (!listed || !*listed) continue;  // the user may not be allowed to list them
    request.set_kind(kind);
    return true;
  }
  const std::size_t dot = request.typed().find('.');  // the name of a service has none
  if (dot == std::string::npos) return false;
  std::string task = task_called(session, request, dot);
  for (const control::Kind removed : {control::SERVICES, control::NODES})
    if (task.empty()) task = former_task_called(session, request, dot, removed);
  if (task.empty()) return false;
  request.set_kind(control::TASKS);
  request.set_typed(task);
  return true;
}

Result<WhyReport> explain_first_match(Session& session, control::WhyRequest request,
                                      std::optional<control::Kind> wanted) {
  if (wanted && wanted != control::TASKS) return explain_as(session, request, *wanted);  // no other names to look for
  const auto there = find_in_lists(session, request, wanted);
  if (!there) return there.refusal();
  if (*there) return session.client->why(request);
  Result<WhyReport> report = Refusal{};
  for (const control::Kind kind : kSearchedInLog) {
    if (wanted && *wanted != kind) continue;
    if (session.console.terminal && kind == wanted.value_or(control::SERVICES))
      session.console.err << request.typed() << " does not exist now; searching the log for it ..." << std::endl;
    report = explain_as(session, request, kind);
    if (report || report.refusal().code != Errc::not_found) return report;
  }
  return wanted ? report : Refusal{Errc::not_found, "no such task, service or node: " + request.typed()};
}

// The object that has exactly this name; one that exists comes before one that was removed.
std::optional<WhyReport> explain_by_name(Session& session, const control::WhyRequest& request) {
  std::optional<WhyReport> removed;
  for (const control::Kind kind : kSearchedInLog) {
    Result<WhyReport> report = kind == control::TASKS ? Refusal{} : explain_as(session, request, kind);
    if (!report || report->name != request.typed()) continue;
    control::WhyRequest by_id = request;
    by_id.set_typed(report->id);
    const Result<bool> exists = kind == kWhyOfStack ? Result<bool>{false} : is_listed(session, by_id, kind);
    if (exists && *exists) return *std::move(report);
    if (!removed) removed = *std::move(report);
  }
  return removed;
}

}  // namespace

Result<WhyReport> ask_why(Session& session, const control::WhyRequest& request, std::optional<control::Kind> wanted) {
  Result<WhyReport> report = explain_first_match(session, request, wanted);
  const std::string& typed = request.typed();
  // With many tasks, a short name is often also a prefix of a task's id.
  const bool is_id_prefix =
      report ? report->name != typed && report->id.starts_with(typed) : report.refusal().code == Errc::invalid;
  if (wanted || typed.size() >= kPrintedIdSize || !is_id_prefix) return report;
  std::optional<WhyReport> named = explain_by_name(session, request);
  return named ? Result<WhyReport>{*std::move(named)} : report;
}

}  // namespace skein::cli
