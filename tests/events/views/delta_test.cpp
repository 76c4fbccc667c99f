// A state put together from deltas is the one that folding gives.
#include <gtest/gtest.h>

#include <algorithm>

#include "events/proto/history.pb.h"
#include "events/views/changed_ids.h"
#include "events/views/view.h"
#include "tests/support/history.h"
#include "tests/support/parsed_delta.h"

namespace skein {
namespace {

class Deltas : public testing::TestWithParam<std::uint64_t> {};

std::string without_commands(const View& view) {
  Snapshot snapshot = view.to_snapshot();
  snapshot.clear_commands();
  snapshot.clear_state_digest();
  return snapshot.SerializeAsString();
}

TEST_P(Deltas, GiveTheStateThatFoldingGives) {
  History history{GetParam()};
  SeededRng rng{GetParam() + 1};
  View live;
  ChangedIds changed;
  std::vector<StateDelta> newest_first;
  for (int record = 0; record < 400; ++record) {
    for (const Change& change : live.apply(history.next(8))) changed.note(change.kind, change.id);
    if (rng.below(20) != 0) continue;
    const bool whole = newest_first.empty() || rng.below(8) == 0;
    newest_first.insert(newest_first.begin(), parsed_delta(whole ? live.whole_state() : live.changes_of(changed)));
    changed.clear();
    const auto last = std::ranges::find_if(newest_first, [](const StateDelta& delta) { return delta.whole(); });
    View past = View::from_deltas({newest_first.begin(), last + 1});
    ASSERT_EQ(without_commands(past), without_commands(live)) << "at " << live.index().value();
  }
}

// What follows is folded onto it as onto any View.
TEST_P(Deltas, CanBeFoldedOn) {
  History history{GetParam()};
  View live;
  for (int record = 0; record < 200; ++record) live.apply(history.next(8));
  const StateDelta whole = parsed_delta(live.whole_state());
  View past = View::from_deltas({&whole, 1});
  for (int record = 0; record < 200; ++record) {
    const Record next = history.next(8);
    live.apply(next);
    past.apply(next);
  }
  EXPECT_EQ(without_commands(past), without_commands(live));
}

TEST_P(Deltas, AWholeStateDoesNotDependOnTheOrderInMemory) {
  History history{GetParam()};
  View live;
  for (int record = 0; record < 300; ++record) live.apply(history.next(8));
  EXPECT_EQ(View::from_snapshot(live.to_snapshot()).whole_state(), live.whole_state());
}

TEST_P(Deltas, AFrozenViewStaysAsItWasWhileRecordsAreFolded) {
  History history{GetParam()};
  View live;
  for (int record = 0; record < 100; ++record) live.apply(history.next(8));
  const std::string before = live.frozen().to_bytes();
  const FrozenView frozen = live.frozen();
  for (int record = 0; record < 100; ++record) live.apply(history.next(8));
  EXPECT_EQ(frozen.to_bytes(), before);
}

INSTANTIATE_TEST_SUITE_P(Seeds, Deltas, testing::Range<std::uint64_t>(1, 41));

}  // namespace
}  // namespace skein
