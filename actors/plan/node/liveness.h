// Liveness: is a node there? The leader's verdict about one machine, from what its agent's session shows.
//
//   absent     no session yet, since this leader began or the node joined: it gets `arrival`
//   attending  heard of within `missed` heartbeat periods (Docker: 3)
//   returning  its connection closed, which is noticed at once: a killed daemon has a grace period, its tasks run on
//   early      down, because its machine is silent or its daemon did not return, before it has missed its heartbeats
//   down       until a session opens
//
// A machine: tell it what happened, then look() when look_at_ns() has come. Verdicts are about changes only; the log
// hears of nothing else. A late judge does not judge: if look() comes later than it should by more than `slack`, this
// process did not run, or hardly, and heartbeats may lie unread; everybody gets `slack` more.
// Pure: time is handed in, from a clock that never goes back. Source: swarm-features section 11.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "events/proto/state.pb.h"

namespace skein::plan {

inline constexpr std::int64_t kHeartbeatDefault_ns = 5'000'000'000;
inline constexpr std::int64_t kRestartGraceDefault_ns = 3 * kHeartbeatDefault_ns;

struct LivenessRules {
  std::int64_t period_ns = kHeartbeatDefault_ns;
  std::int64_t restart_grace_ns = kRestartGraceDefault_ns;
  int missed = 3;

  std::int64_t slack_ns() const { return period_ns / 5; }
  std::int64_t silence_ns() const { return missed * period_ns + slack_ns(); }
  std::int64_t arrival_ns() const { return 2 * missed * period_ns; }  // of all nodes at once, after a change of leader
};

// What the log is to say from now on.
struct NewStatus {
  NodeStatus::State state = NodeStatus::DOWN;
  std::string message;
  bool early = false;
  NodeStatus::Reason reason = NodeStatus::NO_REASON;
};

class Liveness {
 public:
  // `known`: what the log says, of an earlier leader.
  Liveness(LivenessRules rules, const NodeStatus& known, std::int64_t now_ns);

  // The node hears of them only now, so whatever is waited for is waited for anew.
  void change_rules(LivenessRules rules, std::int64_t now_ns);
  void opened(std::int64_t now_ns);          // a session: the node is ready
  void heard(std::int64_t now_ns);           // anything, in the session
  void closed(std::int64_t now_ns);          // the session, by the other side or the connection's end
  void others_arrive(std::int64_t now_ns);   // the leader is busy with their sessions (term_arrivals.h)
  void shuts_down() { shuts_down_ = true; }  // the node said so, in its session
  NewStatus left();                          // the node said that it leaves for good
  // It is down, perhaps before it has missed its heartbeats.
  NewStatus gone(std::string why, std::int64_t now_ns, NodeStatus::Reason reason = NodeStatus::NO_REASON);
  std::optional<NewStatus> look(std::int64_t now_ns);

  std::int64_t look_at_ns() const;  // 0: no need
  bool down() const { return phase_ == Phase::down || phase_ == Phase::early; }

 private:
  enum class Phase : unsigned char { absent, attending, returning, early, down };

  LivenessRules rules_;
  Phase phase_;
  bool shuts_down_;
  std::int64_t since_ns_;          // when its connection closed
  std::int64_t postponed_ns_ = 0;  // not to be judged before
  std::int64_t missed_ns_;         // when it has missed its heartbeats, or has not arrived
  std::string why_;                // of an early verdict
  NodeStatus::Reason reason_;      // likewise
};

}  // namespace skein::plan
