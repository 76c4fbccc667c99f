// Long readings of the log: what their callers are told, and how they end them.
#include "actors/ports/log_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <vector>

#include "actors/manager/log_tail.h"
#include "actors/manager/past/log_replay.h"
#include "events/store/memory_log.h"
#include "tests/support/history.h"

namespace skein {
namespace {

using testing::ElementsAre;

TEST(LogMeterTest, CallsItsWatchFiveTimesASecondAtMost) {
  std::vector<LogProgress> told;
  const LogWatch watch{.progress = [&told](const LogProgress& now) { told.push_back(now); }};
  LogMeter meter{watch};
  const auto began = std::chrono::steady_clock::now();
  meter.begin("records", 1000);
  std::uint64_t counted = 0;
  while (told.size() < 3 && meter.add(2)) counted += 2;
  EXPECT_GE(std::chrono::steady_clock::now() - began, std::chrono::milliseconds{400});
  EXPECT_EQ(told.front(), (LogProgress{"records", 0, 1000}));
  EXPECT_EQ(told.back(), (LogProgress{"records", counted, 1000}));
}

TEST(LogMeterTest, EndsWhatItsWatchHasStopped) {
  bool gone = false;
  const LogWatch watch{.stopped = [&gone] { return gone; }};
  LogMeter meter{watch};
  meter.begin("records", 1000);
  EXPECT_TRUE(meter.add(1));
  gone = true;
  while (meter.add(1)) {
  }
  EXPECT_FALSE(meter.add(1));
}

TEST(ReplayTest, TellsHowManyRecordsThereAreAndEndsEarly) {
  MemoryLog log;
  AppendGroup group;
  History history{1};
  for (int i = 0; i < 5; ++i) {
    auto record = std::make_shared<Record>(history.next(1));
    record->set_digest(chain_digest(i == 0 ? chain_start() : group.records.back()->digest(), *record));
    group.records.push_back(std::move(record));
  }
  ASSERT_TRUE(log.append(group));
  std::vector<LogProgress> told;
  LogWatch watch{.progress = [&told](const LogProgress& now) { told.push_back(now); }};
  ASSERT_TRUE(replay_all(log, log.last(), watch));
  ASSERT_TRUE(verify_chain(log, log.last(), watch));
  EXPECT_THAT(told, ElementsAre(LogProgress{"records", 0, 5}, LogProgress{"records", 0, 5}));
  watch.stopped = [] { return true; };
  const auto replayed = replay_all(log, log.last(), watch);
  ASSERT_FALSE(replayed);
  EXPECT_EQ(replayed.refusal().code, Errc::unavailable);
}

}  // namespace
}  // namespace skein
