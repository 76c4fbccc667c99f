#include "events/base/indexed_id_map.h"

#include <gtest/gtest.h>

#include <map>

#include "events/base/rng.h"

namespace skein {
namespace {

TEST(IndexedIdMap, AgreesWithAMapUnderRandomChangesAndMoves) {
  SeededRng rng{7};
  IndexedIdMap<int> map;
  std::map<std::string, int> model;
  for (int step = 0; step < 20'000; ++step) {
    const std::string id = std::string(rng.below(3) * 8, 'x') + std::to_string(rng.below(300));
    ASSERT_EQ(map.contains(id), model.contains(id)) << step;
    ASSERT_EQ(map.find(id) == map.end() ? -1 : map.at(id), model.contains(id) ? model.at(id) : -1) << step;
    if (rng.below(2) == 0) {
      map[id] = model[id] = step;
    } else {
      map.erase(id);
      model.erase(id);
    }
    if (step % 1'000 == 0) map = std::exchange(map, {});
  }
  EXPECT_EQ((std::map<std::string, int>{map.begin(), map.end()}), model);
}

}  // namespace
}  // namespace skein
