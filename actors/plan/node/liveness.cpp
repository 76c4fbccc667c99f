#include "actors/plan/node/liveness.h"

#include <algorithm>
#include <utility>

#include "events/domain/node_shutdown.h"
#include "events/domain/reasons.h"

namespace skein::plan {

Liveness::Liveness(LivenessRules rules, const NodeStatus& known, std::int64_t now_ns)
    : rules_{rules},
      phase_{Phase::absent},
      shuts_down_{node::is_shutting_down(known)},
      since_ns_{now_ns},
      missed_ns_{now_ns + rules.arrival_ns()},
      why_{known.message()},
      reason_{reasons::of(known)} {
  if (known.state() == NodeStatus::DOWN) phase_ = known.early() ? Phase::early : Phase::down;
}

void Liveness::change_rules(LivenessRules rules, std::int64_t now_ns) {
  rules_ = rules;
  since_ns_ = now_ns;
  missed_ns_ = now_ns + (phase_ == Phase::absent ? rules.arrival_ns() : rules.silence_ns());
}

void Liveness::opened(std::int64_t now_ns) {
  phase_ = Phase::attending;
  shuts_down_ = false;
  postponed_ns_ = 0;
  heard(now_ns);
}

void Liveness::heard(std::int64_t now_ns) {
  if (phase_ == Phase::attending) missed_ns_ = now_ns + rules_.silence_ns();
}

void Liveness::closed(std::int64_t now_ns) {
  if (down() || phase_ == Phase::returning) return;
  phase_ = Phase::returning;
  since_ns_ = now_ns;
}

// An agent needs this long for its next attempt, whatever the heartbeat period is.
void Liveness::others_arrive(std::int64_t now_ns) {
  if (phase_ == Phase::absent || phase_ == Phase::returning) postponed_ns_ = now_ns + LivenessRules{}.arrival_ns();
}

NewStatus Liveness::left() {
  phase_ = Phase::down;
  return {NodeStatus::DOWN, "node has left the swarm", false, NodeStatus::HAS_LEFT};
}

// The longer time of a new leader is for nodes that try to connect.
NewStatus Liveness::gone(std::string why, std::int64_t now_ns, NodeStatus::Reason reason) {
  if (phase_ == Phase::absent || phase_ == Phase::returning) {
    missed_ns_ = std::min(missed_ns_, since_ns_ + rules_.silence_ns());
    postponed_ns_ = 0;
  }
  phase_ = now_ns < missed_ns_ ? Phase::early : Phase::down;
  why_ = std::move(why);
  reason_ = reason;
  return {NodeStatus::DOWN, why_, phase_ == Phase::early, reason_};
}

std::int64_t Liveness::look_at_ns() const {
  if (phase_ == Phase::down) return 0;
  return std::max(phase_ == Phase::returning ? since_ns_ + rules_.restart_grace_ns : missed_ns_, postponed_ns_);
}

std::optional<NewStatus> Liveness::look(std::int64_t now_ns) {
  const std::int64_t due = look_at_ns();
  if (due == 0 || now_ns < due) return std::nullopt;
  if (now_ns - due > rules_.slack_ns()) {
    postponed_ns_ = now_ns + rules_.slack_ns();
    return std::nullopt;
  }
  if (phase_ == Phase::early) return gone(why_, now_ns, reason_);
  if (shuts_down_) return gone(node::kNodeWasShuttingDown, now_ns, NodeStatus::WAS_SHUTTING_DOWN);
  return gone(phase_ == Phase::returning ? "connection closed, agent did not come back" : "heartbeat failure", now_ns);
}

}  // namespace skein::plan
