// EpochNotices: when to tell peers of an earlier epoch about this one. Intervals are in ticks, and double.
#pragma once
#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace skein::raft {

class EpochNotices {
 public:
  void tick() { ++now_; }
  void restart_rounds(std::uint64_t first_interval) { rounds_ = {0, first_interval}; }

  void note_confirmed(const std::string& peer) { confirmed_.insert(peer); }
  bool has_confirmed(const std::string& peer) const { return confirmed_.contains(peer); }

  // True: it is due, and the next interval begins.
  bool take_answer(const std::string& peer) { return take(answers_[peer]); }
  bool take_round() { return take(rounds_); }  // a leader's, to all peers that have not confirmed

 private:
  static constexpr std::uint64_t kIntervalMax = 50;
  struct Backoff {
    std::uint64_t due = 0;
    std::uint64_t interval = 1;
  };

  bool take(Backoff& backoff) const {
    if (now_ < backoff.due) return false;
    backoff = {now_ + backoff.interval, std::min(2 * backoff.interval, kIntervalMax)};
    return true;
  }

  std::uint64_t now_ = 0;
  Backoff rounds_;
  std::map<std::string, Backoff> answers_;
  std::set<std::string> confirmed_;
};

}  // namespace skein::raft
