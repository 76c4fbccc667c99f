// The problems actor: knows what is wrong in the cluster, and logs when a problem begins and ends.
//
// stands for   plan::ProblemWatch, on the leader, for one term
// receives     FoldedRecords     every record
//              NodeSaid          what a node has found in itself
//              Submit            ReadProblems; answered after a round that begins later
//              ProblemsSurveyed  the status of volumes, routes or paths, in a round
//              ProblemsRead      what a round has read from the View
//              ProposalResult, ProblemsDue (its timer)
// sends        Propose to the log; ReadVolumeStatus, ReadRouteStatus and ReadPathStatus to their actors
// supervised   by leadership; ends with the term
// restarts as  the View says: problems that are logged are not logged again
// invariants   one round and one proposal at a time; a round reads only the services that have changed
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "actors/base/messages.h"
#include "actors/base/peer_table.h"

namespace caf {
class local_actor;
}

namespace skein {

struct ProblemRound;

struct ProblemsSurveyed {
  Outcome outcome;
};
struct ProblemsRead {
  std::shared_ptr<const ProblemRound> round;
};
struct ProblemsDue {
  std::uint64_t timer = 0;
};
using ProblemsActor = serves<void(FoldedRecords), void(NodeSaid), void(Submit), void(ProblemsSurveyed),
                             void(ProblemsRead), void(ProposalResult), void(ProblemsDue)>;

struct ProblemsArgs {
  std::string node_id;  // this manager's
  WorldPtr world;
  LeadLog log;
  std::shared_ptr<const LeaderSeed> seed;
  std::shared_ptr<const PeerTable> table;
  std::function<void(const Submit&)> volumes, routes, paths;  // pass a command to their actors; any thread
};

ProblemsActor spawn_problems(caf::local_actor& parent, ProblemsArgs args);
// Answers ReadProblems for a leader without that actor. It scans all tasks, and knows only what the state says.
Outcome problems_of_view(const View& view, const Command& command, WallTime now);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ProblemsSurveyed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ProblemsRead)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ProblemsDue)
