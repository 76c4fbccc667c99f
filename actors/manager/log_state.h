// LogState: the data of the log actor (log_actor.h). Only that actor uses it.
#pragma once
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/manager/catch_up.h"
#include "actors/manager/log_actor.h"
#include "actors/manager/payload_attacher.h"
#include "actors/manager/peer_health.h"
#include "actors/manager/value_hider.h"
#include "actors/manager/waiting_proposals.h"
#include "events/raft/raft.h"
#include "events/store/log_level.h"

namespace skein {

struct LogState {
  static inline const char* name = "log";
  LogArgs args;
  std::unique_ptr<Rng> rng;
  std::optional<raft::Raft> raft;
  WaitingProposals waiting;
  std::list<Propose> postponed;              // of the leader's actors, while Raft takes no proposals
  std::shared_ptr<const AppendGroup> group;  // at the disk
  raft::Persisted group_mark;
  unsigned group_ticks = 0;             // how long it has been there
  std::shared_ptr<View> group_view;     // what the log goes on from once this group is durable
  std::function<void()> group_durable;  // then whoever sent that is told; may be empty
  std::vector<raft::Message> promises;  // to be sent once the group is durable
  Term leading;                         // 0: not leading
  LogIndex epoch_began;                 // while leading (PeersNow)
  bool replaced = false;                // by a new cluster, and the operator's log says so
  std::string disk_full;                // why; empty: it is not
  std::string trouble;                  // as the view was last told
  std::optional<PayloadAttacher> mail;
  ValueHider values;
  PeerHealth heard;
  ReadQueue reads;
  std::string membership;  // as the wire was last told, in Raft's bytes
  std::unique_ptr<CatchUpHost> host;
  std::optional<CatchUp> catch_up;
  Restored restored;                  // not yet in a group: the log's new beginning
  std::uint32_t log_level = 0;        // in force
  std::uint32_t log_level_asked = 0;  // proposed, in this term
  bool lacks_settings = false;        // the cluster has no entry for some that a new one has
  bool has_reserve = true;            // of disk space, as the other managers were last told
  bool refused_for_space = false;     // a proposal, in this term, because most managers have none
  unsigned ticks_without_reserve = 0;
  bool pump_queued = false;
  unsigned hasty_tries = 0;
  std::uint64_t hasty = 0;  // generation of StandNow

  // From then on the log may hold what only managers of this level can read.
  void follow_log_level(std::uint32_t level) {
    log_level = level;
    if (level > args.log_level) args.give_up({Errc::fault, kLogTooNew});
  }
};

using LogSelf = LogActor::stateful_pointer<LogState>;

}  // namespace skein
