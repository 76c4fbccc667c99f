#include "runtime/console/why_page.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "events/domain/service.h"
#include "runtime/console/event_page.h"

namespace skein {
namespace {

// A service that is restarted again and again has all its tasks for moments.
constexpr std::int64_t kRecentFailure_ns = 600'000'000'000;

bool has_failed(const TaskStatus& status) { return status.state() == TASK_FAILED; }

// nullptr if the service has recovered.
TaskPtr newest_failure_of(const View& view, const TaskCounter& counter, const Service& service) {
  const bool is_job = service::is_job(service.spec());
  TaskPtr newest;
  for (TaskPtr& task : view.tasks_of_service(service.id())) {
    const bool has_ended = has_failed(task->status()) || (!is_job && task->status().state() == TASK_COMPLETE);
    if (!has_ended || (is_job && task->job_iteration() != service.job_status().iteration())) continue;
    if (!newest || task->updated_at_ns() > newest->updated_at_ns()) newest = std::move(task);
  }
  const ServiceCounts counts = counter.count(service);
  const bool is_short = counts.running < counts.desired || service.update_status().state() == UpdateStatus::PAUSED;
  return newest && (is_short || view.time().ns - newest->updated_at_ns() < kRecentFailure_ns) ? newest : nullptr;
}

TaskPtr failure_behind(const View& view, const std::string& kind, const Reasons& reasons) {
  if (const TaskPtr task = kind == "task" ? view.task(reasons.id) : nullptr) {
    const TaskPtr failed = has_failed(task->status()) ? task : view.task(task->replaces());
    return failed && has_failed(failed->status()) ? failed : nullptr;
  }
  if (const ServicePtr service = kind == "service" ? view.service(reasons.id) : nullptr)
    return newest_failure_of(view, TaskCounter{view}, *service);
  if (kind != "stack") return nullptr;
  const TaskCounter counter{view};
  for (const ServicePtr& service : view.services())
    if (stack_in_labels(service->spec().labels()) == reasons.name)
      if (TaskPtr failed = newest_failure_of(view, counter, *service)) return failed;
  return nullptr;
}

// The task whose output shows the cause; without `task` if there is none. A task that has left the task history is read
// from the state in which it failed.
JoinedTask failed_task_of(const PageRequest& page, const Reasons& reasons) {
  JoinedTask failed;
  const auto look = [&](const View& view) {
    if (TaskPtr task = failure_behind(view, page.request.capture("kind"), reasons))
      failed = join_task(view, std::move(task));
  };
  if (!page.read(look) || failed.task) return failed;
  for (const control::WhyStep& step : reasons.steps)
    for (const Event& event : step.record().events())
      if (event.id() == reasons.id && has_failed(event.task_observed().status()))
        return page.gateway.read_at(LogIndex{step.record().index()}, look) ? failed : JoinedTask{};
  return failed;
}

void add_logged_lines(Gateway& gateway, const Reasons& reasons, const std::string& task_id, Json& task) {
  for (const control::ExplainedStep& step : reasons.explanation.steps()) {
    if (step.details().empty()) continue;
    const Result<RecordPtr> record = gateway.record(LogIndex{step.index()});
    if (!record) continue;
    for (const Event& event : (*record)->events()) {
      if (event.id() != task_id || !event.has_task_failure_described()) continue;
      put(task, "health", event.task_failure_described().health_output());
      for (const OutputLine& line : event.task_failure_described().output())
        task["lines"].push_back(Json{{"text", line.text()}, {"stderr", line.error_stream()}});
    }
  }
}

Json why_records_json(Gateway& gateway, const Reasons& reasons) {
  EventNames names;
  if (!reasons.id.empty()) names.emplace(reasons.id, reasons.name);
  gateway.read([&](const View& view) {
    for (const control::WhyStep& step : reasons.steps) add_names(step.record(), view, names);
  });
  Json out = Json::array();
  for (const control::WhyStep& step : reasons.steps)
    put(out.emplace_back(record_to_json(step.record(), names)), "leftOut", std::uint64_t{step.events_left_out()});
  return out;
}

}  // namespace

Result<Reasons> find_reasons(Gateway& gateway, const Request& request, const std::optional<Moment>& at) {
  const auto is_gone = [] { return false; };
  if (request.capture("kind") == "stack") return why_stack(gateway, request.capture("id"), at, is_gone);
  const AggregateRow* row = aggregate_named(request.capture("kind"));
  if (row == nullptr || row->removed_by < 0)
    return invalid("why needs a task, a service, a stack, a node, a secret, a config, a network or a volume");
  return why(gateway, static_cast<control::Kind>(row->listed_as), request.capture("id"), at, is_gone);
}

Result<Json> why_page(const PageRequest& page) {
  const Result<Reasons> found = find_reasons(page.gateway, page.request, page.at);
  if (!found) return found.refusal();
  Json out{{"id", found->id},
           {"name", found->name},
           {"sentence", found->explanation.sentence()},
           {"notes", texts_json(found->explanation.notes())},
           {"story", Json::array()},
           {"cutShort", found->cut_short},
           {"steps", why_records_json(page.gateway, *found)}};
  for (const control::ExplainedStep& step : found->explanation.steps())
    out["story"].push_back(Json{{"index", step.index()}, {"time", time_json(step.at_ns())}, {"text", step.text()}});
  if (const JoinedTask failed = failed_task_of(page, *found); failed.task) {
    Json& task = out["failed"] = shown_task_json(failed, page.value_key());
    if (!page.value_key()) add_logged_lines(page.gateway, *found, failed.task->id(), task);
  }
  return out;
}

}  // namespace skein
