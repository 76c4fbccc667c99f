// Messages between the actors that propose records and the log: the middle of the write path in messages.h.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/base/caf_compat.h"
#include "events/base/ids.h"
#include "events/base/result.h"
#include "events/domain/decision.h"
#include "events/raft/membership.h"
#include "events/store/event_log.h"
#include "events/views/view.h"

namespace skein {

// One aggregate that a record changed, with what its followers need beside it.
struct FoldedChange {
  Change change;
  SpecPtr spec;  // of a task: the spec it was created with
};
struct FoldedRecord {
  RecordPtr record;
  std::vector<FoldedChange> changes;
  std::vector<ServicePtr> replaced = {};  // earlier states of the services that it updates or rolls back
};
using FoldedRecordPtr = std::shared_ptr<const FoldedRecord>;

// How a proposal ended. Errc::ok: committed and folded. outcome_unknown: the lead was lost with the proposal under way.
struct ProposalResult {
  std::uint64_t ticket = 0;
  Errc code = Errc::ok;
  std::string text;
  FoldedRecordPtr record;  // set when ok
};
using Proposer = serves<void(ProposalResult)>;

struct Propose {
  std::uint64_t ticket = 0;  // the proposer's own; comes back in the result
  std::shared_ptr<Decision> decision;
  Origin origin;
  Proposer proposer;
  Term term{};  // the lead it was decided in: refused in any other, whose log may hold what it did not see. 0: in any
};

// One manager more, less or raised; the decision may be empty.
struct ChangePeers {
  Propose propose;
  raft::MembershipChange change;
};
struct HandOver {};  // of the lead, to the manager that is best prepared; nothing if there is none
// Tells the log whether to hide values, and with which key. Sent before the first proposal of the term.
struct ValuePolicy {
  ClusterPtr cluster;
  std::string key_payload;  // of HiddenValuesKey
  bool has_had_backup = false;
  Term term;
};
using ProposalTaker = serves<void(Propose), void(ChangePeers), void(HandOver), void(ValuePolicy)>;
struct LeadLog {  // as the actors of one lead know it
  ProposalTaker actor;
  Term term;
};
struct LeadLost {
  Term term;
};

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ProposalResult)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Propose)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ChangePeers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::HandOver)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ValuePolicy)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LeadLost)
