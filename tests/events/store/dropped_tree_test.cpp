// After records were dropped, the tree gives the same heads and proofs as one over all records.
#include "events/store/dropped_tree.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "events/base/rng.h"
#include "events/store/lmdb/record_tree.h"
#include "events/store/log_beginning.h"
#include "events/store/memory_log.h"
#include "events/store/snapshot_retention.h"
#include "tests/events/store/store_fixture.h"

namespace skein {
namespace {

constexpr std::uint64_t kDroppedRecords = 3 * kSegmentRecords, kAllRecords = 4 * kSegmentRecords + 77;

class DroppedTreeTest : public testing::Test {
 protected:
  void SetUp() override {
    auto records = RecordMaker{}.make_many(static_cast<int>(kAllRecords));
    for (const RecordPtr& record : records) leaves_.push_back(leaf_hash(record->digest()));
    ASSERT_TRUE(log_->append(group_of(std::move(records))));
    SeededRng rng{1};
    for (int i = 0; i < 40; ++i) signed_.push_back(101 + rng.below(kDroppedRecords - 100));
    std::ranges::sort(signed_);
    beginning_.set_index(kDroppedRecords);
    beginning_.mutable_dropped_tree()->set_span(kSegmentRecords);
    for (std::uint64_t first = 0; first < kDroppedRecords; first += kSegmentRecords)
      add_span(*beginning_.mutable_dropped_tree(), segment_from(first), signed_);
    ASSERT_TRUE(store_beginning(*log_, LogIndex{kDroppedRecords}, beginning_.SerializeAsString()));
    ASSERT_TRUE(log_->drop_before(LogIndex{kDroppedRecords + 1}));
  }
  Digests segment_from(std::uint64_t first) const {
    const auto leaves = std::span{leaves_}.subspan(first, kSegmentRecords);
    return {leaves.begin(), leaves.end()};
  }
  TreeHead true_head(std::uint64_t size) const { return {size, root_over(std::span{leaves_}.first(size))}; }
  void expect_extension(RecordTree& tree, std::uint64_t size) const {
    const Result<Digests> path = tree.consistency(size, kAllRecords);
    ASSERT_TRUE(path) << size << ": " << path.refusal().text;
    EXPECT_TRUE(is_extension(true_head(size), *tree.head(kAllRecords), *path)) << size;
    EXPECT_EQ(*tree.head(size), true_head(size)) << size;
  }

  const std::shared_ptr<MemoryLog> log_ = std::make_shared<MemoryLog>();
  Digests leaves_;
  std::vector<std::uint64_t> signed_{1, 2, 3, 64, kSegmentRecords - 1, kSegmentRecords, kSegmentRecords + 1};
  Snapshot beginning_;
};

TEST_F(DroppedTreeTest, NewHeadsAndProofsOfKeptRecordsNeedNoStoredRoots) {
  RecordTree tree{log_, nullptr};
  const TreeHead head = true_head(kAllRecords);
  EXPECT_EQ(*tree.head(kAllRecords), head);
  for (const std::uint64_t leaf : {kDroppedRecords, kDroppedRecords + 999, kAllRecords - 1})
    EXPECT_EQ(root_by_inclusion(leaves_[leaf], leaf, kAllRecords, *tree.inclusion(LogIndex{leaf + 1}, kAllRecords)),
              head.root);
}

TEST_F(DroppedTreeTest, SignedHeadsAndThoseFromTheBeginningOnAreProvenWithoutAnArchive) {
  RecordTree tree{log_, nullptr};
  for (const std::uint64_t size : signed_) expect_extension(tree, size);
  for (const std::uint64_t size : {2 * kSegmentRecords, kDroppedRecords, kDroppedRecords + 1})
    expect_extension(tree, size);
  EXPECT_LE(beginning_.dropped_tree().nodes_size(), static_cast<int>(13 * signed_.size()));
}

TEST_F(DroppedTreeTest, AnyOtherHeadNeedsTheArchive) {
  EXPECT_EQ((RecordTree{log_, nullptr}.consistency(99, kAllRecords).refusal().code), Errc::not_found);
  RecordTree tree{log_, nullptr, [this](LogIndex first, const Digest& root) -> Result<Digests> {
                    EXPECT_EQ(root_over(segment_from(first.value() - 1)), root);
                    return segment_from(first.value() - 1);
                  }};
  for (std::uint64_t size = 99; size < kDroppedRecords; size += 997) expect_extension(tree, size);
}

TEST_F(DroppedTreeTest, ABeginningMustHaveTheLoggedRoot) {
  DroppedRecords logged;
  logged.set_last_index(kDroppedRecords);
  logged.set_tree_root(std::string{view(true_head(kDroppedRecords).root)});
  EXPECT_TRUE(is_beginning_after(beginning_, logged));
  beginning_.mutable_dropped_tree()->mutable_roots()->at(40) ^= 1;
  EXPECT_FALSE(is_beginning_after(beginning_, logged));
}

TEST_F(DroppedTreeTest, ThinningOutSnapshotsKeepsTheBeginning) {
  for (const std::uint64_t index : {kDroppedRecords + 1, std::uint64_t{1'000'000}, std::uint64_t{2'000'000}})
    ASSERT_TRUE(save_snapshot(*log_, snapshot_at(index, 0)));
  ASSERT_TRUE(drop_superfluous_snapshots(*log_, 0));
  EXPECT_EQ((*beginning_of(*log_))->index(), kDroppedRecords);
}

TEST(DroppedTreeNodes, ThoseOfTheOldestSpansAreRemovedBeyondTheLimit) {
  DroppedTree tree;
  tree.set_span(2);
  const Digests leaves{leaf_hash("a"), leaf_hash("b")};
  const std::uint64_t spans = kDroppedNodesMax / 2;
  for (std::uint64_t at = 0; at < spans + 3; ++at) add_span(tree, leaves, std::vector{2 * at + 1});
  EXPECT_EQ(tree.nodes_size(), kDroppedNodesMax);
  EXPECT_FALSE(kept_root(tree, 4, 5));
  EXPECT_EQ(kept_root(tree, 6, 7), leaves[0]);
  EXPECT_TRUE(is_tree_of(tree, 2 * (spans + 3)));
}

}  // namespace
}  // namespace skein
