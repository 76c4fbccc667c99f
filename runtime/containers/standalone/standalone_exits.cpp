#include "runtime/containers/standalone/standalone_exits.h"

namespace skein {

void StandaloneExits::follow(const TaskId& container) {
  executor_.on_next_exit(container, [self = weak_from_this(), container](const Result<ContainerInfo>& ended) {
    const auto alive = self.lock();
    if (ended && alive) alive->look_later(container);  // refused: the daemon is stopping
  });
}

std::shared_ptr<void> StandaloneExits::hold(const TaskId& container) {
  const std::lock_guard lock{mutex_};
  ++held_[container.str()];
  return {nullptr, [self = shared_from_this(), container](void*) {
            {
              const std::lock_guard releasing{self->mutex_};
              if (--self->held_[container.str()] > 0) return;
              self->held_.erase(container.str());
            }
            self->look_later(container);
          }};
}

void StandaloneExits::look_later(const TaskId& container) {
  const std::lock_guard lock{closing_};
  if (!closed_) work_.post([this, container] { look(container); });
}

void StandaloneExits::look(const TaskId& container) {
  Result<ContainerRecord> now = Refusal{};
  {
    const std::lock_guard lock{mutex_};
    now = executor_.directory().of_task(container.str());
    if (!now || now->prepared || held_.contains(container.str())) return;
    steps_.leave_sandbox(container);
  }
  if (!now->set_aside.empty()) return;
  if (now->task->desired() == TASK_REMOVE && now->finished.ns != 0) steps_.remove(*now);
  if (now->restart.waiting) steps_.begin_again(*now);
}

void StandaloneExits::close() {
  {
    const std::lock_guard lock{closing_};
    closed_ = true;
  }
  work_.close();
}

}  // namespace skein
