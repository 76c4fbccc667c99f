// Volumes and their users.
#include "runtime/containers/files/volumes.h"

#include <atomic>
#include <fstream>
#include <thread>

#include "tests/runtime/containers/fixture.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

class VolumesTest : public ExecutorTest {
 protected:
  AssignedTask task_with(const std::string& volume, const std::string& script) {
    auto task = script_task(script);
    Mount& mount = *task.mutable_spec()->mutable_container()->add_mounts();
    mount.set_type(Mount::VOLUME);
    mount.set_source(volume);
    mount.set_target("/v");
    return task;
  }
};

TEST_F(VolumesTest, KnowsWhichAreMountsAlsoAfterARestart) {
  Volumes volumes{root_ / "some", claims_};
  ASSERT_TRUE(volumes.create({.name = "folder", .options = {}}));
  ASSERT_TRUE(volumes.create({.name = "share", .options = {{"type", "nfs"}, {"device", ":/export"}}}));
  EXPECT_EQ(volumes.names_of_mounts(), std::vector<std::string>{"share"});
  EXPECT_EQ(Volumes(root_ / "some", claims_).names_of_mounts(), std::vector<std::string>{"share"});
  ASSERT_TRUE(volumes.remove("share"));
  EXPECT_TRUE(volumes.names_of_mounts().empty());
}

TEST_F(VolumesTest, NoRemovalComesBetweenTheCreationOfAContainerAndItsStart) {
  std::atomic<bool> enough = false;
  std::thread removing{[&] {
    while (!enough) (void)executor_->volumes().remove("wanted");
  }};
  for (int round = 0; round < 5; ++round) {
    const auto task = task_with("wanted", "echo kept > /v/f");
    if (prepare(task) && start(task)) wait_exit(task);
    EXPECT_EQ(read_text(root_ / "data/volumes/wanted/_data/f"), "kept\n");
    EXPECT_TRUE(remove(task));
  }
  enough = true;
  removing.join();
}

TEST_F(VolumesTest, UsersAreKnownAfterARestartAndInterruptedRemovalsAreFinished) {
  const auto task = task_with("used", "true");
  run(task);
  drop_executor();
  fs::create_directories(root_ / "data/volumes/.removed-1/_data");
  open_executor();
  EXPECT_FALSE(fs::exists(root_ / "data/volumes/.removed-1"));
  EXPECT_EQ(executor_->volumes().remove("used").refusal().text,
            "remove used: volume is in use - [" + record(task).id + "]");
  ASSERT_TRUE(remove(task));
  EXPECT_TRUE(executor_->volumes().remove("used"));
}

TEST_F(VolumesTest, RemovalLeavesTheMountedFilesAlsoBelowALinkedDataRoot) {
  fs::create_directory_symlink(root_ / "data", root_ / "link");
  fs::create_directories(root_ / "precious");
  std::ofstream{root_ / "precious/f"} << "rows";
  Volumes volumes{root_ / "link/volumes", claims_};
  ASSERT_TRUE(
      volumes.create({.name = "bound", .options = {{"type", "none"}, {"o", "bind"}, {"device", root_ / "precious"}}}));
  Mount mount;
  mount.set_source("bound");
  ASSERT_TRUE(volumes.ensure(mount));
  EXPECT_TRUE(volumes.is_mounted("bound"));
  EXPECT_TRUE(volumes.remove("bound"));
  EXPECT_EQ(read_text(root_ / "precious/f"), "rows");
}

}  // namespace
}  // namespace skein
