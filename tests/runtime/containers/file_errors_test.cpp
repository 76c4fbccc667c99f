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

TEST_F(FileErrorsTest, UnmountingAnyBindLeavesWhatWasMountedInItsSourceLater) {
  const fs::path source = root_ / "srv", disk = source / "disk", target = root_ / "target";
  const VolumeOptions shared{{"type", "tmpfs"}, {"device", "tmpfs"}, {"o", "shared"}};
  for (const char* words : {"bind", "rbind,rshared", "rbind,shared"}) {
    for (const fs::path& each : {source, target}) fs::create_directories(each);
    ASSERT_TRUE(mount_volume(shared, source, root_));
    const VolumeOptions options{{"type", "none"}, {"device", source}, {"o", words}};
    EXPECT_TRUE(mount_volume(options, target, root_));
    fs::create_directory(disk);
    EXPECT_TRUE(mount_volume(shared, disk, root_) && replace_file(disk / "table", "rows"));
    unmount_volume(options, target);
    EXPECT_TRUE(fs::is_empty(target)) << words;
    EXPECT_EQ(read_text(disk / "table"), "rows") << words;
    ::umount2(source.c_str(), MNT_DETACH);
  }
}

TEST_F(FileErrorsTest, AVolumeWithADamagedFileIsListedButNotUsed) {
  ASSERT_TRUE(create_with_options());
  const fs::path file = root_ / "data/volumes/remote/volume.json";
  Mount mount;
  mount.set_source("remote");
  for (const char* text : {R"({"options":{"o":"password=sword)", R"({"options":7})", R"({"optiXns":{}})", "[]"}) {
    ASSERT_TRUE(replace_file(file, text));
    EXPECT_EQ(executor_->volumes().list().size(), 1U);
    const Result<Volume> used = executor_->volumes().ensure(mount);
    ASSERT_FALSE(used) << text;
    EXPECT_THAT(used.refusal().text, testing::HasSubstr("volume.json is damaged"));
  }
  for (const std::size_t zeros : {0U, 60U}) {
    ASSERT_TRUE(replace_file(file, std::string(zeros, '\0')));
    EXPECT_TRUE(executor_->volumes().ensure(mount));
  }
}

}  // namespace
}  // namespace skein
