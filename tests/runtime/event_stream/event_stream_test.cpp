// /skein/v2/log: what each parameter chooses, and that a reader that is cut anywhere loses and repeats nothing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <thread>

#include "runtime/event_stream/log_schema.h"
#include "tests/runtime/event_stream/stream_asker.h"

namespace skein {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::StartsWith;

constexpr const char* kSchemaFile = "docs/schema/log-line-v2.json";

std::vector<std::string> positions(const Lines& lines) {
  std::vector<std::string> out;
  for (const auto& line : lines) out.push_back(line.at("position"));
  return out;
}

std::vector<std::string> types(const Lines& lines) {
  std::vector<std::string> out;
  for (const auto& line : lines) out.push_back(line.at("type"));
  return out;
}

class EventStreamTest : public ::testing::Test {
 protected:
  EventStreamTest() { world.found_swarm(); }

  Lines get(const std::string& query = "") { return asker.lines(query); }
  // A record with `count` events about tasks of `web`.
  std::uint64_t observe(int count, std::int64_t at_s = 0) {
    Record record;
    record.set_at_ns(at_s * kSecondNs);
    for (int i = 0; i < count; ++i) {
      *record.add_events() = event_about(kTask1);
      record.mutable_events(i)->mutable_task_observed()->mutable_status()->set_state(TASK_RUNNING);
    }
    return world.gateway->append(std::move(record));
  }
  ApiWorld world;
  StreamAsker asker{world};
};

TEST_F(EventStreamTest, ALineSaysWhereItIsWhoCausedItAndWhatHappened) {
  const Lines lines = get();
  ASSERT_GT(lines.size(), 3U);
  const auto& first = lines[0];
  EXPECT_EQ(first.at("schema"), 2);
  EXPECT_EQ(first.at("position"), "1.1");
  EXPECT_EQ(first.at("principal"), "root (uid 0)");
  EXPECT_EQ(first.at("kind"), "FoundCluster");
  EXPECT_EQ(first.at("type"), "ClusterFounded");
  EXPECT_EQ(first.at("aggregate"), "cluster");
  EXPECT_EQ(first.at("/event/spec/dispatcher_heartbeat_ns"_json_pointer), "5000000000") << "64 bits are text";
  EXPECT_EQ(first.at("/event/subnet_size"_json_pointer), 24);
}

TEST_F(EventStreamTest, ACutAnywhereLosesAndRepeatsNothing) {
  observe(3);
  observe(1);
  observe(2);
  const Lines all = get();
  for (std::size_t cut = 0; cut < all.size(); ++cut) {
    const Lines rest = get("?after=" + all[cut].at("position").get<std::string>());
    EXPECT_EQ(rest, Lines(all.begin() + static_cast<std::ptrdiff_t>(cut) + 1, all.end())) << "after " << cut;
  }
}

TEST_F(EventStreamTest, FromAndToTakeIndexesTimesAndAges) {
  const std::uint64_t first = observe(1, 1'795'176'100);
  observe(1, 1'795'176'200);
  observe(1, 1'795'176'300);
  world.clock.at = WallTime{1'795'176'400 * kSecondNs};
  const auto index = [first](int more) { return std::to_string(first + static_cast<std::uint64_t>(more)); };
  EXPECT_THAT(positions(get("?from=" + index(1))), ElementsAre(index(1) + ".1", index(2) + ".1"));
  EXPECT_THAT(positions(get("?from=" + index(0) + "&to=" + index(1))), ElementsAre(index(0) + ".1", index(1) + ".1"));
  EXPECT_THAT(positions(get("?from=2026-11-20T12:03:20Z")), ElementsAre(index(1) + ".1", index(2) + ".1"));
  EXPECT_THAT(positions(get("?from=1795176100&to=1795176200")), ElementsAre(index(0) + ".1", index(1) + ".1"));
  EXPECT_THAT(positions(get("?from=2m")), ElementsAre(index(2) + ".1"));
  EXPECT_THAT(get("?from=999999"), IsEmpty());
}

TEST_F(EventStreamTest, TimesMeanWhatTheyMeanToTheClient) {
  constexpr std::int64_t kNoon = 1'795'176'000, kDay = 86'400;  // 2026-11-20 UTC
  observe(1, kNoon + 2 * kDay);
  const std::string second = std::to_string(observe(1, kNoon + 5 * kDay)) + ".1";
  world.clock.at = WallTime{(kNoon + 6 * kDay) * kSecondNs};
  for (const char* from : {"2d", "2+days+ago", "Yesterday+11:00+UTC", "11-24", "2026-11-24T10"})
    EXPECT_THAT(positions(get(std::string{"?to=tomorrow&from="} + from)), ElementsAre(second)) << from;
  EXPECT_THAT(get("?from=2027-01-01"), IsEmpty());
  EXPECT_EQ(asker.ask("/skein/v2/log?from=2026-02-31").status, 400);
}

TEST_F(EventStreamTest, LastCountsTheEventsThatPassTheFilter) {
  for (int i = 0; i < 100; ++i) observe(2);
  const std::uint64_t end = observe(3);
  const std::string at = std::to_string(end);
  EXPECT_THAT(positions(get("?last=2")), ElementsAre(at + ".2", at + ".3"));
  EXPECT_THAT(types(get("?last=2&filter=type=ServiceCreated")), ElementsAre("ServiceCreated", "ServiceCreated"));
  EXPECT_THAT(get("?last=1000&filter=service=web"), SizeIs(get("?filter=service=web").size()));
  EXPECT_THAT(get("?last=0"), IsEmpty());
}

TEST_F(EventStreamTest, FiltersMeanWhatTheyMeanToTheClient) {
  EXPECT_THAT(types(get("?filter=TYPE=taskcreated")), AllOf(SizeIs(3), Each("TaskCreated")));
  EXPECT_THAT(types(get("?filter=service=web&filter=type=Task*")), Each(StartsWith("Task")));
  EXPECT_THAT(types(get("?filter=node=node4&filter=aggregate=node")), Contains("NodeJoined"));
  EXPECT_THAT(get("?filter=principal=root&filter=type=ClusterFounded"), SizeIs(1));
  for (const char* wrong : {"?filter=type=Nope", "?filter=frob=1", "?filter=x", "?fliter=type=TaskCreated", "?last=x",
                            "?from=x", "?after=x", "?format=xml", "?heartbeat=99999"})
    EXPECT_EQ(asker.ask(std::string{"/skein/v2/log"} + wrong).status, 400) << wrong;
}

TEST_F(EventStreamTest, ABookmarkSaysHowFarAFilteredAnswerLooked) {
  const std::uint64_t end = observe(2);
  const Lines lines = get("?filter=type=ServiceRemoved&heartbeat=5");
  ASSERT_THAT(types(lines), ElementsAre("Bookmark"));
  EXPECT_EQ(lines[0].at("position"), std::to_string(end + 1) + ".0");
  EXPECT_EQ(lines[0].at("index"), end);
  EXPECT_EQ(lines[0].at("digest"), get("?last=1").at(0).at("digest"));
  observe(1);
  EXPECT_THAT(positions(get("?after=" + lines[0].at("position").get<std::string>())),
              ElementsAre(std::to_string(end + 1) + ".1"));
}

TEST_F(EventStreamTest, BrowsersGetServerSentEventsAndGoOnByTheirId) {
  const Headers browser{{"Accept", "text/event-stream"}};
  EXPECT_EQ(asker.ask("/skein/v2/log?last=2", browser).content_type, "text/event-stream");
  const std::string body = asker.text("/skein/v2/log?last=2", browser);
  EXPECT_THAT(body, StartsWith("id: "));
  EXPECT_THAT(body, HasSubstr("\ndata: {\"schema\":2,"));
  const std::string id = body.substr(4, body.find('\n') - 4);
  const std::string rest = asker.text("/skein/v2/log?last=2", {{"Accept", "text/event-stream"}, {"Last-Event-ID", id}});
  EXPECT_EQ(rest, body.substr(body.find("\n\n") + 2));
}

TEST_F(EventStreamTest, CloudEventsHoldTheLine) {
  const Lines plain = get("?last=1"), wrapped = get("?last=1&format=cloudevents");
  ASSERT_THAT(wrapped, SizeIs(1));
  EXPECT_EQ(wrapped[0].at("specversion"), "1.0");
  EXPECT_EQ(wrapped[0].at("id"), plain[0].at("position"));
  EXPECT_EQ(wrapped[0].at("type"), "skein." + plain[0].at("type").get<std::string>());
  EXPECT_THAT(wrapped[0].at("source").get<std::string>(), StartsWith("urn:skein:cluster:"));
  EXPECT_EQ(wrapped[0].at("data"), plain[0]);
}

// Later versions only add to the file. SKEIN_REWRITE=1 writes it; review the difference.
TEST_F(EventStreamTest, ThePublishedSchemaIsThatOfTheDaemon) {
  const std::string schema = log_line_schema().dump(2) + "\n";
  EXPECT_EQ(asker.text("/skein/v2/log/schema"), schema);
  if (std::getenv("SKEIN_REWRITE") != nullptr) std::ofstream{kSchemaFile} << schema;
  std::ostringstream published;
  published << std::ifstream{kSchemaFile}.rdbuf();
  EXPECT_EQ(published.str(), schema);
}

TEST_F(EventStreamTest, ManyFollowersOfOneFeedGetEveryLineOnce) {
  constexpr std::size_t kFollowers = 20;
  std::vector<CollectingStream> outs(kFollowers);
  std::vector<std::thread> threads;
  threads.reserve(kFollowers);
  for (std::size_t i = 0; i < kFollowers; ++i)
    threads.emplace_back([this, &out = outs[i], i] {
      const Response response =
          asker.ask(i % 2 == 1 ? "/skein/v2/log?follow=1&filter=type=TaskObserved" : "/skein/v2/log?follow=1");
      EXPECT_TRUE(response.stream(out));
    });
  std::uint64_t end = 0;
  for (int i = 0; i < 300; ++i) end = observe(1 + i % 3);
  const std::string last = std::to_string(end) + ".3";
  for (auto& out : outs)
    while (!out.has('"' + last + '"')) std::this_thread::sleep_for(std::chrono::milliseconds{5});
  for (auto& out : outs) out.ended = true;
  for (auto& thread : threads) thread.join();
  const Lines all = get(), observed = get("?filter=type=TaskObserved");
  for (std::size_t i = 0; i < kFollowers; ++i) EXPECT_EQ(outs[i].lines(), i % 2 == 1 ? observed : all);
}

}  // namespace
}  // namespace skein
