// Ids, short forms and batches of shipped events.
#include "tools/skein/ship/shipped_event.h"

#include <gmock/gmock.h>

#include "tools/skein/ship/http_body.h"

namespace skein::cli {
namespace {

Json shipped_json(char digest, std::size_t bytes) {
  Json line = Json::object();
  line["position"] = "7.1";
  line["index"] = 7;
  line["digest"] = std::string(64, digest);
  line["event"]["name"] = std::string(bytes, 'x');
  return line;
}

EventLine shipped_line(const Json& line) { return parse_event_line(dump(line)).value(); }

std::vector<std::size_t> batch_sizes(const EventLines& lines) {
  std::vector<std::size_t> sizes;
  for (const EventLines& batch : shipped_batches(lines)) sizes.push_back(batch.size());
  return sizes;
}

TEST(ShippedEvent, EqualPositionsOfTwoLogsHaveDifferentIds) {
  EXPECT_EQ(shipped_id(shipped_line(shipped_json('a', 1))), "7.1-" + std::string(32, 'a'));
  EXPECT_EQ(shipped_id(shipped_line(shipped_json('b', 1))), "7.1-" + std::string(32, 'b'));
}

TEST(ShippedEvent, ACloudEventWithoutDetailsKeepsItsId) {
  Json cloud = Json::object();
  cloud["specversion"] = "1.0";
  cloud["data"] = shipped_json('a', 5000);
  const EventLine whole = shipped_line(cloud);
  const EventLine shortened = parse_event_line(without_details(whole).text).value();
  EXPECT_EQ(shipped_id(shortened), shipped_id(whole));
  EXPECT_EQ(dump(shortened.json.at("data").at("event")), "{}");
  EXPECT_EQ(shortened.json.at("data").at("omitted_bytes").get<std::size_t>(), whole.text.size());
}

TEST(ShippedEvent, BatchesAreLimitedAndALargeEventIsAlone) {
  const EventLine small = shipped_line(shipped_json('a', 1)), large = shipped_line(shipped_json('a', 1'000'000));
  EventLine bookmark = small;
  bookmark.is_bookmark = true;
  EXPECT_THAT(batch_sizes({small, bookmark, small, large, large, small}), testing::ElementsAre(2U, 1U, 1U, 1U));
  EXPECT_THAT(batch_sizes(EventLines(1001, small)), testing::ElementsAre(1000U, 1U));
  EXPECT_THAT(batch_sizes(EventLines(30, shipped_line(shipped_json('a', 20'000)))), testing::ElementsAre(26U, 4U));
}

TEST(ShippedEvent, LimitsOfLokiAndElasticsearchAreRecognized) {
  const std::string loki = "Max entry size '262144' bytes exceeded for stream '{job=\"skein\"}'";
  const std::string elasticsearch = "Flattened field [event] contains one immense field whose keyed encoding is longer";
  EXPECT_TRUE(refusal_code_of(Receiver::loki, 400, loki) == Errc::exhausted);
  EXPECT_TRUE(refusal_code_of(Receiver::elasticsearch, 400, elasticsearch) == Errc::exhausted);
  EXPECT_TRUE(refusal_code_of(Receiver::loki, 400, "entry too far behind") == Errc::invalid);
}

}  // namespace
}  // namespace skein::cli
