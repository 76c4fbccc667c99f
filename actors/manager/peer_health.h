// PeerHealth: which managers have been heard of lately, and what follows: who is in reach, who may take over the lead,
// whether there is still hope for a leader. The log actor's own, beside its Raft; ticks are Raft's (kRaftTick).
//
// Only a leader hears of everybody. It tells the others in its heartbeats (events/proto/raft.proto) whom it misses and
// who says that it cannot take part, so every manager can say who is unreachable and why.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/base/peer_table.h"
#include "events/raft/raft.h"

namespace skein {

class PeerHealth {
 public:
  void begin_leading(const raft::Membership& peers);  // all have time to answer, but for those that hung up
  void note(const RaftMessage& message);
  void hung_up(const std::string& peer);  // missed until it is heard of again
  void tick(const raft::Raft& raft);
  void notify(RaftHeartbeat& heartbeat) const;                            // a leader's: who is silent or in trouble
  void set_own_trouble(const std::string& id, const std::string& why);    // `id`: this manager's. Empty: it can write
  void set_own_warning(const std::string& code, const std::string& why);  // empty: it has ended
  void notify(RaftHeartbeatReply& reply) const;                           // a follower's: its warnings

  bool hopeless() const { return leaderless_ticks_ > kHopeTicks; }
  Refusal no_leader() const;  // names this manager's own trouble, if it has any
  PeersNow table(const raft::Raft& raft) const;
  // What all managers can read. One that has not said it counts as of the previous release. `own`: of this one.
  std::uint32_t common_log_level(const raft::Raft& raft, std::uint32_t own) const;
  // Whether the other voters can elect a leader and commit records without this one. Only those count that have stored
  // `unwritten`, which this leader cannot store: the disks of managers often fill at the same record.
  bool others_suffice(const raft::Raft& raft, const std::vector<RecordPtr>& unwritten) const;
  // Whether the voters that do not have this warning are a majority. For a leader.
  bool most_are_without(const raft::Raft& raft, const std::string& code) const;
  // The voter in reach whose log is the longest; empty: there is none but this one.
  std::string transfer_target(const raft::Raft& raft) const;

 private:
  static constexpr std::uint64_t kSilentTicks = 20;  // 2 s
  static constexpr std::uint64_t kHopeTicks = 40;    // 4 s: an election takes one to two, and may have to be repeated
  static constexpr std::uint64_t kCaughtUpRecords = 100;

  bool is_silent(const std::string& peer) const;
  bool can_write(const std::string& peer) const { return !is_silent(peer) && !troubles_.contains(peer); }
  std::string blocked(const raft::Raft& raft) const;

  std::uint64_t now_ = 0;                       // ticks
  std::map<std::string, std::uint64_t> heard_;  // when
  std::map<std::string, std::uint32_t> log_levels_;
  std::set<std::string> gone_;                   // hung up, and were not heard of since
  std::vector<std::string> silent_;              // as the leader has it, sorted; with those in trouble
  std::map<std::string, std::string> troubles_;  // why they cannot take part, as the leader has it; its own too
  std::string own_trouble_;
  std::map<std::string, PeerWarnings> warnings_;  // by peer, as the leader has them
  PeerWarnings own_warnings_;
  std::string told_by_;  // whose heartbeat said so last
  std::uint64_t leaderless_ticks_ = 0;
};

}  // namespace skein
