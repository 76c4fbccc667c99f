// Docker's words that skein answers by the engine API over the control socket: swarm, containers, images, volumes,
// login.
#include <gmock/gmock.h>

#include <fstream>

#include "tests/runtime/control/control_fixture.h"

namespace skein {
namespace {

using ::testing::HasSubstr;
using ::testing::MatchesRegex;

class EngineWords : public ControlFixture {};

TEST_F(EngineWords, PsExecAndKillReachTheContainers) {
  const std::string id = world_.containers.containers.front().id;
  EXPECT_THAT(skein({"ps"}).out, HasSubstr("CONTAINER ID   IMAGE     COMMAND"));
  EXPECT_THAT(skein({"ps", "-q", "--no-trunc"}).out, HasSubstr(id + "\n"));
  const Ran ran = skein({"exec", id, "whoami", "5"});
  EXPECT_EQ(ran.out + ran.err, "out\nerr\n");
  EXPECT_EQ(ran.code, 5);
  EXPECT_EQ(skein({"exec", "-i", id, "cat", "0"}, "typed\n").out, "typed\n");
  EXPECT_EQ(skein({"kill", "-s", "TERM", id}).out, id + "\n");
  EXPECT_EQ(world_.live.signals.back().second, 15);
  EXPECT_EQ(skein({"inspect", "--format", "{{.Id}}", id}).out, id + "\n");
  EXPECT_EQ(skein({"inspect", "nosuch"}).err, "Error: No such object: nosuch\n");
}

TEST_F(EngineWords, ADriverThatOnlyDockersClientTakesIsLeftToIt) {
  EXPECT_THAT(skein({"network", "create", "-d", "bridge", "x"}).err, HasSubstr("use \"docker network create\""));
}

TEST_F(EngineWords, ListsTakeFiltersAndTemplates) {
  EXPECT_EQ(skein({"service", "ls", "--filter", "mode=global", "--format", "{{.Name}} {{.Replicas}}"}).out,
            "glob 0/0\n");
  EXPECT_EQ(skein({"node", "ls", "--filter", "role=worker", "-q"}).out, "gbm78r9eiii29t0tgjeusjyfz\n");
  EXPECT_EQ(skein({"service", "ls", "--filter", "name=web", "--format", "table {{.Name}}\\t{{.Image}}"}).out,
            "NAME      IMAGE\nweb       bb:1\n");
  EXPECT_EQ(skein({"node", "ls", "--filter", "colour=red"}).err,
            "Error response from daemon: invalid filter 'colour'\n");
  EXPECT_EQ(skein({"node", "inspect", "--format", "{{.Description.Hostname}}", "node1"}).out, "node1\n");
}

TEST_F(EngineWords, JoinTokensAndRoles) {
  world_.gateway->on_submit = [](const Command&) { return Outcome{}; };
  EXPECT_THAT(skein({"swarm", "join-token", "worker"}).out,
              MatchesRegex("To add a worker to this swarm, run the following command:\n\n    skein swarm join --token "
                           "SWMTKN-1-[^ ]+ 10.98.0.1:2377\n\n"));
  EXPECT_THAT(skein({"swarm", "join-token", "-q", "manager"}).out, MatchesRegex("SWMTKN-1-[^ ]+\n"));
  EXPECT_EQ(skein({"swarm", "join-token", "boss"}).err, "unknown role boss\n");
  EXPECT_EQ(skein({"swarm", "unlock-key"}).err, "no unlock key is set\n");
  EXPECT_EQ(skein({"node", "demote", "node4"}).out, "Node gbm78r9eiii29t0tgjeusjyfz is already a worker.\n");
  EXPECT_EQ(skein({"node", "promote", "node4"}).out, "Node node4 promoted to a manager in the swarm.\n");
  EXPECT_EQ(world_.gateway->commands.back().update_node().spec().role(), MANAGER);
  EXPECT_EQ(skein({"swarm", "update", "--task-history-limit", "3"}).out, "Swarm updated.\n");
  EXPECT_EQ(world_.gateway->commands.back().update_cluster().spec().task_history_limit(), 3);
}

TEST_F(EngineWords, ImagesVolumesAndTheirSizes) {
  EXPECT_THAT(skein({"images"}).out, MatchesRegex("REPOSITORY   TAG       IMAGE ID       CREATED[^\n]*SIZE\nbb  .*\n"));
  EXPECT_EQ(skein({"volume", "create", "data"}).out, "data\n");
  EXPECT_EQ(skein({"volume", "ls"}).out, "DRIVER    VOLUME NAME\nlocal     data\n");
  EXPECT_EQ(skein({"volume", "create", "-o", "colour=red", "x1"}).err,
            "Error response from daemon: create x1: invalid option: \"colour\"\n");
  EXPECT_THAT(skein({"system", "df"}).out, HasSubstr("Local Volumes   1         0         0B"));
  EXPECT_EQ(skein({"volume", "rm", "data"}).out, "data\n");
  EXPECT_EQ(skein({"volume", "inspect", "data"}).err, "Error response from daemon: get data: no such volume\n");
}

TEST_F(EngineWords, PruneTakesAwayWhatNobodyUses) {
  for (ContainerRecord& container : world_.containers.containers) container.image_id = world_.images.images.at(0).id;
  skein({"volume", "create", "data"});
  EXPECT_EQ(skein({"volume", "prune", "-f"}).out, "Total reclaimed space: 0B\n") << "it has a name";
  EXPECT_THAT(skein({"volume", "prune", "-f", "--all", "--filter", "label!="}).err, HasSubstr("the label is empty"));
  EXPECT_EQ(skein({"volume", "prune", "-f", "--all", "--filter", "label!=kept"}).out,
            "Deleted Volumes:\ndata\n\nTotal reclaimed space: 0B\n");
  EXPECT_EQ(skein({"system", "prune", "-f", "--all"}).out, "Total reclaimed space: 0B\n") << "its images are in use";
}

TEST_F(EngineWords, ALoginIsKeptWhereDockerKeepsIt) {
  environment_["DOCKER_CONFIG"] = directory_.file("config");
  EXPECT_EQ(skein({"login", "-u", "ann", "--password-stdin", "reg:5000"}, "wrong\n").code, 1);
  EXPECT_EQ(skein({"login", "-u", "ann", "--password-stdin", "reg:5000"}, "right\n").out, "Login Succeeded\n");
  std::ifstream file{directory_.file("config") + "/config.json"};
  EXPECT_EQ(nlohmann::json::parse(file)["auths"]["reg:5000"]["auth"], "YW5uOnJpZ2h0");
  EXPECT_EQ(skein({"logout", "reg:5000"}).out, "Removing login credentials for reg:5000\n");
  EXPECT_EQ(skein({"logout", "reg:5000"}).out, "Not logged in to reg:5000\n");
}

// Deploying takes a cluster that can be copied: tests/integration/tools/stack_test.py.
TEST_F(EngineWords, AStackFileThatMakesNoSenseNeverReachesTheCluster) {
  const std::string path = directory_.file("compose.yml");
  std::ofstream{path} << "services:\n  web: {image: 'bb:1', networks: [front]}\n";
  const Ran ran = skein({"stack", "deploy", "-c", path, "demo"});
  EXPECT_EQ(ran.code, 1);
  EXPECT_EQ(ran.err, "service web: undefined network \"front\"\n");
  EXPECT_TRUE(world_.gateway->commands.empty());
  EXPECT_EQ(skein({"stack", "ls"}).out, "NAME      SERVICES\n");
  EXPECT_EQ(skein({"stack", "ps", "nope"}).err, "nothing found in stack: nope\n");
}

}  // namespace
}  // namespace skein
