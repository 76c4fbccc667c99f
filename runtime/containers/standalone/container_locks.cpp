#include "runtime/containers/standalone/container_locks.h"

namespace skein {

std::shared_ptr<void> ContainerLocks::lock(const TaskId& container) {
  const auto entry = enter(container);
  entry->second.mutex.lock();
  return {nullptr, [this, entry](void*) { unlock(entry); }};
}

ContainerLocks::Entries::iterator ContainerLocks::enter(const TaskId& container) {
  const std::lock_guard guard{mutex_};
  const auto entry = entries_.try_emplace(container.str()).first;
  ++entry->second.users;
  return entry;
}

void ContainerLocks::unlock(Entries::iterator entry) {
  entry->second.mutex.unlock();
  const std::lock_guard guard{mutex_};
  if (--entry->second.users == 0) entries_.erase(entry);
}

}  // namespace skein
