// Not among the unit tests, because it needs root.
#include "runtime/system/raised_priority.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/resource.h>

#include "runtime/system/work_pool.h"

namespace skein {
namespace {

int nice_of_thread() { return ::getpriority(PRIO_PROCESS, 0); }

TEST(RaisedPriority, EndsWithItsScopeAndIsNotInherited) {
  on_scratch_thread([] {
    ASSERT_EQ(::setpriority(PRIO_PROCESS, 0, 0), 0);
    {
      const RaisedPriority priority;
      EXPECT_EQ(nice_of_thread(), -5);
      EXPECT_EQ(on_scratch_thread(nice_of_thread), 0);
    }
    EXPECT_EQ(nice_of_thread(), 0);
    EXPECT_EQ(::sched_getscheduler(0), SCHED_OTHER);
  });
}

TEST(RaisedPriority, LeavesAnotherNiceValueAlone) {
  for (const int chosen : {-10, 10})
    on_scratch_thread([chosen] {
      ASSERT_EQ(::setpriority(PRIO_PROCESS, 0, chosen), 0);
      const RaisedPriority priority;
      EXPECT_EQ(nice_of_thread(), chosen);
      EXPECT_EQ(on_scratch_thread(nice_of_thread), chosen);
    });
}

TEST(RaisedPriority, LeavesAnotherPolicyAlone) {
  on_scratch_thread([] {
    const sched_param none{.sched_priority = 0};
    ASSERT_EQ(::sched_setscheduler(0, SCHED_BATCH, &none), 0);
    const int before = nice_of_thread();
    {
      const RaisedPriority priority;
      EXPECT_EQ(nice_of_thread(), before);
    }
    EXPECT_EQ(::sched_getscheduler(0), SCHED_BATCH);
  });
}

}  // namespace
}  // namespace skein
