// An error of the file system is not mistaken for a missing file, and cleanup stays within the daemon's own mounts.
#include <gmock/gmock.h>
#include <sys/mount.h>

#include "events/base/files.h"
#include "runtime/containers/files/volume_mount.h"
#include "runtime/containers/oci/mounts.h"
#include "runtime/containers/stored_containers.h"
#include "tests/runtime/containers/fixture.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

class FileErrorsTest : public ExecutorTest {
 protected:
  Result<Volume> create_with_options() {
    return executor_->volumes().create({.name = "remote", .options = {{"type", "tmpfs"}, {"device", "tmpfs"}}});
  }
  // Every access fails with ELOOP.
  static void make_unreadable(const fs::path& path) {
    fs::remove(path);
    fs::create_symlink(path, path);
  }
};

TEST_F(FileErrorsTest, AFailedCreationLeavesNoVolumeWithoutItsOptions) {
  const fs::path obstacle = root_ / "data/volumes/remote/volume.json.new";
  fs::create_directories(obstacle);
  EXPECT_FALSE(create_with_options());
  EXPECT_FALSE(executor_->volumes().find("remote"));
  fs::remove(obstacle);
  const Result<Volume> volume = create_with_options();
  ASSERT_TRUE(volume);
  EXPECT_EQ(volume->options.size(), 2U);
}

TEST_F(FileErrorsTest, AVolumeWithUnreadableOptionsIsNotUsedAsAPlainFolder) {
  ASSERT_TRUE(create_with_options());
  make_unreadable(root_ / "data/volumes/remote/volume.json");
  Mount mount;
  mount.set_source("remote");
  EXPECT_FALSE(executor_->volumes().ensure(mount, false));
}

TEST_F(FileErrorsTest, AnUnreadableFolderDoesNotCountAsEmpty) {
  fs::create_directories(root_ / "other");
  EXPECT_TRUE(unmount_sources(root_ / "other"));
  make_unreadable(root_ / "other/parts");
  EXPECT_FALSE(unmount_sources(root_ / "other"));
  make_unreadable(root_ / "other/containers");
  Attempts attempts;
  EXPECT_FALSE(read_stored_containers(root_ / "other", attempts));
}

TEST_F(FileErrorsTest, UnmountingARecursiveBindLeavesTheMountsOfItsSource) {
  const fs::path source = root_ / "srv", disk = source / "disk", target = root_ / "target";
  for (const fs::path& each : {source, disk}) {
    fs::create_directories(each);
    ASSERT_TRUE(mount_volume({{"type", "tmpfs"}, {"device", "tmpfs"}, {"o", "shared"}}, each, root_));
  }
  fs::create_directories(target);
  EXPECT_TRUE(replace_file(disk / "table", "rows"));
  EXPECT_TRUE(mount_volume({{"type", "none"}, {"device", source}, {"o", "rbind"}}, target, root_));
  EXPECT_EQ(read_text(target / "disk/table"), "rows");
  EXPECT_EQ(::umount2(target.c_str(), MNT_DETACH), 0);
  EXPECT_EQ(read_text(disk / "table"), "rows");
  ::umount2(source.c_str(), MNT_DETACH);
}

}  // namespace
}  // namespace skein
