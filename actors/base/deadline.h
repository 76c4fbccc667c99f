// Deadline: a time that is often moved or cleared, for an actor whose timers cannot be cancelled.
//
// A timer is armed only if none fires early enough. Times are of one steady clock. Pure.
#pragma once
#include <cstdint>
#include <optional>

namespace skein {

class Deadline {
 public:
  struct Timer {
    std::uint64_t number = 0;  // from 1
    std::int64_t at_ns = 0;
  };

  void set(std::optional<std::int64_t> at_ns) { at_ns_ = at_ns; }
  // True: the deadline is reached, and cleared.
  bool fired(std::uint64_t number) {
    if (!armed_ || armed_->number != number) return false;
    const bool is_reached = at_ns_ && *at_ns_ <= armed_->at_ns;
    if (is_reached) at_ns_.reset();
    armed_.reset();
    return is_reached;
  }
  // The timer that the caller is to arm, after set() and fired().
  std::optional<Timer> take_timer() {
    if (!at_ns_ || (armed_ && armed_->at_ns <= *at_ns_)) return std::nullopt;
    return armed_ = Timer{++timers_, *at_ns_};
  }

 private:
  std::optional<std::int64_t> at_ns_;
  std::optional<Timer> armed_;
  std::uint64_t timers_ = 0;
};

}  // namespace skein
