// NodeWatch: finds out whether the machines that the leader names (wire::WatchNodes) answer. Data of the session actor.
//
// The leader's own machine is watched, too, so that the node can change to the next leader when that machine fails.
// ProbedMachine decides when to probe. A result is reported when it is first known and when it changes; a new session
// begins with a report of all silent machines. Costs one connection attempt for each machine and period, no thread.
// Times come from a monotonic clock.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "actors/plan/node/liveness_probe.h"
#include "actors/ports/machine_prober.h"
#include "events/proto/wire.pb.h"

namespace skein {

class NodeWatch {
 public:
  explicit NodeWatch(MachineProber* prober) : prober_{prober} {}  // null: nothing is watched
  bool able() const { return prober_ != nullptr; }

  // Replaces the list of machines. Results for machines that stay on the list are kept.
  void follow(const wire::WatchNodes& told, std::int64_t now_ns);
  // The node's session is with this manager now; `addr` is empty if it runs on this machine. The previous leader's
  // machine is watched until it answers, because its failure may be the reason for the change.
  void set_leader(const std::string& node_id, const std::string& addr, std::int64_t now_ns);

  // Sends the probes that are due. Returns the results that are to be reported.
  wire::NodesSeen look(std::int64_t now_ns);
  std::int64_t next_ns() const;  // when to call look() again; 0: no machine is watched
  wire::NodesSeen silent(std::int64_t now_ns) const;

  // The leader's machine is silent while another one answers, so the fault is not this node's own connection.
  bool leader_is_gone() const;
  bool is_silent(const std::string& addr) const;

 private:
  using Finding = plan::ProbedMachine::Finding;
  struct Question {
    std::unique_ptr<MachineProbe> probe;
    std::int64_t asked_ns = 0;
  };
  struct Watched {
    std::string addr;
    plan::ProbedMachine machine;
    Finding told = Finding::open;
    std::deque<Question> questions = {};  // not answered yet, oldest first
  };
  void look_at(Watched& watched, std::int64_t now_ns);
  static wire::NodeSeen seen(const std::string& id, const Watched& watched, std::int64_t now_ns);

  MachineProber* prober_;
  std::map<std::string, Watched> nodes_;  // by id
  // ProbedMachine::late_ns of slow machines that were watched before: who watches whom changes with each suspicion.
  std::map<std::string, std::int64_t> slow_;
  std::string leader_id_;  // empty: its machine is not watched
  std::unique_ptr<Watched> leader_;
  std::int64_t leader_period_ns_ = 0;  // 0: the leader's machine is not watched
  std::string last_id_;                // of the previous leader
  std::unique_ptr<Watched> last_;
  std::int64_t last_since_ns_ = 0;
};

}  // namespace skein
