// The alarms actor: tells the receivers when problems begin and end.
//
// stands for   plan::AlarmSender, on the leader, for one term
// receives     FoldedRecords   those that change the cluster, secrets, problems or alarms
//              Submit          AddAlarmReceiver, RemoveAlarmReceiver, TestAlarmReceiver and SilenceAlarms
//              AlarmTaken      from the port
//              ProposalResult, AlarmsDue (its timer)
// sends        Propose to the log; messages to the port
// supervised   by leadership; ends with the term
// restarts as  the View says: the log has what each receiver was told
// invariants   one proposal is in flight at a time; without receivers it has no timer; a drill sends only tests
#pragma once
#include <cstdint>
#include <memory>
#include <string>

#include "actors/base/messages.h"
#include "actors/base/peer_table.h"

namespace caf {
class local_actor;
}

namespace skein {

struct AlarmTaken {
  std::string receiver;
  Result<void> result;
  bool is_test = false;
};
struct AlarmsDue {
  std::uint64_t timer = 0;
};
using AlarmsActor = serves<void(FoldedRecords), void(Submit), void(AlarmTaken), void(ProposalResult), void(AlarmsDue)>;

struct AlarmsArgs {
  std::string node_id;  // this manager's
  WorldPtr world;       // with a port for alarms
  LeadLog log;
  std::shared_ptr<const LeaderSeed> seed;
  std::shared_ptr<const PeerTable> table;
};

AlarmsActor spawn_alarms(caf::local_actor& parent, AlarmsArgs args);
bool concerns_alarms(const FoldedRecord& record);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AlarmTaken)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AlarmsDue)
