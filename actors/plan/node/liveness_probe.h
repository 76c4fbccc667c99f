// ProbedMachine: decides when to probe another machine's kernel (MachineProber), and whether the machine answers.
//
//   answers   probed once a period. After a probe without an answer for kPatience_ns, more follow quickly
//   silent    `enough` probes in a row had no answer; probing goes on, later at longer intervals
//   open      probed quickly until one of the other two is found
//
// If answers were late recently, it waits twice that long for the first one, so a slow link is not found silent again.
// It counts probes instead of time: if the prober itself was stopped or starved, the answers are there when it goes on.
// If one packet in five is lost each way, 36 probes in 100 have no answer, and ten in a row 4 times in 100,000. Pure:
// the caller passes the time, from a monotonic clock. Source: SWIM (Das, Gupta, Motivala 2002), direct probes.
#pragma once
#include <cstdint>

namespace skein::plan {

class ProbedMachine {
 public:
  static constexpr std::int64_t kPatience_ns = 100'000'000;
  static constexpr std::int64_t kHurry_ns = 30'000'000;         // between probes while the finding is open or in doubt
  static constexpr std::int64_t kSilentPause_ns = 100'000'000;  // between probes of a silent machine
  static constexpr std::int64_t kLongPause_ns = 1'000'000'000;  // the same after about ten seconds of silence
  static constexpr std::int64_t kTogether_ns = 10'000'000;      // probes this early, to save wake-ups
  static constexpr int kEnough = 10;
  static constexpr std::int64_t kLateMax_ns =
      2'000'000'000;  // a later answer ended a cut, and says nothing of the link

  enum class Finding : unsigned char { open, answers, silent };

  ProbedMachine(std::int64_t period_ns, int enough, std::int64_t now_ns, std::int64_t late_ns = 0)
      : period_ns_{period_ns}, enough_{enough}, next_ns_{now_ns}, late_ns_{late_ns} {}

  void set_period(std::int64_t period_ns) { period_ns_ = period_ns; }
  void look_anew(std::int64_t now_ns);                        // sets the finding to open
  void answered(std::int64_t asked_ns, std::int64_t now_ns);  // the probe that was sent at `asked_ns`
  void could_not_ask(std::int64_t now_ns);  // the probe was not sent; the next one follows a period later
  // If a probe is due, returns true, and the caller sends it. Call it at next_ns(), after answered().
  bool ask(std::int64_t now_ns);

  std::int64_t next_ns() const { return next_ns_; }
  Finding finding() const { return finding_; }
  std::int64_t late_ns() const { return late_ns_; }  // how long recent answers took, at least
  bool answered_before() const { return answered_ns_ != 0; }
  std::int64_t answered_ns() const { return answered_ns_; }       // when the last answered probe was sent; 0: none
  std::int64_t unanswered_since_ns() const { return since_ns_; }  // the first probe without an answer since; 0: none

 private:
  std::int64_t pause_ns() const;

  std::int64_t period_ns_;
  int enough_;
  std::int64_t next_ns_;
  Finding finding_ = Finding::open;
  int unanswered_ = 0;  // probes in a row without an answer
  std::int64_t asked_ns_ = 0;
  std::int64_t since_ns_ = 0;
  std::int64_t answered_ns_ = 0;
  std::int64_t looked_ns_ = 0;  // when a probe was last found unanswered
  std::int64_t late_ns_;
};

}  // namespace skein::plan
