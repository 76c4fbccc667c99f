// LineBatch: followers with different filters share a batch.
#include "runtime/event_stream/line_batch.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/support/history.h"

namespace skein {
namespace {

TEST(LineBatchTest, GivesEachFilterItsOwnLines) {
  History history{1};
  std::vector<RecordPtr> records;
  while (records.size() < 200) records.push_back(std::make_shared<Record>(history.next(3)));
  const LineBatch batch{records, "urn:skein:test"};
  for (const std::vector<std::string>& typed :
       {std::vector<std::string>{}, {"aggregate=task"}, {"aggregate=task", "aggregate=node"}, {"type=TaskCreated"}}) {
    RecordFilter filter = *RecordFilter::parse(typed);
    std::string expected;
    for (const RecordPtr& record : records)
      for (const int event : filter.events_of(*record))
        expected += batch.line(LogIndex{record->index()}, event, LineFormat::json);
    EXPECT_FALSE(expected.empty());
    EXPECT_EQ(batch.lines(filter, LineFormat::json), expected);
    EXPECT_NE(batch.lines(filter, LineFormat::sse), expected);
    EXPECT_EQ(batch.lines(filter, LineFormat::json), expected) << "the second follower";
  }
}

}  // namespace
}  // namespace skein
