// The results of a replay (log_replay.h): those of each part of the log, and their total.
//
// The state digest is a sum that includes the digests of the remembered commands. A stored state has no commands. So a
// part collects its own commands, and digests without commands; the total adds the commands in the order of the log.
#pragma once
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <variant>
#include <vector>

#include "actors/manager/past/log_replay.h"
#include "events/views/command_memory.h"
#include "events/views/digest_ledger.h"
#include "events/views/digest_sum.h"
#include "events/views/state_summary.h"

namespace skein {

// Threads: one.
class ReplayedPart {
 public:
  explicit ReplayedPart(const View& before) : first_state_{StateSummary::of(before)} {}
  void fold(View& view, const Record& record);
  void fold(View& view, const TaskSteps& records);
  void end(const View& view);
  const StateSummary& first_state() const { return first_state_; }
  std::size_t steps() const { return steps_.size(); }  // the commands and digests that it holds

 private:
  friend class ReplayTotal;
  struct OwnDigest {
    LogIndex index;
    DigestSum without_commands;
  };
  using Step = std::variant<RememberedCommand, StateDigestRecorded, OwnDigest>;
  static OwnDigest digest_of(const View& view) { return {view.index(), view.digest_without_commands()}; }
  void note_digest_if_due(const View& view);

  OwnDigest after_;
  StateSummary first_state_, last_state_;
  std::vector<Step> steps_;  // in the order of the log
  std::uint64_t events_ = 0;
};

// Threads: any.
class ReplayTotal {
 public:
  explicit ReplayTotal(const View& beginning);  // the state before the first record, with its commands
  // Waits until the parts up to `before` were added, so the refusal that counts is the first in the log.
  void add(LogIndex before, Result<ReplayedPart> part);
  bool can_add_without_waiting(LogIndex before) const;
  bool failed() const;
  Result<Replayed> result() const;  // REQUIRES: no call of add() is running

 private:
  bool is_turn_of(LogIndex before) const { return refusal_ || reached_.index == before; }
  Result<void> take(ReplayedPart& part);
  Result<void> take(ReplayedPart::Step& step);
  std::string with_commands(DigestSum sum) const;

  mutable std::mutex mutex_;  // guards what follows
  std::condition_variable added_;
  std::optional<Refusal> refusal_;
  const LogIndex beginning_;
  ReplayedPart::OwnDigest reached_;
  StateSummary reached_state_;
  std::uint64_t events_ = 0;
  CommandMemory commands_;
  DigestLedger ledger_;
};

}  // namespace skein
