// AlarmPort: carries a message to a receiver of alarms (runtime/alarms). No text of an error has a part of the address
// other than its host.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "events/proto/alarms.pb.h"

namespace skein {

struct AlarmNews {
  Alarm alarm;
  std::vector<Problem> problems = {};  // the cause first; none: the alarm is over
  std::optional<Alarm> former = {};    // as the receiver knows it; none: it does not
  bool is_over() const { return problems.empty(); }
};

struct AlarmMessage {
  AlarmReceiver::Type type = AlarmReceiver::WEBHOOK;
  std::string address;  // secret
  std::string cluster_id, cluster_name;
  WallTime now;
  std::vector<AlarmNews> news;  // none for a heartbeat, and one for PagerDuty
  bool is_test = false;
};

class AlarmPort {
 public:
  virtual ~AlarmPort() = default;
  // Does no I/O. Refused (invalid), with the form that this type needs.
  virtual Result<void> check(AlarmReceiver::Type type, const std::string& address) const = 0;
  // Returns at once. `done` is called on another thread, within a time limit; never after the manager has stopped.
  virtual void send(AlarmMessage message, std::function<void(Result<void>)> done) = 0;
};

}  // namespace skein
