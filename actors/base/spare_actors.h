// SpareActors: idle aggregate actors, for reuse by the AggregatePools of one term.
//
// Starting and ending an actor costs more than most decisions. All services share their spares, and get the one that
// was used last: a few then serve any number of tasks, and stay in the processor's cache. Threads: any.
#pragma once
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <utility>
#include <vector>

#include "actors/base/aggregate_actor.h"

namespace skein {

template <class State>
struct PooledActor {
  AggregateActor<State> actor;
  std::uint64_t asked = 0;  // for all its aggregates so far
};

template <class State>
class SpareActors {
 public:
  // Enough for the tasks of a hundred nodes that fail together. Each actor that ends also wakes CAF's clock thread.
  static constexpr std::size_t kSparesMax = 16'384;

  explicit SpareActors(AggregateArgs args) : args_{std::move(args)} {}

  // The spare actors end when the last pool has left.
  void join() {
    const std::lock_guard lock{mutex_};
    ++pools_;
  }
  void leave() {
    // Destroyed after the lock is released, because an actor may hold the last handle of another pool's parent.
    std::vector<PooledActor<State>> ending;
    const std::lock_guard lock{mutex_};
    if (--pools_ == 0) ending.swap(spares_);
  }

  // Starts an actor if there is no spare one.
  PooledActor<State> take(caf::local_actor& parent) {
    std::unique_lock lock{mutex_};
    if (spares_.empty()) {
      lock.unlock();
      return {spawn_aggregate<State>(parent, args_), 0};
    }
    PooledActor<State> last = std::move(spares_.back());
    spares_.pop_back();
    return last;
  }

  // REQUIRES: it has handled all that it was asked. Beyond kSparesMax, the actor ends.
  void give_back(PooledActor<State> spare) {
    const std::lock_guard lock{mutex_};
    if (spares_.size() < kSparesMax) spares_.push_back(std::move(spare));
  }

 private:
  const AggregateArgs args_;
  std::mutex mutex_;
  std::size_t pools_ = 0;
  std::vector<PooledActor<State>> spares_;
};

}  // namespace skein
