// Passivation: an idle actor releases the state that it can read from the View again.
//
// So a million settled tasks are not kept in memory twice. The actor checks kPassivateAfter after an activity whether
// there was another one; if not, it becomes passive. Requests to a passive actor wait until it has read its state
// again. From the third check of a series on it waits longer, so that it keeps its state during a long update.
// Part of one actor, used on its thread only.
#pragma once
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "actors/base/messages.h"
#include "events/base/clock.h"

namespace skein {

class Passivation {
 public:
  // Calls `act` now; if passive, later in activate(), in order. True: the caller must have the state read.
  template <class Act>
  [[nodiscard]] bool act(Act act) {
    ++activity_;
    if (!passive_) {
      act();
      return false;
    }
    waiting_.emplace_back(std::move(act));
    return waiting_.size() == 1;  // otherwise it is being read
  }
  // The state has been read; `restore` stores it in the actor.
  template <class Restore>
  void activate(Restore restore) {
    passive_ = false;
    restore();
    for (const auto& act : std::exchange(waiting_, {})) act();
  }

  bool is_passive() const { return passive_; }
  bool has_waiting() const { return !waiting_.empty(); }

  // When the caller is to schedule a check, to which it passes activity(); nullopt: one is scheduled.
  [[nodiscard]] std::optional<std::chrono::seconds> begin_look(const Clock& clock) {
    if (std::exchange(look_queued_, true)) return std::nullopt;
    const std::int64_t now_ns = clock.steady_ns();
    if (now_ns - std::exchange(look_begun_ns_, now_ns) > kSeriesGap_ns) looks_ = 0;
    looks_ = std::min(looks_ + 1, kQuickLooks + 1);
    return looks_ <= kQuickLooks ? kPassivateAfter : kPassivateBusyAfter;
  }
  std::uint64_t activity() const { return activity_; }
  // Called by the scheduled check. True: nothing has happened since it was scheduled.
  [[nodiscard]] bool end_look(std::uint64_t activity) {
    look_queued_ = false;
    return activity_ == activity;
  }
  void passivate() { passive_ = true; }

 private:
  static constexpr int kQuickLooks = 2;
  static constexpr std::int64_t kSeriesGap_ns = 30'000'000'000;

  int looks_ = 0;  // in this series
  std::int64_t look_begun_ns_ = 0;
  bool passive_ = false;
  bool look_queued_ = false;
  std::uint64_t activity_ = 0;  // number of activities so far
  std::vector<std::function<void()>> waiting_;
};

}  // namespace skein
