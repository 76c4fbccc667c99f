#include "runtime/api/streams/named_tasks.h"

#include <memory>
#include <utility>

namespace skein {
namespace {

constexpr std::chrono::hours kNamedTaskTime{1};  // a client may stand in a pager, with lines that it has not read
constexpr std::size_t kNamedTasksMax = 20'000;

}  // namespace

void NamedTasks::remember(const std::string& task_id, const TaskSource& source) {
  owner_.post([this, task_id, source] {
    if (const auto known = by_task_.find(task_id); known != by_task_.end()) entries_.erase(known->second);
    by_task_[task_id] =
        entries_.insert(entries_.end(), {task_id, source, std::chrono::steady_clock::now() + kNamedTaskTime});
    forget_old();
  });
}

void NamedTasks::forget_old() {
  const auto now = std::chrono::steady_clock::now();
  for (; !entries_.empty() && (entries_.size() > kNamedTasksMax || entries_.front().until <= now); entries_.pop_front())
    by_task_.erase(entries_.front().task_id);
  if (entries_.empty() || std::exchange(has_timer_, true)) return;
  owner_.post_after(entries_.front().until - now, [this] {
    has_timer_ = false;
    forget_old();
  });
}

TaskPtr NamedTasks::recall(const std::string& task_id) {
  return owner_.call([&]() -> TaskPtr {
    const auto known = by_task_.find(task_id);
    if (known == by_task_.end()) return nullptr;
    const TaskSource& source = known->second->source;
    auto task = std::make_shared<Task>();
    task->set_id(task_id);
    task->set_service_id(source.service_id);
    task->set_slot(source.slot);
    task->set_node_id(source.node_id);
    task->set_desired(TASK_REMOVE);
    task->mutable_status()->set_state(TASK_REMOVE);
    task->mutable_status()->set_message("the cluster has forgotten this task");
    return task;
  });
}

NamedTasks& named_tasks() {
  static NamedTasks& tasks = *new NamedTasks;  // threads of connections may use it while the process exits
  return tasks;
}

}  // namespace skein
