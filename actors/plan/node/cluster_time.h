// ClusterTime: the time that one manager stamps records with and decides by (docs/dev/design/time.md).
//
// It runs with the machine's monotonic clock, so it does not jump when a wall clock is set. A follower takes it from
// the leader. A leader keeps it at the wall clocks on which a majority of the voters agree: it corrects a small
// difference by itself, and reports a larger one as a step, which the caller must log first.
// Pure: readings of the clocks are handed in.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "events/base/clock.h"

namespace skein::plan {

inline constexpr std::int64_t kClockTolerance_ns = 5 * kSecondNs;  // clocks that differ by less agree

// Both clocks of this machine at one moment.
struct ClockReading {
  std::int64_t wall_ns = 0;
  std::int64_t steady_ns = 0;
  std::int64_t offset_ns() const { return wall_ns - steady_ns; }
};

class ClusterTime {
 public:
  // A step is due after so many calls of lead() in a row have found it: one late message is no wrong clock.
  static constexpr int kTicksBeforeStep = 10;

  explicit ClusterTime(ClockReading now) : offset_ns_{now.offset_ns()} {}

  std::int64_t offset_ns() const { return offset_ns_; }  // the cluster's time minus the monotonic clock

  void heard(const std::string& peer, std::int64_t wall_ns, ClockReading now);  // 0: the message has no time
  void follow(std::int64_t leader_time_ns, ClockReading now);                   // likewise
  // `others`: the voters besides this manager.
  void without_leader(const std::vector<std::string>& others, ClockReading now);
  // The log's time goes on from its last record even if all clocks are behind it; a step corrects that.
  void begin_leading(std::int64_t last_record_ns, ClockReading now);
  // Once in each tick of a leader. Returns the step that is due, if any.
  std::optional<std::int64_t> lead(const std::vector<std::string>& others, ClockReading now);
  bool is_agreed() const { return is_agreed_; }  // in the last call of lead(), a majority had the cluster's time
  void step(std::int64_t by_ns);

 private:
  struct Sample {
    std::int64_t offset_ns = 0;  // the peer's wall clock minus this machine's monotonic clock
    std::int64_t at_ns = 0;      // monotonic
  };
  std::vector<std::int64_t> offsets(const std::vector<std::string>& others, ClockReading now) const;
  std::optional<std::int64_t> majority(const std::vector<std::string>& others, ClockReading now) const;
  void adjust(std::int64_t offset_ns, ClockReading now);

  std::int64_t offset_ns_;
  bool confirmed_ = false;  // by a leader or a majority; until then it is only this machine's clock at the start
  bool is_agreed_ = false;
  std::map<std::string, Sample> samples_;
  std::int64_t wanted_ns_ = 0;  // the offset that a step would lead to
  int wanted_ticks_ = 0;
};

}  // namespace skein::plan
