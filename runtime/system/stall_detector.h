// StallDetector: decides from periodic samples whether the job on a thread hangs.
//
// A thread that computes, or waits for a processor, does not hang. A thread that sleeps may be waiting for a program
// that is merely slow, so it gets more time while the machine is busy and other jobs of its pool still finish.
// Source: proc(5), /proc/PID/task/TID/stat and /proc/loadavg.
#pragma once
#include <sys/types.h>

#include <chrono>

namespace skein {

class StallDetector {
 public:
  static constexpr std::chrono::milliseconds kPeriod{200};

  // How long a job may sleep. `since_progress` is the time since a job of the pool last finished.
  static std::chrono::milliseconds patience(std::chrono::nanoseconds since_progress);

  // Called by the thread that is to be sampled.
  void attach();
  // Forgets the samples, because a new job begins.
  void reset() { samples_asleep_ = -1; }
  // Call once in each period. Returns for how long the thread has been asleep, not counting brief wake-ups.
  std::chrono::milliseconds sample();

 private:
  pid_t thread_id_ = 0;
  clockid_t cpu_clock_ = 0;
  std::chrono::nanoseconds cpu_time_{0};
  int samples_asleep_ = -1;  // -1: not sampled yet
};

}  // namespace skein
