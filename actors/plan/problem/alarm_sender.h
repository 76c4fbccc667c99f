// AlarmSender: which message goes to which receiver next, and what the log is told of it.
//
// A receiver gets one message at a time, again and again until it has taken it. What it has taken counts at once, and
// is logged afterwards; so only a leader that dies in between causes a repetition. Pure: times are handed in.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/ports/alarm_port.h"
#include "events/domain/decision.h"
#include "events/views/view.h"

namespace skein::plan {

class AlarmSender {
 public:
  using ReadPayload = std::function<Result<Payload>(const std::string& digest)>;
  explicit AlarmSender(ReadPayload read) : read_{std::move(read)} {}

  void follow(const Change& change);  // the cluster, secrets, problems and alarms; it ignores others
  void on_clock_step();
  const Alarms& logged() const { return *logged_; }
  Result<std::string> address_in(const std::string& secret) const;

  struct Step {
    std::vector<std::pair<std::string, AlarmMessage>> messages;  // by receiver; each needs on_result()
    std::int64_t wake_ns = 0;                                    // 0: only a change causes more
  };
  // `may_beat`: the cluster can log problems, so a heartbeat means something.
  Step step(WallTime now, bool may_beat);
  void on_result(const std::string& receiver, const Result<void>& result, WallTime now);

  Result<AlarmMessage> test_message(const std::string& receiver, WallTime now) const;
  // Of a test, or of a check of its address.
  void on_test(const std::string& receiver, const Result<void>& result);

  const std::vector<Event>& unlogged() const { return unlogged_; }
  void forget_unlogged(std::size_t count);  // the first ones, which are in the log now

 private:
  struct Sending {
    bool is_busy = false;
    std::vector<AlarmNews> under_way;
    std::map<std::string, Alarm> untold;  // beginnings that it has not taken; their ends are sent, too
    int failures = 0;
    std::int64_t not_before_ns = 0, repeat_at_ns = 0;
  };
  Alarms present() const;  // with `unlogged_`
  AlarmMessage message_for(const AlarmReceiver& receiver, WallTime now) const;
  // Returns when to look again; 0: never.
  std::int64_t step(const AlarmReceiver& receiver, const Alarms& all, WallTime now, Step& out);
  std::vector<AlarmNews> news_for(const AlarmReceiver& receiver, const Alarms& all, WallTime now);

  ReadPayload read_;
  std::string cluster_id_;
  std::shared_ptr<const Alarms> logged_ = std::make_shared<Alarms>();
  std::shared_ptr<const ProblemList> problems_ = std::make_shared<ProblemList>();
  std::map<std::string, std::string> secrets_;  // digests of their payloads, by name
  std::map<std::string, Sending> sending_;      // by receiver
  std::vector<Event> unlogged_;
};

}  // namespace skein::plan
