#include "actors/plan/network/round_bytes.h"

#include <gtest/gtest.h>

#include <set>

#include "events/base/rng.h"
#include "tests/actors/plan/news_world.h"

namespace skein::plan {
namespace {

std::set<const std::string*> blocks_of(const NetworkTelling& telling) {
  std::set<const std::string*> blocks;
  for (const ByteChain& part : telling.parts)
    for (const SharedBytes& each : part) blocks.insert(each.block.get());
  return blocks;
}

std::size_t bytes_kept_by(const std::set<const std::string*>& blocks) {
  std::size_t bytes = 0;
  for (const std::string* block : blocks) bytes += block->size();
  return bytes;
}

// Each of 20 nodes has ten tasks on its own network, and ten on one that all share.
NewsWorld nodes_with_one_common_network() {
  NewsWorld world;
  for (const char* id : {"ingress", "common"}) world.network(id);
  world.service("common", {"common"});
  for (int number = 1; number <= 20; ++number) {
    const std::string node = std::to_string(number);
    world.node(node);
    world.network("own" + node);
    world.service("own" + node, {"own" + node});
    for (int task = 0; task < 10; ++task)
      for (const std::string& service : {std::string{"common"}, "own" + node})
        world.task(service + "-" + node + "-" + std::to_string(task), service, node, TASK_RUNNING);
  }
  return world;
}

TEST(RoundBytesTest, PartsHaveTheChosenPiecesWholeAndInOrder) {
  SeededRng rng{3};
  for (int run = 0; run < 100; ++run) {
    RoundBytes bytes;
    std::vector<std::pair<BlockRange, std::string>> pieces;
    for (int number = 0; number < 60; ++number) {
      const std::string piece(rng.below(1U << rng.below(18)), static_cast<char>('0' + number));
      pieces.emplace_back(bytes.add(piece), piece);
      if (rng.below(10) == 0) bytes.end_block();
    }
    const std::size_t part_bytes = 1 + rng.below(200'000);
    NodeRanges ranges{part_bytes};
    std::vector<std::string> expected{""};
    for (std::size_t count = 0, at = 0; count < 40; ++count, at = rng.below(4) == 0 ? rng.below(60) : (at + 1) % 60) {
      const auto& [range, piece] = pieces[at];
      ranges.add(range);
      if (!expected.back().empty() && expected.back().size() + piece.size() > part_bytes) expected.emplace_back();
      expected.back() += piece;
    }
    std::vector<std::string> got;
    for (const ByteChain& part : bytes.share(ranges.take())) got.push_back(chain_bytes(part));
    ASSERT_TRUE(got == expected) << run;
  }
}

TEST(RoundBytesTest, NodesShareTheBytesOfANetworkAndKeepFewOfOthers) {
  const NewsWorld world = nodes_with_one_common_network();
  NetworkUpdates news;
  world.notify(news);
  for (const auto& [id, node] : world.nodes) news.listen(id);
  const std::vector<NetworkTelling> round = news.take();
  ASSERT_EQ(round.size(), 20U);
  std::set<const std::string*> all_blocks;
  for (const NetworkTelling& telling : round) {
    EXPECT_EQ(changes_of(telling).tasks_size(), 210);
    EXPECT_LE(telling.parts.at(0).size(), 5U) << "head, nodes and three networks";
    EXPECT_EQ(bytes_kept_by(blocks_of(telling)), chain_size(telling.parts.at(0)));
    all_blocks.merge(blocks_of(telling));
  }
  EXPECT_LT(bytes_kept_by(all_blocks), 3 * chain_size(round.at(0).parts.at(0)));
}

TEST(RoundBytesTest, TasksThatEndAndBeginOnANetworkAreOneRange) {
  NewsWorld world = nodes_with_one_common_network();
  NetworkUpdates news;
  world.notify(news);
  for (const auto& [id, node] : world.nodes) news.listen(id);
  news.take();
  for (int task = 0; task < 10; ++task) {
    const std::string old = "common-1-" + std::to_string(task);
    world.task(old + "-next", "common", "2", TASK_RUNNING);
    news.set_task(world.tasks.at(old + "-next"), world.spec_of(world.tasks.at(old)));
    if (task > 0) news.task_gone(old);
  }
  const std::vector<NetworkTelling> round = news.take();
  ASSERT_EQ(round.size(), 1U);
  EXPECT_EQ(changes_of(round[0]).tasks_size(), 10);
  EXPECT_EQ(changes_of(round[0]).tasks_gone_size(), 9);
  EXPECT_EQ(round[0].parts.at(0).size(), 1U);
}

}  // namespace
}  // namespace skein::plan
