// The forwarder actor: keeps each command given to this manager until its caller has an answer.
//
// stands for   the way from any manager to the leader
// receives     Submit            from this node's clients: to be forwarded to the leader, wherever it is
//              Forwarded         from another manager's forwarder: carried out here or not at all
//              CommandAnswered   from the leadership actor here, or from another manager by the wire
//              ForwarderTick     from itself while a command waits: check again who leads
// sends        Submit to the leadership actor; AskBarrier to the log actor; commands to the leader through the PeerWire
// supervised   by the root
// restarts as  nothing: callers were told that the outcome is unknown
// invariants   a command is answered once. It keeps its id when it is sent to the next leader: the log remembers what
//              was carried out, so that happens once, and the next leader gives the same outcome. An accepted
//              command is answered when this manager has folded it, too
//
// A command that certainly was not taken is refused (unavailable, kNoLeader) when there is no hope for a leader, or
// after kNotTakenTime; one that may have been taken ends as "outcome unknown, command ID" after kUnknownTime. While too
// few managers can write the log, new commands are refused at once with the reason (exhausted), and those under way end
// after kBlockedTime. Status queries write nothing, so they still reach the leader.
#pragma once
#include <chrono>
#include <memory>
#include <string>

#include "actors/base/peer_table.h"
#include "actors/base/view_messages.h"
#include "actors/manager/log_messages.h"
#include "actors/ports/peer_wire.h"

namespace caf {
class actor_system;
}

namespace skein {

inline constexpr std::chrono::seconds kNotTakenTime{10};
inline constexpr std::chrono::seconds kBlockedTime{3};   // the disk may have room again in a moment
inline constexpr std::chrono::seconds kUnknownTime{20};  // a leader gives its disk 10 s, then another is elected

struct Forwarded {
  Submit submit;
};
struct CommandAnswered {
  std::uint64_t command = 0;
  std::uint64_t attempt = 0;
  Outcome outcome;
};
struct ForwarderTick {
  std::uint64_t timer = 0;
};
using ForwarderActor = serves<void(Submit), void(Forwarded), void(CommandAnswered), void(ForwarderTick)>;

struct ForwarderArgs {
  std::string node_id;
  LeadershipActor leadership;
  ViewActor view;
  PeerWire* peers = nullptr;  // null: there are no other managers
  std::shared_ptr<const PeerTable> table;
  LogActor log = {};  // needed with `peers`
};

ForwarderActor spawn_forwarder(caf::actor_system& system, ForwarderArgs args);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Forwarded)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::CommandAnswered)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ForwarderTick)
