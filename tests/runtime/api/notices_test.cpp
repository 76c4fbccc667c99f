// What `docker events` tells of this node alone, on managers and on workers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

#include "runtime/api/streams/container_notices.h"
#include "runtime/api/streams/node_notices.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::chrono::milliseconds kNoWait{0};

std::vector<std::string> actions(const std::vector<Notice>& notices) {
  std::vector<std::string> out;
  out.reserve(notices.size());
  for (const Notice& notice : notices) out.push_back(notice.action);
  return out;
}

ContainerRecord created() {
  ContainerRecord container = container_of(kTask1, 1, 5 * kSecondNs);
  container.started = {};
  container.running = false;
  return container;
}
ContainerRecord started() {
  ContainerRecord container = created();
  container.started = WallTime{6 * kSecondNs};
  container.running = true;
  return container;
}
ContainerRecord ended(int exit_code) {
  ContainerRecord container = started();
  container.finished = WallTime{9 * kSecondNs};
  container.running = false;
  container.exit_code = exit_code;
  return container;
}

TEST(ContainerNotices, TellALife) {
  const ContainerRecord a = created(), b = started(), c = ended(3);
  EXPECT_THAT(actions(container_notices(nullptr, &a, {})), ElementsAre("create"));
  EXPECT_THAT(actions(container_notices(&a, &b, {})), ElementsAre("start"));
  const std::vector<Notice> end = container_notices(&b, &c, {});
  ASSERT_THAT(actions(end), ElementsAre("die"));
  EXPECT_EQ(end[0].attributes.at("exitCode"), "3");
  EXPECT_EQ(end[0].attributes.at("execDuration"), "3");
  EXPECT_EQ(end[0].attributes.at("image"), "bb:1");
  EXPECT_EQ(end[0].at_ns, 9 * kSecondNs);
  EXPECT_THAT(actions(container_notices(&c, nullptr, {})), ElementsAre("destroy"));
  EXPECT_THAT(actions(container_notices(&c, &c, {})), IsEmpty());
}

TEST(ContainerNotices, TellWhatNobodySawRun) {
  const ContainerRecord before = created(), after = ended(0);
  EXPECT_THAT(actions(container_notices(&before, &after, {})), ElementsAre("start", "die"));
}

TEST(ContainerNotices, TellOfMemoryAndHealth) {
  const ContainerRecord before = started();
  ContainerRecord killed = ended(137);
  killed.oom_killed = true;
  EXPECT_THAT(actions(container_notices(&before, &killed, {})), ElementsAre("oom", "die"));
  ContainerRecord well = started();
  well.health.emplace().health = Health::healthy;
  EXPECT_THAT(actions(container_notices(&before, &well, {})), ElementsAre("health_status: healthy"));
}

TEST(NodeNotices, KeepTheNewestAndEachReadersPlace) {
  NodeNotices notices;
  NodeNotices::Cursor place = notices.end();
  for (std::size_t i = 0; i < NodeNotices::kKept + 2; ++i)
    notices.notify({"container", std::to_string(i), "c", {}, false, static_cast<std::int64_t>(i)});
  const std::vector<Notice> kept = notices.next(place, kNoWait);
  ASSERT_EQ(kept.size(), NodeNotices::kKept);
  EXPECT_EQ(kept.front().action, "2");
  EXPECT_EQ(place.missed, 2U);
  EXPECT_EQ(notices.complete_since_ns(), 2);
  EXPECT_THAT(notices.next(place, kNoWait), IsEmpty());
  EXPECT_EQ(place.missed, 0U);
}

// A worker, with a container that comes and goes.
class WorkerEvents : public testing::Test {
 protected:
  WorkerEvents() {
    const ContainerRecord a = created(), b = started(), c = ended(0);
    world.containers.change(nullptr, &a);
    world.containers.change(&a, &b);
    world.containers.change(&b, &c);
    world.containers.change(&c, nullptr);
  }
  std::vector<std::string> told(const std::string& filters) {
    std::vector<std::string> out;
    world.clock.at = WallTime{1'795'400'000 * kSecondNs};
    std::istringstream lines{world.ask("GET", "/events?since=1&until=1795300000&filters=" + filters).body};
    for (std::string line; std::getline(lines, line);) out.push_back(nlohmann::json::parse(line).at("Action"));
    return out;
  }
  ApiWorld world;
};

TEST_F(WorkerEvents, AreThoseOfItsContainers) {
  EXPECT_THAT(told("{}"), ElementsAre("create", "start", "die", "destroy"));
  EXPECT_THAT(told(R"({"event":["die"]})"), ElementsAre("die"));
  EXPECT_THAT(told(R"({"image":["bb"]})").size(), 4U) << "without its tag";
  EXPECT_THAT(told(R"({"type":["volume"]})"), IsEmpty());
}

TEST_F(WorkerEvents, AreToldByManagersBesideTheClusters) {
  world.found_swarm();
  EXPECT_THAT(told(R"({"type":["container"],"event":["destroy"]})"), ElementsAre("destroy"));
}

}  // namespace
}  // namespace skein
