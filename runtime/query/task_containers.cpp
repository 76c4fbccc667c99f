#include "runtime/query/task_containers.h"

#include <algorithm>
#include <charconv>
#include <tuple>

#include "runtime/query/joins.h"

namespace skein {
namespace {

constexpr std::size_t kShortContainerId = 12, kWholeContainerId = 64;

bool looks_like_container_id(std::string_view typed) {
  return typed.size() >= kShortContainerId && typed.size() <= kWholeContainerId &&
         typed.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::optional<std::vector<TaskPtr>> tasks_by_whole_name(const View& view, std::string_view typed) {
  const std::size_t dot = typed.rfind('.');
  const TaskPtr task = dot == std::string_view::npos ? nullptr : view.task(typed.substr(dot + 1));
  if (!task) return std::nullopt;
  const bool is_named = view.find_task(typed) || typed == task_name(*task, view.spec_of(*task)->spec().name());
  return is_named ? std::optional{std::vector{task}} : std::nullopt;
}

// "web.1", "web.NODE"
std::optional<std::vector<TaskPtr>> tasks_by_place(const View& view, std::string_view typed) {
  const std::size_t dot = typed.find('.');
  const ServicePtr service = dot == std::string_view::npos ? nullptr : view.service_named(typed.substr(0, dot));
  if (!service) return std::nullopt;
  const std::string_view place = typed.substr(dot + 1);
  std::uint64_t slot = 0;
  const auto [end, error] = std::from_chars(place.begin(), place.end(), slot);
  if (error == std::errc{} && end == place.end()) return view.tasks_in_slot(service->id(), slot);
  const Result<NodePtr> node = view.find_node(place);
  if (!node && node.refusal().code == Errc::not_found) return std::nullopt;
  std::vector<TaskPtr> tasks = node ? view.tasks_on_node((*node)->id()) : view.tasks_of_service(service->id());
  const auto is_there = [&](const Task& task) {  // a host that has joined again is several nodes
    const NodePtr host = view.node(task.node_id());
    return node || (host && host->description().hostname() == place);
  };
  std::erase_if(tasks, [&](const TaskPtr& task) { return task->service_id() != service->id() || !is_there(*task); });
  return tasks;
}

std::optional<std::vector<TaskPtr>> tasks_by_short_name(const View& view, std::string_view typed) {
  if (const TaskPtr task = view.task(typed)) return std::vector{task};
  if (const ServicePtr service = view.service_named(typed)) return view.tasks_of_service(service->id());
  if (auto tasks = tasks_by_whole_name(view, typed)) return tasks;
  if (auto tasks = tasks_by_place(view, typed)) return tasks;
  const Result<TaskPtr> task = typed.size() >= kShortContainerId ? view.find_task(typed) : Refusal{};
  return task ? std::optional{std::vector{*task}} : std::nullopt;
}

}  // namespace

bool may_name_task_container(std::string_view typed) {
  return typed.starts_with(kTaskPrefix) || looks_like_container_id(typed) || std::ranges::count(typed, '.') >= 2;
}

std::optional<Result<TaskContainer>> find_task_container(const View& view, std::string_view typed) {
  std::optional<std::vector<TaskPtr>> tasks;
  if (typed.starts_with(kTaskPrefix)) {
    typed.remove_prefix(kTaskPrefix.size());
    tasks = tasks_by_short_name(view, typed);
  } else if (looks_like_container_id(typed)) {
    tasks = view.tasks_of_container(typed);
    if (tasks->empty()) return std::nullopt;
    if (tasks->size() > 1) return invalid("multiple IDs found with provided prefix: " + std::string{typed});
  } else {
    tasks = tasks_by_whole_name(view, typed);
  }
  if (!tasks) return std::nullopt;
  std::erase_if(*tasks, [](const TaskPtr& task) { return task->status().container_id().empty(); });
  if (tasks->empty())
    return Refusal{Errc::not_found, "no task of " + std::string{typed} + " has a container; see \"docker service ps\""};
  const TaskPtr task = std::ranges::min(*tasks, {}, [](const TaskPtr& each) {
    const bool runs = each->status().state() == TASK_RUNNING;
    return std::tuple{!runs, runs && each->desired() != TASK_RUNNING, each->status().state() < TASK_RUNNING,
                      runs ? each->slot() : 0, -each->created_at_ns()};
  });
  const SpecPtr spec = view.spec_of(*task);
  return TaskContainer{task, spec, task_name(*task, spec->spec().name())};
}

}  // namespace skein
