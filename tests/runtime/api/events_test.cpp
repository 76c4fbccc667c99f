// What `docker events` tells of what people do to containers, images and volumes of this node.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

#include "runtime/api/streams/container_notices.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

using ::testing::ElementsAre;

constexpr std::int64_t kSecond = 1'000'000'000;

class EventsTest : public testing::Test {
 protected:
  EventsTest() {
    ContainerRecord container = container_of(kTask1, 1, 5 * kSecond);
    auto task = std::make_shared<AssignedTask>();
    task->set_id(kTask1);
    task->set_service_name(container.name);
    set_stored_task(container, task);
    world.containers.containers = {container};
    path = "/containers/" + container.id;
    world.live.on_stop = [this](const std::string&) { end(); };
  }
  void end() {
    ContainerRecord& now = world.containers.containers.front();
    const ContainerRecord before = now;
    now.running = false;
    now.finished = world.clock.at;
    world.containers.change(&before, &now);
  }
  // "container kill 9": type, action, and one attribute.
  std::vector<std::string> told(const std::string& filters, const std::string& attribute = {}) {
    std::vector<std::string> out;
    const FixedClock now = world.clock;
    world.clock.at = WallTime{now.at.ns + 10 * kSecond};
    const std::string until = std::to_string(now.at.ns / kSecond + 5);
    std::istringstream lines{world.ask("GET", "/events?since=1&until=" + until + "&filters=" + filters).body};
    for (std::string line; std::getline(lines, line);) {
      const auto notice = nlohmann::json::parse(line);
      const auto more = notice.at("Actor").at("Attributes").value(attribute, std::string{});
      out.push_back(notice.at("Action").get<std::string>() + (more.empty() ? "" : " " + more));
    }
    world.clock.at = now.at;
    return out;
  }
  ApiWorld world;
  std::string path;
};

TEST_F(EventsTest, AStopIsASignalAnEndAndAStop) {
  EXPECT_EQ(world.ask("POST", path + "/stop?signal=QUIT").status, 204);
  EXPECT_THAT(told(R"({"type":["container"]})", "signal"), ElementsAre("kill 3", "die", "stop"));
}

TEST_F(EventsTest, ARestartStartsAfterAStop) {
  EXPECT_EQ(world.ask("POST", path + "/restart").status, 204);
  EXPECT_THAT(told("{}"), ElementsAre("kill", "die", "stop", "restart"));
}

TEST_F(EventsTest, PeopleInContainersAreSeen) {
  world.ask("POST", path + "/kill?signal=HUP");
  world.ask("POST", path + "/exec", R"({"Cmd":["sh","-c","true"]})");
  world.ask("POST", "/exec/exec1/start", R"({"Detach":true})");
  world.ask("POST", path + "/attach?stream=1&stdout=1");
  EXPECT_THAT(told("{}"), ElementsAre("kill", "exec_create: sh -c true", "exec_start: sh -c true", "attach"));
  EXPECT_THAT(told(R"({"event":["exec_create"]})"), ElementsAre("exec_create: sh -c true"));
}

TEST_F(EventsTest, VolumesComeAreMountedAndGo) {
  world.ask("POST", "/volumes/create", R"({"Name":"data"})");
  ContainerRecord before = world.containers.containers.front(), after = before;
  before.running = false, before.started = {};
  Mount& mount = after.mounts.emplace_back();
  mount.set_type(Mount::VOLUME), mount.set_source("data"), mount.set_target("/d");
  world.containers.change(&before, &after);
  world.containers.containers.front() = after;
  end();
  world.volumes.use("data", after.id);  // as the executor does
  world.ask("DELETE", "/volumes/data?force=1");
  EXPECT_THAT(told(R"({"type":["volume"]})", "destination"), ElementsAre("create", "mount /d", "unmount"));
  world.claims.release(after.id);
  world.ask("DELETE", "/volumes/data");
  EXPECT_THAT(told(R"({"volume":["data"]})"), ElementsAre("create", "mount", "unmount", "destroy"));
  EXPECT_THAT(told(R"({"volume":["other"]})"), ElementsAre());
}

TEST_F(EventsTest, ImagesArePulledTaggedLoadedAndRemoved) {
  world.ask("POST", "/images/create?fromImage=alpine&tag=1");
  world.ask("POST", "/images/load");
  world.ask("POST", "/images/create?fromSrc=-");
  world.ask("POST", "/images/bb:1/tag?repo=r&tag=2");
  world.ask("DELETE", "/images/bb:1");
  EXPECT_THAT(told(R"({"type":["image"],"event":["pull","tag"]})", "name"), ElementsAre("pull alpine", "tag r:2"));
  EXPECT_THAT(told(R"({"type":["image"]})"), ElementsAre("pull", "load", "import", "tag", "untag", "delete"));
  EXPECT_THAT(told(R"({"image":["alpine"]})"), ElementsAre("pull"));
}

}  // namespace
}  // namespace skein
