// Problems: what the log says is wrong. Beside the state: both events are ignorable, and no digest covers them.
//
//   (leader)   ProblemBegan   a problem has lasted for its delay, or has become critical
//   (leader)   ProblemEnded   it has been absent for its delay
//   AcknowledgeProblems -> ProblemEnded
//
// Pure; any thread. Design: docs/dev/design/problems.md.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "events/domain/decision.h"

namespace skein::problems {

// The codes that a node may report of itself.
inline constexpr std::string_view kDiskLow = "node-disk-low";
inline constexpr std::string_view kDiskFilling = "node-disk-filling";
// The codes that a manager may report of itself.
inline constexpr const char* kLostPayloads = "manager-payloads";
inline constexpr const char* kRetentionFails = "manager-retention";
inline constexpr const char* kNoReserve = "manager-log-space";

inline constexpr const char* kReceiverFails = "alarm-receiver";  // its detail is the receiver's name

std::string key_of(const Problem& problem);  // equal for the same problem; begins with the object's id
Event began(Problem problem);
Event ended(Problem problem);
// For the record of `opened`: the failover has lost writes, or may have.
Event data_lost(const ClusterVolume& volume, const VolumeOpened& opened, WallTime now);
// Refused: no problem of this name needs an acknowledgement.
Result<Decision> decide(const ProblemList& open, const Command& command, const DecideContext& context);
void evolve(ProblemList& open, const Event& event, const RecordHead& head);  // in the order of their keys
const Problem* of_event(const Event& event);                                 // nullptr: the event is of another kind
void sort_for_people(std::vector<Problem>& problems);  // critical ones first, then by kind, name and code

}  // namespace skein::problems
