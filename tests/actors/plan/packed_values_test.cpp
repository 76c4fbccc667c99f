// The compact forms of the leader's tables, beside the standard containers and strings that they replace.
#include "actors/plan/network/packed_values.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "actors/plan/network/inline_bytes.h"
#include "actors/plan/network/taken_offsets.h"
#include "events/base/rng.h"

namespace skein::plan {
namespace {

TEST(PackedValues, AnyTextAndNumberComesBack) {
  SeededRng rng{1};
  for (int round = 0; round < 20'000 && !HasFailure(); ++round) {
    std::string text =
        fmt::format("{}.{}.{}.{}/{}", rng.below(270), rng.below(270), rng.below(12), rng.below(270), rng.below(140));
    if (rng.below(2) == 0)
      text.replace(rng.below(text.size()), rng.below(3), rng.below(rng.below(8) == 0 ? 200 : 2),
                   "0./:-+ 9"[rng.below(8)]);
    const std::uint64_t number = UINT64_MAX >> rng.below(64);
    const bool mark = rng.below(2) == 0;
    std::string packed;
    append_packed_address(text, mark, packed);
    append_packed_number(number, packed);
    std::string_view rest = packed;
    EXPECT_EQ(is_marked_address(rest), mark);
    EXPECT_EQ(take_packed_address(rest), text);
    EXPECT_EQ(take_packed_number(rest), number);
    EXPECT_TRUE(rest.empty());
  }
}

TEST(PackedValues, AnIpv4AddressTakesFiveBytes) {
  std::string packed;
  append_packed_address("10.0.255.200/20", true, packed);
  EXPECT_EQ(packed.size(), 5U);
}

TEST(InlineBytes, CopiesAndMovesKeepContentsOfAnyLength) {
  SeededRng rng{2};
  std::vector<InlineId> kept(8);
  std::vector<std::string> expected(kept.size());
  for (int round = 0; round < 5000; ++round) {
    const std::size_t to = rng.below(kept.size()), from = rng.below(kept.size());
    const bool copies = rng.below(2) == 0;
    expected[to] = copies ? expected[from] : std::string(rng.below(60), static_cast<char>(rng.below(256)));
    kept[to] = copies ? kept[from] : InlineId{expected[to]};
    ASSERT_EQ(std::string_view{kept[to]}, expected[to]);
    ASSERT_EQ(kept[to] == kept[from], expected[to] == expected[from]);
  }
}

TEST(TakenOffsets, AgreesWithAMultiset) {
  SeededRng rng{3};
  TakenOffsets taken;
  std::multiset<std::uint64_t> expected;
  const std::uint64_t base = (std::uint64_t{1} << 62) - 250;
  for (int round = 0; round < 40'000; ++round) {
    const std::uint64_t offset = base + rng.below(250);
    const bool is_filling = round / 4000 % 2 == 0;
    if (rng.below(10) < (is_filling ? 7U : 2U)) {
      ASSERT_EQ(taken.add(offset), !expected.contains(offset));
      expected.insert(offset);
    } else {
      taken.remove(offset);
      if (expected.contains(offset)) expected.erase(expected.find(offset));
    }
    const std::uint64_t from = base + rng.below(250);
    std::uint64_t free = from;
    while (expected.contains(free)) ++free;
    ASSERT_EQ(taken.first_free_from(from), free);
    ASSERT_EQ(taken.contains(from), free != from);
    if (round % 100 == 0) {
      ASSERT_EQ(taken.size(), std::set<std::uint64_t>(expected.begin(), expected.end()).size());
    }
  }
}

}  // namespace
}  // namespace skein::plan
