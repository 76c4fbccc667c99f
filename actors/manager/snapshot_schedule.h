// SnapshotSchedule: when a manager saves a snapshot. Pure; owned by the view actor.
//
// A snapshot holds the whole state, so a large one is due more rarely: the cost of a record must not grow with it.
// A large one also waits for a quiet log, so that it does not delay a rollout or the replacement of failed nodes.
#pragma once
#include <chrono>
#include <cstdint>

#include "events/base/ids.h"

namespace skein {

class View;

// The log is quiet if it grows by fewer than kBusyRecords in this time. Longer than a usual pause between two rounds
// of network messages, in which a busy cluster writes little.
inline constexpr std::chrono::seconds kQuietLogPeriod{10};

class SnapshotSchedule {
 public:
  static constexpr std::uint64_t kDefaultInterval = 10'000;
  static constexpr std::uint64_t kBusyRecords = 1'000;
  static constexpr std::uint64_t kLargeWeight = 2'500;
  static constexpr std::uint64_t kMostRecordsPerWeight = 4;  // bounds what a start folds after a crash under load

  struct Facts {
    LogIndex index;              // of the last folded record
    std::uint64_t interval = 0;  // the cluster's setting, in records; 0: the default
    std::uint64_t weight = 0;    // of the state: its tasks, and half of its remembered commands
  };
  static Facts facts_of(const View& view);

  enum class Step : std::uint8_t {
    none,
    save,
    wait,  // call period_ended() after kQuietLogPeriod
  };

  void saved_at(LogIndex index) { saved_at_ = index; }  // for a snapshot that this schedule did not ask for
  Step folded(const Facts& facts);
  Step period_ended(const Facts& facts);

 private:
  Step decide(const Facts& facts, bool is_quiet);

  LogIndex saved_at_;
  LogIndex period_began_at_;
  bool waits_ = false;  // at most one period runs
};

}  // namespace skein
