// The executor's steps for `skein log erase`.
#include <future>
#include <set>

#include "runtime/attempts/caught.h"
#include "runtime/containers/executor_core.h"

namespace skein {

// The containers come first: one that is removed meanwhile leaves its output among the kept ones.
Result<void> CrunExecutor::Core::erase_output(const OutputErasure& order) {
  const std::set<std::string> removed{order.removed_tasks().begin(), order.removed_tasks().end()};
  std::set<std::string> chosen = removed;
  chosen.insert(order.tasks().begin(), order.tasks().end());
  const auto is_chosen = [&](const std::string& task) { return order.all_output() || chosen.contains(task); };
  for (const ContainerRecord& container : table_.list()) {
    const std::string& task = container.task_id;
    if (is_standalone(container) || !container.task || container.task->service_id() != order.service_id()) continue;
    if (!is_chosen(task)) continue;
    const auto step = std::make_shared<std::promise<Result<ContainerInfo>>>();
    std::future<Result<ContainerInfo>> done = step->get_future();
    lanes_.post(task, [this, step, task, removes = removed.contains(task)](const Turn&) {
      step->set_value(
          caught([&] { return removes ? remove_now(task, AnonymousVolumes::removed) : erase_output_now(task); }));
    });
    if (const Result<ContainerInfo> erased = done.get(); !erased) return erased.refusal();
  }
  return kept_.erase(order.service_id(), is_chosen);
}

Result<ContainerInfo> CrunExecutor::Core::erase_output_now(const std::string& task) {
  table_.erase_health_output(task);
  const auto container = table_.get(task);
  if (!container || container->record.log_path.empty()) return ContainerInfo{};
  if (const Result<void> erased = erase_log(spooled_log_of(*container)); !erased) return erased.refusal();
  return container->info();
}

}  // namespace skein
