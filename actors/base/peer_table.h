// PeerTable: what this node's Raft knows of the managers, for threads and actors that are not Raft's.
//
// The log actor publishes, when something changed; everybody else looks. None of this is in the log: who leads and who
// is in reach are facts of the moment. Threads: any.
#pragma once
#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "events/base/ids.h"

namespace skein {

using PeerWarnings = std::map<std::string, std::string>;  // the code of a problem -> its cause

struct PeerNow {
  std::string id;
  std::string addr;  // host:port
  bool voter = false;
  bool reachable = false;      // heard of lately, by the leader
  bool caught_up = false;      // has about everything the leader has; known to the leader only
  std::string trouble = {};    // why it cannot take part (disk full, log differs); empty: it can, or nobody knows
  PeerWarnings warnings = {};  // known to the leader, and to that manager
  bool operator==(const PeerNow&) const = default;
};

struct PeersNow {
  Term term;
  std::string leader;         // empty: unknown
  bool hopeless = false;      // there has been no leader for so long that waiting for one is no use
  bool filling = false;       // this manager began with a snapshot, and is being sent the records before it
  std::string replaced = {};  // why this manager takes part in nothing; empty: it does
  std::string blocked = {};   // why nothing can be committed although there is a leader; empty: it can
  std::vector<std::pair<std::string, std::string>> newcomers;  // then: id, address of the new cluster's managers
  // While this manager leads: the first record since --force-new-cluster or a restored backup; 0: there was neither.
  LogIndex epoch_began;
  std::vector<PeerNow> peers;  // sorted by id
  bool operator==(const PeersNow&) const = default;

  const PeerNow* find(const std::string& id) const;
  // Could the voters but `id` go on without it? True also if it has no vote.
  bool quorum_without(const std::string& id) const;
};
using PeersPtr = std::shared_ptr<const PeersNow>;

class PeerTable {
 public:
  void publish(PeersNow now);
  PeersPtr now() const;
  // Until `seen` is true of what is published, or `wait` is over; says which.
  bool wait_for(const std::function<bool(const PeersNow&)>& seen, std::chrono::milliseconds wait) const;

 private:
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  PeersPtr now_ = std::make_shared<const PeersNow>();
};

}  // namespace skein
