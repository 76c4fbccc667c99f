// Alarms: the receivers, what they have been told, and silences. Beside the state: no digest covers them.
//
//   AddAlarmReceiver    -> AlarmReceiverAdded
//   RemoveAlarmReceiver -> AlarmReceiverRemoved
//   SilenceAlarms       -> AlarmsSilenced
//   (leader)               AlarmsSent, AlarmReceiverFailed
//
// Pure; any thread. Design: docs/dev/design/alarms.md.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "events/domain/decision.h"

namespace skein::alarms {

inline constexpr std::uint32_t kLevel = 3;  // of the log: an older manager would skip these events, and lack the state
inline constexpr int kReceiversMax = 20, kSilencesMax = 1000;

std::string type_name(AlarmReceiver::Type type);  // "slack"
std::optional<AlarmReceiver::Type> type_named(std::string_view name);
const AlarmReceiver* find(const Alarms& state, std::string_view name);  // null: there is none
bool is_silenced(const Alarms& state, const Problem& problem, WallTime now);

// Refused: a name that cannot be typed or is taken, no such receiver, a silence of more than 30 days, too many.
Result<Decision> decide(const Alarms& state, const Command& command, WallTime now);
Event event_of(const std::string& receiver);  // without a body
bool is_about_alarms(const Event& event);
// Folding an event of the leader again changes nothing.
void evolve(Alarms& state, const Event& event, const RecordHead& head);

}  // namespace skein::alarms
