// LivenessWatch: which node watches which machine, and which machines are silent. Used by the leader, for one term.
//
// The nodes that can watch form a ring, in the order of their ids. The kWatchers nodes after a machine watch it; all
// nodes watch the leader's. So a node's work does not grow with the swarm, and the leader's daemon has none while all
// answer. If a node reports a silent machine, the leader asks more nodes (liveness_suspect.h). Nodes that cannot watch
// are not watched once they have a session: only missed heartbeats count for them.
//
// The caller passes events, then takes orders for nodes and verdicts about machines. Pure: the caller passes the time,
// from a monotonic clock.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/node/liveness_suspect.h"
#include "events/proto/state.pb.h"
#include "events/proto/wire.pb.h"

namespace skein::plan {

// Where to probe a node's machine, host:port. No worker listens there; its kernel answers by refusing the connection.
std::string watch_address(const Node& node);

// A node as its actor sees it.
struct WatchedNode {
  std::string addr;      // where to probe its machine, host:port; empty: nowhere
  bool down = false;     // as the log says
  bool watches = false;  // its agent can watch machines; assumed before its first session
  bool attends = false;  // it has a session
  bool operator==(const WatchedNode&) const = default;
};

class LivenessWatch {
 public:
  static constexpr std::size_t kWatchers = 2;
  static constexpr std::size_t kWitnesses = 4;  // besides the leader's own node; further rounds ask more
  static constexpr std::int64_t kPeriod_ns = 250'000'000;
  static constexpr std::int64_t kLeaderPeriodPerNode_ns = 1'000'000;  // at most 1,000 probes a second for its kernel

  explicit LivenessWatch(std::string self) : self_{std::move(self)} {}

  void set_node(const std::string& id, const WatchedNode& now);
  void node_gone(const std::string& id);
  void found(const std::string& watcher, const wire::NodesSeen& seen, std::int64_t now_ns);
  void look(std::int64_t now_ns);   // call it after each event, and at look_at_ns()
  std::int64_t look_at_ns() const;  // 0: not needed

  struct Order {
    std::string node_id;
    wire::WatchNodes watch;
  };
  struct Verdict {
    std::string node_id;
    Suspect::State state = Suspect::State::well;
    std::size_t witnesses = 0;
  };
  bool has_orders() const { return !to_tell_.empty(); }
  bool asks() const { return !ask_.empty() || !ask_itself_.empty(); }  // there are orders that should be sent at once
  std::vector<Order> take_orders();
  std::vector<Verdict> take_verdicts() { return std::exchange(verdicts_, {}); }

 private:
  bool can_watch(const std::string& id) const;
  std::set<std::string> watchers_after(const std::string& id, std::size_t count) const;
  std::vector<std::string> watched_by(const std::string& id) const;
  void ring_changed(const std::string& around);
  void scale();
  std::int64_t leader_period_ns() const;
  void found_well(const std::string& watcher, const std::string& id, std::int64_t now_ns);
  void found_silent(const std::string& watcher, const wire::NodeSeen& seen, std::int64_t now_ns);
  Jury jury() const;
  void begin_round(const std::string& id, Suspect& suspect, std::int64_t now_ns);
  void end_suspicion(const std::string& id);

  const std::string self_;
  std::map<std::string, WatchedNode> nodes_;
  std::size_t up_ = 0;  // number of nodes that are not down
  std::set<std::string> ring_;
  std::int64_t scale_ = 1;          // the ring's size, as a power of two
  std::set<std::string> answered_;  // machines that have answered some node
  std::map<std::string, Suspect> suspects_;
  std::map<std::string, std::set<std::string>> witness_of_;  // suspects, by witness
  std::map<std::string, std::set<std::string>> ask_;         // suspects that a witness is to probe again, by witness
  std::set<std::string> ask_itself_;                         // suspects whose daemons are to send a message
  std::set<std::string> to_tell_;                            // nodes that get a new order
  std::vector<Verdict> verdicts_;
};

}  // namespace skein::plan
