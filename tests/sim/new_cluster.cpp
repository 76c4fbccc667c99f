// The operator takes the quorum for lost and has one manager go on alone. The others are not lost: they come back with
// the logs they have, and may have a quorum of their own before they reach the new cluster.
#include <utility>

#include "events/base/epoch.h"
#include "tests/sim/cluster.h"

namespace skein::sim {

// A new one begins with what was true when it was forced.
Cluster::Era& Cluster::era_of(Term term) {
  const std::uint64_t epoch = epoch_of(term);
  const auto known = eras_.find(epoch);
  return known != eras_.end() ? known->second : eras_.emplace(epoch, eras_.rbegin()->second).first->second;
}

// The survivor has all that was committed on its disk, so that nothing which clients were told is lost.
void Cluster::force_new_cluster() {
  const std::string survivor = any_up();
  if (healing_ || survivor.empty() || !damaged().empty()) return;
  Machine& machine = machines_.at(survivor);
  const raft::Raft& raft = machine.host->raft();
  const LogIndex committed = newest_era().witness.committed();
  const bool knows_all =
      raft.commit() == committed && raft.persisted() >= committed && raft.membership().is_voter(survivor);
  if (!knows_all || epoch_of(raft.term()) != eras_.rbegin()->first) return;
  struck("new cluster forced", survivor);
  for (const auto& [id, other] : machines_)
    if (id != survivor) kill(id, Host::Fate::lost);
  machine.host->kill(Host::Fate::lost);
  ++machine.life;
  machine.paused_until = 0;
  machine.witness.restarted();
  complain(machine.host->start_alone());
  machine.host->raft().campaign();
  for (Output out = machine.host->pump(); machine.host->writing(); out = machine.host->pump())
    complain(machine.host->write(out));  // the operator waits until it is done
  tick(survivor);
  settle(survivor);
  if (!chance(500)) return;
  for (const auto& [id, other] : machines_) cut_.insert({{survivor, id}, {id, survivor}});
  mend_later();
}

// Whom the new cluster knows to be out there, and who has not heard of it yet.
bool Cluster::is_anybody_unaware() const {
  if (eras_.size() == 1) return false;
  const std::string lead = leader();
  if (lead.empty() || epoch_of(machines_.at(lead).host->raft().term()) != eras_.rbegin()->first) return true;
  for (const RaftPeer& peer : machines_.at(lead).host->raft().left_behind()) {
    const Machine& machine = machines_.at(peer.id());
    if (!machine.host->up() || machine.damaged || machine.host->raft().last() == LogIndex{}) continue;
    if (epoch_of(machine.host->raft().term()) != eras_.rbegin()->first) return true;
  }
  return false;
}

void Cluster::look_at_replacement(const std::string& id) {
  const raft::Raft& raft = machines_.at(id).host->raft();
  if (raft.replaced_in() == Term{}) return;
  if (raft.role() != raft::Role::follower) return break_down(id + " takes part in a cluster that was replaced");
  carry_out_at(timeline_.now() + rng_.below(200) * kMilli, id, [this, id](Machine&) { put_log_aside(id); });
}

// As the daemon does once it has the new cluster's word (runtime/swarm/swarm_log.h).
void Cluster::put_log_aside(const std::string& id) {
  Machine& machine = machines_.at(id);
  const Term term = machine.host->raft().replaced_in();
  struck("manager left behind", id);
  machine.host->kill(Host::Fate::lost);
  ++machine.life;
  machine.host = machine.host->with_empty_log(term, rng_.next());
  start(id);
}

}  // namespace skein::sim
