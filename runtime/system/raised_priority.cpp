#include "runtime/system/raised_priority.h"

#include <sched.h>
#include <sys/resource.h>

namespace skein {
namespace {

constexpr int kRaisedNice = -5;
constexpr sched_param kNoRealTime{.sched_priority = 0};

}  // namespace

// On Linux, the id 0 means the calling thread in all these calls.
RaisedPriority::RaisedPriority()
    : is_raised_{::sched_getscheduler(0) == SCHED_OTHER && ::getpriority(PRIO_PROCESS, 0) == 0 &&
                 ::setpriority(PRIO_PROCESS, 0, kRaisedNice) == 0} {
  if (is_raised_) ::sched_setscheduler(0, SCHED_OTHER | SCHED_RESET_ON_FORK, &kNoRealTime);
}

RaisedPriority::~RaisedPriority() {
  if (!is_raised_) return;
  ::setpriority(PRIO_PROCESS, 0, 0);
  ::sched_setscheduler(0, SCHED_OTHER, &kNoRealTime);
}

}  // namespace skein
