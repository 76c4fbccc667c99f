#include "events/base/id_map.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>

#include "events/base/rng.h"

namespace skein {
namespace {

// Many have the same head; some are shorter than it, or have zeros or bytes above 127.
std::string similar_id(Rng& rng) {
  constexpr std::string_view kBytes{"aaaaaaab\0\xff", 10};
  std::string id(rng.below(12), ' ');
  for (char& byte : id) byte = kBytes[rng.below(kBytes.size())];
  return id;
}

TEST(IdMapTest, HasTheOrderAndTheMembersOfASetOfStrings) {
  SeededRng rng{1};
  IdSet ids;
  std::set<std::string> expected;
  for (int step = 0; step < 3000; ++step) {
    const std::string id = similar_id(rng);
    ASSERT_EQ(ids.contains(id), expected.contains(id));
    ASSERT_EQ(std::distance(ids.begin(), ids.lower_bound(std::string_view{id})),
              std::distance(expected.begin(), expected.lower_bound(id)));
    if (rng.below(4) == 0)
      ASSERT_EQ(ids.erase(id), expected.erase(id));
    else
      ASSERT_EQ(ids.insert(id).second, expected.insert(id).second);
  }
  EXPECT_TRUE(std::equal(ids.begin(), ids.end(), expected.begin(), expected.end()));
}

}  // namespace
}  // namespace skein
