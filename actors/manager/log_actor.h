// The log actor: this manager's part in consensus.
//
// stands for   the replicated log on this node; hosts the Raft machine and keeps its persistence contract
// receives     Propose           from aggregates' actors: one decision, to become one record
//              ChangePeers       from the membership actor: the same, and one manager more, less or raised
//              HandOver          another manager is to lead: this one stops, is demoted, or has repaired payloads
//              ValuePolicy       whether records hide the values that may be passwords (value_hider.h)
//              AskBarrier        who is answered once all that was acknowledged before is folded here
//              LogBegins         from the retention actor: which records were dropped, for catching up
//              ManagerWarning    from the retention actor: passed on to the leader, for `skein status`
//              PayloadNotRead    from any reader: starts a repair (payload_repair.h)
//              GroupPersisted    from the disk: the group handed to it is durable (or could not be written)
//              FromPeers         from the wire: what other managers' Rafts say
//              PeerHungUp        from the wire: the connection of another manager broke
//              RaftTick, StandNow   from itself; DoneBeside, what follows work on the disk's second thread
// sends        Committed         to the view actor, in log order, each record once
//              ProposalResult    to a proposer only when its proposal is refused or its outcome became unknown;
//                                a commit is told by the leadership actor, after the fold
//              StateReplaced     to the view actor, when a snapshot takes the place of records that are not here
//              LeadLost          to the view actor, which passes it on in order
//              Raft's messages, through the PeerWire; what it knows of the managers, into the PeerTable
// supervised   by the root; its end ends the process (the state is in the log)
// restarts as  whatever the EventLog holds; committed records after `applied` are handed out again
// invariants   one group at the disk at a time; a proposal is answered once; never timed out into "failed"
//
// Who lacks much of the log gets the state first, then what came since, then the older records (catch_up.h).
//
// A leader that is gone is missed by its heartbeats after half a second to one. When its process ends, the wire notices
// at once (PeerHungUp): the remaining voters then campaign at once, in turn.
//
// A disk that is full is a fault that passes: the group is tried again, new proposals are refused meanwhile, those
// under way are told "outcome unknown". The lead goes to another manager if there is one; a single one takes it again
// in a new term once there is room, whose actors start from the log: nothing that was refused meanwhile stays undone.
// Any other failure of the log stops the process with the reason.
#pragma once
#include <chrono>
#include <functional>
#include <memory>

#include "actors/base/peer_table.h"
#include "actors/base/view_messages.h"
#include "actors/manager/log_disk.h"
#include "actors/manager/log_messages.h"
#include "actors/ports/peer_wire.h"
#include "events/raft/config.h"
#include "events/store/log_level.h"

namespace caf {
class actor_system;
}

namespace skein {

class ClusterClock;

inline constexpr std::chrono::milliseconds kRaftTick{100};

struct LogArgs {
  raft::Config raft;
  raft::Recovered recovered;
  const EventLog* log = nullptr;  // outlives the actor
  LogDisk* disk = nullptr;        // likewise: its disk
  PeerWire* peers = nullptr;      // likewise; null: there are no other managers
  std::shared_ptr<PeerTable> table;
  ViewActor view;
  WorldPtr world;
  ClusterClock* clock = nullptr;                      // that of `world`, which owns it; this actor sets it
  std::uint32_t log_level_in_force = 0;               // by the View it starts from (events/store/log_level.h)
  std::uint32_t log_level = kLogLevel;                // what this manager can read
  std::function<void(const Refusal&)> give_up;        // the log can no longer be trusted or written: ends the process
  std::function<void(const View&)> on_repaired = {};  // on the view actor, after payloads were repaired; may be empty
};

LogActor spawn_log(caf::actor_system& system, LogArgs args);

}  // namespace skein
