// What the log actor is told, besides proposals (messages.h): by the disk, by other managers, by who wants to read.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/base/messages.h"
#include "actors/manager/read_queue.h"
#include "events/raft/message.h"
#include "events/raft/ready.h"

namespace skein {

struct GroupPersisted {
  raft::Persisted persisted;
  Result<void> outcome;
};
struct RaftTick {};
struct PumpNow {};  // behind all that is in the mailbox: what that asks for goes out together
struct FromPeers {
  std::shared_ptr<std::vector<raft::Message>> messages;  // the receiver's to take
};
struct PeerHungUp {
  std::string node_id;
};
struct StandNow {  // the leader is gone: time to try for the lead
  std::uint64_t generation = 0;
  Term since;  // in which that was planned
};
struct DoneBeside {  // what follows here after work on another thread, such as the disk's second
  std::function<void()> then;
};
struct LogBegins {  // from the retention actor
  DroppedRecords dropped;
  bool lacks_state = false;  // the snapshot with which the log begins is to be fetched from another manager
};
struct ManagerWarning {  // a problem of this manager that does not keep it from taking part
  std::string code;
  std::string why;  // empty: it has ended
};
struct PayloadNotRead {
  std::string digest;
};
struct AskBarrier {
  ReadQueue::Done done;  // called once, from any thread
};

using LogActor =
    serves<void(Propose), void(ChangePeers), void(HandOver), void(ValuePolicy), void(GroupPersisted), void(RaftTick),
           void(PumpNow), void(FromPeers), void(PeerHungUp), void(StandNow), void(DoneBeside), void(AskBarrier),
           void(LogBegins), void(ManagerWarning), void(PayloadNotRead)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::GroupPersisted)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RaftTick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::PumpNow)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::FromPeers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::PeerHungUp)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::StandNow)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::DoneBeside)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AskBarrier)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LogBegins)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ManagerWarning)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::PayloadNotRead)
