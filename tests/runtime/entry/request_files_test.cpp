// The stored requests: searches in pages against a plain list, the budget, and percentiles against sorted times.
#include "runtime/entry/request_files.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <vector>

#include "events/base/rng.h"
#include "events/domain/request_figures.h"
#include "runtime/system/system_ports.h"

namespace skein::entry {
namespace {

class RequestFilesTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(folder.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(folder); }

  // Request n has the path /n, and ends n milliseconds after `first_ms`.
  void serve(RequestFiles& files, int count) {
    for (std::string lines; count > 0; --count) {
      const std::size_t number = statuses.size();
      statuses.push_back(rng.below(10) == 0 ? 503 : 200);
      lines += fmt::format("{}\t{}\t7\t2\t99\t--\t10.0.0.1\tGET\tweb.\tt1_80\thttp\t/{}\ta.test\t-\n",
                           first_ms + static_cast<std::int64_t>(number), statuses.back(), number);
      if (count > 1 && rng.below(100) != 0) continue;
      ASSERT_TRUE(files.append(lines, clock.now()));
      lines.clear();
    }
  }
  // Newest first. `last`: the last page.
  std::vector<std::size_t> search_all(RequestSearch search) {
    std::vector<std::size_t> numbers;
    for (int page = 0; page < 100'000 && (page == 0 || last.next() != 0); ++page) {
      last = search_requests(folder, search);
      for (const LoggedRequest& request : last.requests()) numbers.push_back(std::stoul(request.path().substr(1)));
      search.set_before(last.next());
    }
    return numbers;
  }

  std::string folder = "/tmp/skein-requests-XXXXXX";
  SystemClock clock;
  const std::int64_t first_ms = clock.now().ns / 1'000'000 - 3'600'000;
  SeededRng rng{1};
  std::vector<std::uint32_t> statuses;
  FoundRequests last;
};

TEST_F(RequestFilesTest, PagesFindEachRequestOnce) {
  RequestFiles files{folder, {1 << 20, 600 * kSecondNs}};
  serve(files, 8000);
  for (int round = 0; round < 30; ++round) {
    const std::size_t from = rng.below(8000), to = from + rng.below(5000);
    RequestSearch search;
    search.set_limit(static_cast<std::uint32_t>(1 + rng.below(300)));
    search.mutable_filter()->set_since_ns((first_ms + static_cast<std::int64_t>(from)) * 1'000'000);
    search.mutable_filter()->set_until_ns((first_ms + static_cast<std::int64_t>(to)) * 1'000'000);
    if (round % 2 == 0) search.mutable_filter()->add_statuses(5);
    std::vector<std::size_t> expected;
    for (std::size_t number = std::min<std::size_t>(to + 1, 8000); number-- > from;)
      if (round % 2 != 0 || statuses[number] == 503) expected.push_back(number);
    EXPECT_EQ(search_all(search), expected);
    EXPECT_EQ(last.dropped_until_ns(), 0);
  }
}

TEST_F(RequestFilesTest, AFollowerGetsWhatIsNewAlsoAfterARestart) {
  RequestSearch search;
  search.set_limit(10'000);
  for (int life = 0; life < 5; ++life) {
    RequestFiles files{folder, {1 << 20, 600 * kSecondNs}};
    for (const int count : {1, 0, 1500}) {
      serve(files, count);
      const std::vector<std::size_t> found = search_all(search);
      ASSERT_EQ(std::ssize(found), count);
      EXPECT_TRUE(count == 0 || found.front() == statuses.size() - 1);
      search.set_after(last.end());
    }
  }
}

TEST_F(RequestFilesTest, TheBudgetHoldsAndWhatIsDroppedIsNamed) {
  RequestFiles files{folder, {1 << 20, 600 * kSecondNs}};
  for (int round = 0; round < 40; ++round) {
    serve(files, 1000);
    std::uintmax_t bytes = 0;
    for (const auto& file : std::filesystem::directory_iterator{folder}) bytes += file.file_size();
    ASSERT_LE(bytes, 1U << 20U);
  }
  RequestSearch search;
  search.set_limit(10'000);
  const std::vector<std::size_t> kept = search_all(search);
  EXPECT_GT(kept.size(), 10'000U);
  EXPECT_EQ(kept.back(), statuses.size() - kept.size());
  EXPECT_NE(last.dropped_until_ns(), 0);
  EXPECT_FALSE(files.trim(WallTime{clock.now().ns + 601 * kSecondNs}));
  EXPECT_TRUE(search_all(search).empty());
}

TEST(RequestTimes, PercentilesAreNearThoseOfTheSortedTimes) {
  SeededRng rng{1};
  for (int round = 0; round < 300; ++round) {
    RequestFigures figures;
    std::vector<std::uint64_t> times(1 + rng.below(2000));
    for (std::uint64_t& ms : times) add_request(figures, 200, ms = rng.below(1 + rng.below(1U << (round % 16))));
    std::ranges::sort(times);
    for (const double share : {0.5, 0.95, 0.99}) {
      const auto rank = static_cast<std::size_t>(std::ceil(share * static_cast<double>(times.size())));
      const auto exact = static_cast<double>(times[rank - 1]);
      EXPECT_NEAR(percentile_ms(figures, share), exact, exact / 3 + 1);
    }
  }
}

}  // namespace
}  // namespace skein::entry
