// From the logged problems to what a receiver has not been told yet. Pure.
//
// Problems with one cause are one alarm: a node that is down with all that is missing because of it, or the failures
// of one service. A receiver is told when an alarm begins, when it hits a further object or becomes critical, and when
// all its problems are over.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "actors/ports/alarm_port.h"

namespace skein::plan {

struct AlarmState {
  std::map<std::string, AlarmNews> present;  // by id: the alarms that the receiver is to have open
  std::vector<AlarmNews> due;                // critical ones first
};
// A silence holds beginnings back, but no ends.
AlarmState alarms_for(const AlarmReceiver& receiver, const Alarms& all, const ProblemList& problems, WallTime now);

}  // namespace skein::plan
