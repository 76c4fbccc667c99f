// docker build and docker commit: what is passed on to containers and images.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "runtime/build/change_variables.h"
#include "runtime/containers/files/archive_packer.h"
#include "runtime/containers/oci/run_options.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class BuildRoutes : public ::testing::Test {
 protected:
  BuildRoutes() {
    world_.node.data_root = folder_;
    world_.images.images[0].config_json = R"({"Env":["PATH=/bin"]})";
  }
  ~BuildRoutes() override { std::filesystem::remove_all(folder_); }

  ApiWorld::Answer build(const std::string& query, const std::string& dockerfile, const char* name = "Dockerfile") {
    const std::string context = folder_ + "/sent";
    std::filesystem::create_directories(context);
    std::ofstream{context + "/" + name} << dockerfile;
    std::string tar;
    const ArchivePacker::Sink sink = [&](std::string_view bytes) {
      tar += bytes;
      return true;
    };
    ArchivePacker packer{sink};
    const UniqueFd files{::open(context.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    EXPECT_TRUE(packer.add_content(files.get()) && packer.finish());
    return world_.ask("POST", "/build" + query, tar);
  }

  std::string folder_ = [] {
    std::string name = std::filesystem::temp_directory_path() / "skein-build-XXXXXX";
    return std::string{::mkdtemp(name.data())};
  }();
  ApiWorld world_;
};

// A step of the made-up containers always ends with 3.
TEST_F(BuildRoutes, TakesAllThatIsSaid) {
  const auto answer = build(
      "?dockerfile=D&nocache=1&memory=8388608&memswap=9437184&cpushares=7&cpuperiod=7000&cpuquota=7000&cpusetcpus=0&"
      "shmsize=65536"
      "&networkmode=host&extrahosts=h:1.2.3.4&buildargs=%7B%22A%22:%22b%22%7D&rm=0&platform=linux/amd64",
      "FROM bb:1\nARG A\nRUN x\n", "D");
  EXPECT_THAT(answer.body, HasSubstr("The command '/bin/sh -c x' returned a non-zero code: 3"));
  EXPECT_EQ(nlohmann::json::parse(answer.body.substr(answer.body.find("{\"error")))["errorDetail"]["code"], 3);
  ASSERT_FALSE(world_.plain.created.empty());
  const AssignedTask& step = world_.plain.created.back().common;
  EXPECT_THAT(step.spec().container().command(), ElementsAre("/bin/sh", "-c", "x"));
  EXPECT_THAT(step.spec().container().env(), ElementsAre("PATH=/bin", "A=b"));
  EXPECT_EQ(step.spec().container().hosts(0), "1.2.3.4 h");
  EXPECT_EQ(step.spec().resources().limits().memory_bytes(), 8388608);
  EXPECT_EQ(step.networks(0).network_id(), "host");
  const auto options = world_.plain.created.back().options;
  EXPECT_EQ(options["CpuShares"], 7);
  EXPECT_EQ(options["CpusetCpus"], "0");
}

TEST_F(BuildRoutes, TagsAndLabelsWhatItHasMade) {
  const auto answer = build("?t=made:1&t=made:2&labels=%7B%22k%22:%22v%22%7D", "FROM bb:1\nENV a=b\n");
  EXPECT_THAT(answer.body, HasSubstr("Step 3/3 : LABEL"));
  EXPECT_THAT(world_.images.asked, HasSubstr(R"("Labels":{"k":"v"})"));
  EXPECT_THAT(world_.images.asked, HasSubstr("tag sha256:made made:2"));
  EXPECT_THAT(build("?q=1", "FROM bb:1\nENV a=b\n").body, Not(HasSubstr("Step")));
  build("?pull=1", "FROM bb:1\n");
  EXPECT_THAT(world_.images.asked, HasSubstr("pull bb:1"));
}

TEST_F(BuildRoutes, RefusesBeforeItAnswers) {
  EXPECT_EQ(build("", "FROM bb:1\nFOO\n").status, 400);
  EXPECT_THAT(build("?dockerfile=nope", "").message(), HasSubstr("Cannot locate specified Dockerfile: nope"));
  EXPECT_EQ(build("?version=2", "FROM bb:1\n").status, 501);
  EXPECT_EQ(build("?t=A:b:c", "FROM bb:1\n").status, 400);
  EXPECT_TRUE(std::filesystem::is_empty(folder_ + "/build")) << "what was sent is removed";
}

TEST(ContainerImages, ACommitPausesUnlessItIsToldNotTo) {
  ApiWorld world;
  AssignedTask task;
  task.set_id("t1");
  task.set_service_name("busy");
  ASSERT_TRUE(world.plain.create(spec_of_stored(task)));
  (void)world.plain.run(*world.containers.find("busy"), {ContainerCommand::Kind::start});
  EXPECT_EQ(
      world.ask("POST", "/commit?container=busy&repo=r&tag=t&changes=USER%20ana", R"({"Labels":{"a":"b"}})").status,
      201);
  EXPECT_EQ(world.live.asked, "pause\nunpause\n");
  EXPECT_THAT(world.images.asked, HasSubstr(R"("User":"ana")"));
  EXPECT_THAT(world.images.asked, HasSubstr("r:t"));
  world.live.asked.clear();
  EXPECT_EQ(world.ask("POST", "/commit?container=busy&pause=0").status, 201);
  EXPECT_EQ(world.live.asked, "");
}

TEST_F(BuildRoutes, LabelTheStageThatIsAskedFor) {
  const char* const stages = "FROM bb:1 AS first\nENV a=b\nFROM bb:1 AS second\nENV c=d\n";
  const auto answer = build("?target=first&labels=%7B%22k%22:%22v%22%7D", stages);
  EXPECT_THAT(answer.body, HasSubstr("LABEL"));
  EXPECT_THAT(answer.body, Not(HasSubstr("second")));
  EXPECT_THAT(world_.images.asked, HasSubstr(R"("Labels":{"k":"v"})"));
}

TEST(ContainerImages, ChangesKnowTheEnvironment) {
  const auto changed = build::expand_changes(
      {"ENV PATH=/opt:$PATH X='a b'", "env Y=$X", "WORKDIR /srv/$Y", "CMD echo $X", "LABEL k=$X"}, {"PATH=/bin"});
  ASSERT_TRUE(changed);
  EXPECT_THAT(*changed, ElementsAre("ENV PATH=\"/opt:/bin\" X=\"a b\"", "ENV Y=\"a b\"", "WORKDIR /srv/a b",
                                    "CMD echo $X", "LABEL k=\"a b\""));
}

// With dangling=false.
TEST(ContainerImages, APruneTakesNamesThatNoContainerNeeds) {
  ApiWorld world;
  world.images.images[0].tags = {"bb:1", "bb:2", "bb:3"};
  const std::string all = "/images/prune?filters=%7B%22dangling%22:[%22false%22]%7D";
  const auto pruned = [&](const char* image) {
    world.containers.containers = {container_of(kTask1, 1, 1)};
    world.containers.containers[0].image = image;
    world.containers.containers[0].image_id = world.images.images[0].id;
    world.images.asked.clear();
    EXPECT_EQ(world.ask("POST", all).status, 200);
    return world.images.asked;
  };
  EXPECT_EQ(pruned("bb:2"), "remove bb:1 false\nremove bb:3 false\n");
  EXPECT_EQ(pruned(world.images.images[0].id.c_str()), "remove bb:1 false\nremove bb:2 false\n");
}

}  // namespace
}  // namespace skein
