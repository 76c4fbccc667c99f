// The day of samples that a node keeps, and the files that it reads them from.
#include "runtime/node/usage/usage_history.h"

#include <gtest/gtest.h>

#include <string>

#include "events/domain/usage_steps.h"
#include "runtime/node/usage/usage_metrics.h"

namespace skein {
namespace {

NodeUsage series_in(const UsageHistory& history, const std::string& service, const std::string& task,
                    std::int64_t span_ns, std::int64_t now_ns) {
  UsageRequest request;
  request.set_service_id(service);
  request.set_task_id(task);
  request.set_span_ns(span_ns);
  NodeUsage out;
  history.write_to(out, request, now_ns);
  return out;
}

TEST(UsageHistoryTest, AStepIsTheMeanOfItsSamplesByTheirLength) {
  UsageHistory history;
  history.add(30 * kSecondNs, 30 * kSecondNs, {1, 100}, {}, {});
  history.add(40 * kSecondNs, 10 * kSecondNs, {5, 500}, {}, {});
  const NodeUsage node = series_in(history, "", "", usage::kFineSpanNs, 40 * kSecondNs);
  ASSERT_EQ(node.points_size(), 1);
  EXPECT_FLOAT_EQ(node.points(0).cpu_cores(), 2);
  EXPECT_EQ(node.points(0).memory_bytes(), 200U);
}

TEST(UsageHistoryTest, AServiceKeepsItsDayWhileItsTasksDisplaceEachOther) {
  UsageHistory history;
  const std::int64_t minutes = 3000, now_ns = minutes * usage::kFineStepNs;
  for (std::int64_t minute = 1; minute <= minutes; ++minute)
    history.add(minute * usage::kFineStepNs, usage::kFineStepNs, {}, {{"web", {1, 1}}},
                {{std::to_string(minute), {1, 1}}});
  EXPECT_EQ(series_in(history, "web", "", usage::kCoarseSpanNs, now_ns).points_size(), 288);
  EXPECT_EQ(series_in(history, "web", "", usage::kFineSpanNs, now_ns).points_size(), 60);
  EXPECT_EQ(series_in(history, "", "2001", usage::kCoarseSpanNs, now_ns).points_size(), 1);
  EXPECT_EQ(series_in(history, "", "2000", usage::kCoarseSpanNs, now_ns).points_size(), 0);
}

TEST(UsageHistoryTest, AClockThatIsSetBackDropsTheFuture) {
  UsageHistory history;
  for (const std::int64_t minute : {10, 50, 20}) history.add(minute * usage::kFineStepNs, kSecondNs, {}, {}, {});
  const NodeUsage node = series_in(history, "", "", usage::kFineSpanNs, 20 * usage::kFineStepNs);
  ASSERT_EQ(node.points_size(), 2);
  EXPECT_EQ(node.points(1).at_ns(), 20 * usage::kFineStepNs);
}

TEST(UsageHistoryTest, PressureIsReadFromTheContainersOwnGroup) {
  EXPECT_EQ(unified_cgroup_folder("0::/skein/abc/init.scope\n", "abc"), "/sys/fs/cgroup/skein/abc");
  EXPECT_EQ(unified_cgroup_folder("0::/other\n", "abc"), "");
  const PressureTotals totals =
      parse_pressure("some avg10=0.00 total=2500000\nfull avg10=0.00 total=500000\n").value_or(PressureTotals{});
  EXPECT_DOUBLE_EQ(totals.some, 2.5);
  EXPECT_DOUBLE_EQ(totals.full, 0.5);
  EXPECT_FALSE(parse_pressure("").has_value());
}

}  // namespace
}  // namespace skein
