#include "runtime/system/stall_detector.h"

#include <pthread.h>
#include <sched.h>
#include <unistd.h>

#include <ctime>
#include <fstream>
#include <string>

namespace skein {
namespace {

constexpr std::chrono::milliseconds kShortPatience{400};
constexpr std::chrono::milliseconds kLongPatience{3000};
constexpr std::chrono::milliseconds kCpuWhileAsleep{4};  // in a period; a job that polls uses less

bool is_runnable(pid_t thread_id) {
  std::string line;
  std::getline(std::ifstream{"/proc/self/task/" + std::to_string(thread_id) + "/stat"}, line);
  const auto name_end = line.rfind(") ");
  return name_end != std::string::npos && line[name_end + 2] == 'R';
}

bool machine_is_busy() {
  double average = 0;
  int runnable = 0;
  std::ifstream{"/proc/loadavg"} >> average >> average >> average >> runnable;
  cpu_set_t usable;
  const int processors = ::sched_getaffinity(0, sizeof usable, &usable) == 0 ? CPU_COUNT(&usable) : CPU_SETSIZE;
  return runnable > processors;  // the caller is one of them
}

}  // namespace

std::chrono::milliseconds StallDetector::patience(std::chrono::nanoseconds since_progress) {
  return since_progress < kLongPatience && machine_is_busy() ? kLongPatience : kShortPatience;
}

void StallDetector::attach() {
  thread_id_ = ::gettid();
  ::pthread_getcpuclockid(::pthread_self(), &cpu_clock_);
}

std::chrono::milliseconds StallDetector::sample() {
  timespec now{};
  ::clock_gettime(cpu_clock_, &now);
  const auto cpu_time = std::chrono::seconds{now.tv_sec} + std::chrono::nanoseconds{now.tv_nsec};
  const bool asleep = samples_asleep_ >= 0 && cpu_time - cpu_time_ < kCpuWhileAsleep && !is_runnable(thread_id_);
  samples_asleep_ = asleep ? samples_asleep_ + 1 : 0;
  cpu_time_ = cpu_time;
  return samples_asleep_ * kPeriod;
}

}  // namespace skein
