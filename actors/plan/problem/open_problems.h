// OpenProblems: the problems of this moment, and which of them the log has. It decides when an event is due.
//
// A problem is logged when it has been present for some time without a break, and its end when it has been absent for
// some time. So a problem that comes and goes is one problem, or none. Pure: times are handed in.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/base/clock.h"
#include "events/proto/events.pb.h"

namespace skein::plan {

inline constexpr std::int64_t kProblemBeginsAfter_ns = 30 * kSecondNs;
inline constexpr std::int64_t kUrgentProblemAfter_ns = 8 * kSecondNs;  // longer than one restart of a task takes
inline constexpr std::int64_t kProblemEndsAfter_ns = 15 * kSecondNs;
inline constexpr std::size_t kLoggedProblemsMax = 1000;  // further ones wait; each stored state has all of them
inline constexpr std::size_t kProblemEventsMax = 100;    // in one record

class OpenProblems {
 public:
  // `logged`: View::problems(). They end after the delay unless a source finds them, or they need an acknowledgement.
  OpenProblems(const std::vector<Problem>& logged, std::int64_t now_ns);

  // All problems that `source` has; they replace its former ones.
  void set(const std::string& source, std::vector<Problem> found, std::int64_t now_ns);
  std::vector<Problem> present() const;
  std::vector<std::string> object_ids() const;  // of the problems that are present or logged

  // The same events are due until follow() has seen them.
  std::vector<Event> due(std::int64_t now_ns) const;
  std::int64_t next_due_ns() const;                            // 0: nothing waits
  void follow(const Event& event);                             // of the log
  void set_urgent(bool is_urgent) { is_urgent_ = is_urgent; }  // critical ones are then logged sooner, for alarms
  bool is_urgent() const { return is_urgent_; }
  void restart_delays(std::int64_t now_ns);  // after a step of the clock

 private:
  struct Entry {
    Problem problem;  // as it was last found
    bool is_present = false;
    bool is_logged = false;
    Problem::Severity logged_severity = Problem::WARNING;
    std::int64_t changed_ns = 0;  // when it last came, went or changed its severity
    std::int64_t urgent_ns = 0;   // when it is due if it is critical, and those are urgent

    bool has_room(std::size_t logged) const { return is_logged || logged < kLoggedProblemsMax; }
  };
  using Entries = std::map<std::string, Entry>;
  void settle(Entries::iterator entry);
  std::int64_t due_ns(const Entry& entry) const;

  Entries entries_;                                       // by key
  std::map<std::string, std::set<std::string>> sources_;  // keys that are present
  std::set<std::string> waiting_;                         // keys of which the log says something else
  std::size_t logged_ = 0;
  std::int64_t began_ns_ = 0;  // of this leader
  bool is_urgent_ = false;
};

}  // namespace skein::plan
