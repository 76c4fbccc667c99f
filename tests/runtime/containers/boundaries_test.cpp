// What images and other containers put in the way: nothing outside a volume or a root is read, written or mounted.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <fstream>

#include "runtime/containers/files/docker_files.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/files/tree_copy.h"
#include "runtime/containers/files/volume_mount.h"
#include "runtime/containers/oci/mounts.h"
#include "runtime/containers/oci/user.h"
#include "runtime/images/store/layer_tree.h"
#include "tests/runtime/containers/fixture.h"

namespace skein {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

class BoundariesTest : public ExecutorTest {
 protected:
  static UniqueFd open_folder(const fs::path& path) {
    return UniqueFd{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  }
  static void write(const fs::path& path, const std::string& text) {
    fs::create_directories(path.parent_path());
    std::ofstream{path} << text;
  }
};

TEST_F(BoundariesTest, ALinkAtDevIsReplacedByAFolder) {
  fs::create_directories(root_ / "image");
  write(root_ / "outside/null", "host");
  fs::create_directory_symlink(root_ / "outside", root_ / "image/dev");
  for (int start = 0; start < 2; ++start) ASSERT_TRUE(add_docker_files(root_ / "image"));
  EXPECT_TRUE(fs::is_directory(fs::symlink_status(root_ / "image/dev")));
  EXPECT_TRUE(fs::is_regular_file(root_ / "outside/null"));
}

// The runtime looks a source up by its name when it creates the container: what the plan has found must be it.
TEST_F(BoundariesTest, AFolderOfAVolumeThatBecomesALinkAfterThePlanDoesNotLeadOut) {
  write(root_ / "outside/secret", "host");
  auto filling = script_task("mkdir /v/part && echo mine > /v/part/f");
  const auto mount_in = [](AssignedTask& task, const std::string& target) -> Mount& {
    Mount& mount = *task.mutable_spec()->mutable_container()->add_mounts();
    mount.set_type(Mount::VOLUME);
    mount.set_source("shared");
    mount.set_target(target);
    return mount;
  };
  mount_in(filling, "/v");
  run(filling);
  auto task = script_task("true");
  mount_in(task, "/part").set_volume_subpath("part");
  PrepareRequest request;
  request.task = std::make_shared<AssignedTask>(task);
  const ProcessPlan process;
  const NodeFacts node;
  const fs::path dir = root_ / "planned";
  fs::create_directories(dir / "merged");
  const auto plan = plan_mounts({request, {}, process, node, dir}, executor_->volumes());
  ASSERT_TRUE(plan) << plan.refusal().text;
  const fs::path data = root_ / "data/volumes/shared/_data";
  fs::rename(data / "part", data / "moved");
  fs::create_symlink(root_ / "outside", data / "part");
  const auto planned = std::find_if(plan->oci.begin(), plan->oci.end(),
                                    [](const OciMount& mount) { return mount.destination == "/part"; });
  ASSERT_NE(planned, plan->oci.end());
  EXPECT_EQ(read_text(planned->source + "/f"), "mine\n");
  EXPECT_FALSE(fs::exists(planned->source + "/secret"));
  EXPECT_TRUE(unmount_sources(dir));
  EXPECT_TRUE(fs::is_empty(planned->source));
}

TEST_F(BoundariesTest, RemovingAContainerLeavesThePartsOfVolumesItHad) {
  auto filling = script_task("mkdir /v/part && echo mine > /v/part/f && echo one > /v/file");
  auto task = script_task("cat /part/f /file");
  for (const auto& [target, part] : {std::pair{"/part", "part"}, {"/file", "file"}, {"/v", ""}}) {
    Mount& mount = *(*part != '\0' ? task : filling).mutable_spec()->mutable_container()->add_mounts();
    mount.set_type(Mount::VOLUME);
    mount.set_source("shared");
    mount.set_target(target);
    mount.set_volume_subpath(part);
  }
  run(filling);
  EXPECT_EQ(output_of(task), "mine\none\n");
  ASSERT_TRUE(remove(task));
  EXPECT_EQ(read_text(root_ / "data/volumes/shared/_data/part/f"), "mine\n");
  EXPECT_EQ(read_text(root_ / "data/volumes/shared/_data/file"), "one\n");
}

// As if another container had put them there after the volume was found empty.
TEST_F(BoundariesTest, LinksPlantedInAVolumeThatIsFilledLeadNothingOut) {
  write(root_ / "image_part/folder/new", "from the image");
  write(root_ / "image_part/file", "from the image");
  write(root_ / "image_part/real/new", "from the image");
  write(root_ / "outside/file", "host");
  fs::create_directories(root_ / "volume/real");
  fs::create_symlink(root_ / "outside", root_ / "volume/folder");
  fs::create_symlink(root_ / "outside/file", root_ / "volume/file");
  const auto copied = copy_tree(open_folder(root_ / "image_part").get(), open_folder(root_ / "volume").get());
  ASSERT_TRUE(copied) << copied.refusal().text;
  EXPECT_FALSE(fs::exists(root_ / "outside/new"));
  EXPECT_EQ(read_text(root_ / "outside/file"), "host");
  EXPECT_EQ(read_text(root_ / "volume/real/new"), "from the image");
}

TEST_F(BoundariesTest, ACopiedTreeIsWhatItWas) {
  const fs::path from = root_ / "from", into = root_ / "into";
  write(from / "deep/down/file", "text");
  fs::create_directories(into);
  fs::create_hard_link(from / "deep/down/file", from / "again");
  fs::create_symlink("deep", from / "link");
  ASSERT_EQ(::mkfifo((from / "pipe").c_str(), 0600), 0);
  ASSERT_EQ(::chmod((from / "pipe").c_str(), 0620), 0);
  ASSERT_EQ(::chown((from / "deep").c_str(), 5, 6), 0);
  ASSERT_EQ(::chmod((from / "deep").c_str(), 02750), 0);
  ASSERT_EQ(::setxattr((from / "again").c_str(), "user.mark", "x", 1, 0), 0);
  ASSERT_EQ(::truncate((from / "deep/down/file").c_str(), 10 << 20), 0);
  ASSERT_TRUE(copy_tree(open_folder(from).get(), open_folder(into).get()));
  struct stat deep = {}, file = {}, again = {}, pipe = {};
  ASSERT_EQ(::stat((into / "deep").c_str(), &deep), 0);
  ASSERT_EQ(::stat((into / "deep/down/file").c_str(), &file), 0);
  ASSERT_EQ(::stat((into / "again").c_str(), &again), 0);
  ASSERT_EQ(::stat((into / "pipe").c_str(), &pipe), 0);
  EXPECT_EQ(deep.st_uid, 5U);
  EXPECT_EQ(deep.st_mode & 07777, 02750U);
  EXPECT_EQ(fs::last_write_time(into / "deep"), fs::last_write_time(from / "deep"));
  EXPECT_EQ(file.st_ino, again.st_ino);
  EXPECT_EQ(file.st_size, 10 << 20);
  EXPECT_LT(file.st_blocks, 1000) << "the hole is kept";
  EXPECT_EQ(pipe.st_mode, static_cast<mode_t>(S_IFIFO | 0620));
  EXPECT_EQ(fs::read_symlink(into / "link"), "deep");
  char mark = 0;
  EXPECT_EQ(::getxattr((into / "again").c_str(), "user.mark", &mark, 1), 1);
  EXPECT_EQ(read_text(into / "again").substr(0, 4), "text");
}

TEST_F(BoundariesTest, AccountsAreReadFromRegularFilesOfOneMebibyteOnly) {
  const fs::path passwd = root_ / "r/etc/passwd";
  const auto found = [&] { return read_accounts((root_ / "r").string()).passwd; };
  write(passwd, "ana:x:1000:1000::/:/bin/sh\n");
  EXPECT_EQ(found(), "ana:x:1000:1000::/:/bin/sh\n");
  ASSERT_EQ(::truncate(passwd.c_str(), std::int64_t{1} << 40), 0);  // sparse: nothing on the disk, a terabyte to read
  EXPECT_EQ(found(), "");
  fs::remove(passwd);
  ASSERT_EQ(::mkfifo(passwd.c_str(), 0644), 0);
  EXPECT_EQ(found(), "");
  fs::remove(passwd);
  ASSERT_EQ(::mknod(passwd.c_str(), S_IFCHR | 0644, makedev(1, 5)), 0);  // /dev/zero
  EXPECT_EQ(found(), "");
}

TEST_F(BoundariesTest, OwnerAndModeGoToTheNodeThatWasMadeNotWhereALinkLeads) {
  write(root_ / "outside", "host");
  ASSERT_EQ(::chmod((root_ / "outside").c_str(), 0600), 0);
  fs::create_symlink(root_ / "outside", root_ / "node");
  const auto folder = open_folder(root_);
  EXPECT_FALSE(images::set_node(folder.get(), "node", S_IFIFO | 0777, 5, 5));
  struct stat info = {};
  ASSERT_EQ(::stat((root_ / "outside").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0600U);
  EXPECT_EQ(info.st_uid, 0U);
}

TEST(VolumeMount, KnowsTheKernelsWordsAndLeavesTheRestToTheFileSystem) {
  const auto words = mount_words("ro,nosuid,addr=10.0.0.1,vers=4,rw,rslave,password=x");
  EXPECT_EQ(words.flags, static_cast<unsigned long>(MS_NOSUID));
  EXPECT_EQ(words.propagation, static_cast<unsigned long>(MS_SLAVE | MS_REC));
  EXPECT_EQ(words.data, "addr=10.0.0.1,vers=4,password=x");
}

// A program on PATH in place of mount(8) notes how it was called.
TEST_F(BoundariesTest, MountPasswordsAreInNoProcesssArguments) {
  const fs::path programs = root_ / "bin", seen = root_ / "seen";
  write(programs / "mount", "#!/bin/sh\necho \"$@\" > " + seen.string() + "\ncat \"$2\" > " + seen.string() +
                                ".table\necho 'mount: no such server' >&2\nexit 32\n");
  ASSERT_EQ(::chmod((programs / "mount").c_str(), 0755), 0);
  const std::string path = ::getenv("PATH");
  ::setenv("PATH", (programs.string() + ":" + path).c_str(), 1);
  const auto mounted = mount_volume(
      {{"type", "nosuchfs"}, {"device", "//server/a share"}, {"o", "user=me,password=s3cret"}}, root_ / "image", root_);
  ::setenv("PATH", path.c_str(), 1);
  ASSERT_FALSE(mounted);
  EXPECT_EQ(mounted.refusal().text, "mount: no such server");
  EXPECT_EQ(read_text(seen).find("s3cret"), std::string::npos) << read_text(seen);
  EXPECT_THAT(read_text(seen.string() + ".table"), HasSubstr("//server/a\\040share "));
  EXPECT_THAT(read_text(seen.string() + ".table"), HasSubstr(" nosuchfs user=me,password=s3cret 0 0"));
  EXPECT_FALSE(fs::exists(root_ / "mount.fstab"));
}

}  // namespace
}  // namespace skein
