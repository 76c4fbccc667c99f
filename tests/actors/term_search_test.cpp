// A search skips whole sections of the log, and finds the same segments as without them.
#include "actors/manager/past/term_search.h"

#include <gtest/gtest.h>

#include "tests/support/scratch_directory.h"

namespace skein {
namespace {

class TermSearchTest : public testing::Test {
 protected:
  static constexpr Term32 kEverywhere = 7;
  static Term32 term_in(std::uint64_t segment) { return static_cast<Term32>(segment << 24U); }
  static LogRange segments(std::uint64_t first, std::uint64_t last) {
    return {LogIndex{(first - 1) * kSegmentRecords + 1}, last == 0 ? kOpenEnd : LogIndex{last * kSegmentRecords}};
  }
  void put(std::uint64_t number) {
    ASSERT_TRUE(store_->put({LogIndex{number * kSegmentRecords}, true, "", {kEverywhere, term_in(number)}}));
  }
  // Three sections and eight segments, but for segment 100.
  void SetUp() override {
    for (std::uint64_t number = 1; number <= 200; ++number)
      if (number != 100) put(number);
  }
  std::vector<std::uint64_t> sections() const {
    std::vector<std::uint64_t> numbers;
    const auto note = [&](LogIndex end, SegmentTerms&) { numbers.push_back(end.value() / kSectionRecords); };
    EXPECT_TRUE(store_->each_section(LogIndex{1}, kOpenEnd, note));
    return numbers;
  }
  std::vector<LogRange> found(const TermQuery& query, std::uint64_t from = 1) const {
    return *ranges_that_may_match(*store_, query, LogIndex{from});
  }

  const ScratchDirectory directory_;
  const std::unique_ptr<SegmentStore> store_ = std::move(*SegmentStore::open(directory_.path("h"), DataKey::random()));
};

TEST_F(TermSearchTest, ASectionIsStoredWithItsLastMissingSegment) {
  EXPECT_EQ(sections(), (std::vector<std::uint64_t>{1, 3}));
  put(100);
  EXPECT_EQ(sections(), (std::vector<std::uint64_t>{1, 2, 3}));
}

TEST_F(TermSearchTest, FindsTheSegmentWithATermAndWhatIsNotStored) {
  for (const std::uint64_t number : {1U, 64U, 65U})
    EXPECT_EQ(found({{term_in(number)}}),
              (std::vector{segments(number, number), segments(100, 100), segments(201, 0)}));
  for (const std::uint64_t number : {128U, 129U, 192U, 193U})
    EXPECT_EQ(found({{term_in(number)}}),
              (std::vector{segments(100, 100), segments(number, number), segments(201, 0)}));
  EXPECT_EQ(found({{kEverywhere}}), std::vector{segments(1, 0)});
}

TEST_F(TermSearchTest, TermsOfTwoSegmentsOfASectionDoNotMatchTogether) {
  put(100);
  EXPECT_EQ(found({{term_in(3)}, {term_in(4)}}), std::vector{segments(201, 0)});
}

TEST_F(TermSearchTest, BeginsInTheMiddleOfASection) {
  put(100);
  const std::uint64_t from = 69 * kSegmentRecords + 5;
  EXPECT_EQ(found({{term_in(66), term_in(70)}}, from),
            (std::vector{LogRange{LogIndex{from}, segments(70, 70).last}, segments(201, 0)}));
  EXPECT_EQ(found({{term_in(3)}}, from), std::vector{segments(201, 0)});
}

}  // namespace
}  // namespace skein
