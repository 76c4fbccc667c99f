// LeaderSearch: which manager an agent asks next, on its way to the one that leads.
//
// Goes in rounds: in each, every known address is asked once, in random order, so that a swarm that lost its leader
// does not storm one manager; but whom somebody names as the leader is asked next. Between rounds the agent pauses,
// twice as long each time up to kPauseMax_ns, and never as long as its neighbour (a random part of the half).
// If managers keep naming a leader that the agent cannot reach, every second round asks them to pass its session on.
// Pure: chance and a monotonic time are handed in.
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "events/base/rng.h"
#include "events/proto/wire.pb.h"

namespace skein::plan {

inline constexpr std::int64_t kPauseMin_ns = 100'000'000;
inline constexpr std::int64_t kPauseMax_ns = 5'000'000'000;
// Longer than managers name a leader that has failed.
inline constexpr std::int64_t kDetourAfter_ns = 2'500'000'000;
inline constexpr std::int64_t kAnswerTime_ns = 5'000'000'000;  // for a manager to say who it is

class LeaderSearch {
 public:
  // `start`: kept for when nobody else answers; what the swarm says of itself comes first. `own_id` is never asked.
  LeaderSearch(std::string own_id, std::vector<wire::ManagerAddress> start)
      : own_id_{std::move(own_id)}, start_{std::move(start)} {}

  void learn(const wire::SwarmNews& news, std::int64_t now_ns);
  // The address to ask; nothing: the round is over, and the next begins after pause_ns().
  std::optional<std::string> next(Rng& rng);
  std::int64_t pause_ns(Rng& rng);
  // A new search, without the manager at `lost`: it has just proved not to be the one. May be empty.
  void begin_round(const std::string& lost);
  void found() { pauses_ = 0; }                  // the leader, and it is one that stays, or a new one
  bool takes_detour() const { return detour_; }  // in this round
  // Twice as long in every second round: a session over a link with a round trip of 1.5 s takes 6 s to open.
  std::int64_t answer_time_ns() const { return pauses_ % 2 == 0 ? kAnswerTime_ns : 2 * kAnswerTime_ns; }

 private:
  std::vector<std::string> not_asked() const;

  std::string own_id_;
  std::vector<wire::ManagerAddress> start_, learned_;
  std::string leader_id_;
  std::set<std::string> asked_;  // in this round
  int pauses_ = 0;
  std::int64_t named_since_ns_ = 0;  // since when managers name this leader
  bool named_for_long_ = false;      // by an answer in this round
  bool detour_ = false;
};

}  // namespace skein::plan
