// TermActors: the actors of which a leader runs one for each term. The table in term_actors.cpp has a row for each:
// how it starts, which records it follows, and which commands it takes. Nothing else names them.
//
// Each starts from the seed, then gets FoldedRecords in the order of the log, and ends with the term. It has a batch
// before any proposer has the result of a record in it, and before any later command.
// Part of the leadership actor; used on its thread only.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/base/catalog_messages.h"
#include "actors/base/network_messages.h"
#include "actors/base/peer_table.h"
#include "actors/base/route_messages.h"
#include "actors/base/scheduler_messages.h"
#include "actors/base/watch_messages.h"
#include "actors/leader/membership_actor.h"
#include "actors/leader/turn_actor.h"

namespace caf {
class local_actor;
}

namespace skein {

// What each of them may start from.
struct TermStart {
  caf::local_actor& parent;
  std::string node_id;  // this manager's
  WorldPtr world;
  LeadLog log;
  LeadershipActor leadership;
  std::shared_ptr<const PeerTable> table;
  std::shared_ptr<const LeaderSeed> seed;
};

// Those to which other actors send messages of their own.
struct TermHandles {
  NetworksActor networks;
  SchedulerActor scheduler;
  MembershipActor membership;
  TurnActor turns;
  WatchActor watch;
  CatalogActor catalog;
  RoutesActor routes;
  serves<void(NodeSaid), void(Submit)> paths;
  serves<void(NodeSaid)> problems;  // null: this leader logs none
};

class TermActors {
 public:
  // What a row's start function returns. Without `actor`, this leader does not run it.
  struct Started {
    caf::actor_addr actor = {};
    serves<void(FoldedRecords)> follower = {};
    std::function<void(const Submit&)> take = {};
  };

  explicit TermActors(const TermStart& start);
  ~TermActors();
  TermActors(const TermActors&) = delete;
  TermActors& operator=(const TermActors&) = delete;

  const TermHandles& handles() const { return handles_; }
  void follow(const FoldedRecords& records) const;
  bool take(const Submit& submit) const;  // false: no row has this command

 private:
  TermHandles handles_;
  std::vector<Started> started_;  // in the order of the table
};

}  // namespace skein
