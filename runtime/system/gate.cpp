#include "runtime/system/gate.h"

namespace skein {

Gate::Pass Gate::enter() {
  {
    const MutexLock lock{mutex_};
    if (closed_) return nullptr;
    ++passes_;
  }
  return {this, [](Gate* gate) { gate->leave(); }};
}

// Notifies under the lock, because the gate may be destroyed as soon as close() returns.
void Gate::leave() {
  const MutexLock lock{mutex_};
  if (--passes_ == 0 && closed_) changed_.notify_all();
}

void Gate::refuse() {
  const MutexLock lock{mutex_};
  closed_ = true;
  changed_.notify_all();
}

void Gate::close() {
  refuse();
  const MutexLock lock{mutex_};
  while (passes_ > 0) changed_.wait(mutex_);
}

bool Gate::is_closed() const {
  const MutexLock lock{mutex_};
  return closed_;
}

bool Gate::wait_for(std::chrono::nanoseconds pause) const {
  const auto deadline = std::chrono::steady_clock::now() + pause;
  const MutexLock lock{mutex_};
  while (!closed_)
    if (!changed_.wait_until(mutex_, deadline)) break;
  return !closed_;
}

}  // namespace skein
