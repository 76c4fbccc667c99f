#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/json_list.h"
#include "runtime/api/json/service_json.h"
#include "runtime/api/streams/named_tasks.h"
#include "runtime/query/task_filter.h"

namespace skein {
namespace {

Result<Response> list_tasks(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto filter = TaskFilter::parse(request.target.query.get("filters"));
  if (!filter) return filter.refusal();
  auto tasks = read(**gateway, [&](const View& view) { return filter->select(view); });
  if (!tasks) return tasks.refusal();
  JsonList out;
  for (const JoinedTask& task : *tasks) out.add(task_to_json(task));
  return std::move(out).response();
}

Result<Response> inspect_task(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto task = read(**gateway, [&](const View& view) -> Result<JoinedTask> {
    auto found = view.find_task(request.capture("id"));
    if (!found) return found.refusal();
    return join_task(view, std::move(*found));
  });
  if (!task && task.refusal().code == Errc::not_found)
    if (TaskPtr forgotten = named_tasks().recall(request.capture("id")))
      task = JoinedTask{std::move(forgotten), {}, {}};
  if (!task) return task.refusal();
  return json_response(task_to_json(*task));
}

}  // namespace

ApiHandlers task_handlers() {
  return {
      {{"GET", "/tasks", "task ls", Effect::read}, list_tasks},
      {{"GET", "/tasks/{id}", "task inspect", Effect::read, kTaskId}, inspect_task},
  };
}

}  // namespace skein
