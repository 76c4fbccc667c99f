// A volume gets all of an image's folder, wherever an earlier attempt has ended.
#include "runtime/containers/files/volume_fill.h"

#include <fcntl.h>
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "tests/runtime/containers/fixture.h"

namespace skein {
namespace {

class VolumeFillTest : public ExecutorTest {
 protected:
  using Path = std::filesystem::path;

  void put(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories((root_ / name).parent_path());
    std::ofstream{root_ / name} << text;
  }
  Result<void> fill() const {
    std::filesystem::create_directories(root_ / "volume");
    const UniqueFd source{::open((root_ / "seed").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    const UniqueFd volume{::open((root_ / "volume").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    return fill_volume(source.get(), volume.get());
  }
  std::map<Path, std::string> tree(const std::string& name) const {
    std::map<Path, std::string> all;
    for (const auto& entry : std::filesystem::recursive_directory_iterator{root_ / name})
      all[entry.path().lexically_relative(root_ / name)] = entry.is_regular_file() ? read_text(entry.path()) : "";
    return all;
  }
};

TEST_F(VolumeFillTest, AnInterruptedCopyIsRepeatedAndItsLinksAreNotFollowed) {
  put("seed/folder/file", "whole");
  put("volume/.skein-filling-1/folder/file", "who");
  put("outside/file", "host");
  std::filesystem::create_symlink(root_ / "outside", root_ / "volume/.skein-filling-1/link");
  ASSERT_TRUE(fill());
  EXPECT_EQ(tree("volume"), tree("seed"));
  EXPECT_EQ(read_text(root_ / "outside/file"), "host");
}

TEST_F(VolumeFillTest, AnInterruptedMoveIsCompletedAndReplacesNothing) {
  for (const char* name : {"seed/a", "seed/b", "volume/.skein-filled/a", "volume/.skein-filled/b"}) put(name, "image");
  put("volume/a", "mine");
  ASSERT_TRUE(fill());
  EXPECT_EQ(tree("volume"), (std::map<Path, std::string>{{"a", "mine"}, {"b", "image"}}));
}

TEST_F(VolumeFillTest, AVolumeWithFilesStaysAsItIs) {
  put("seed/a", "image");
  put("volume/b", "mine");
  ASSERT_TRUE(fill());
  EXPECT_EQ(tree("volume"), (std::map<Path, std::string>{{"b", "mine"}}));
}

}  // namespace
}  // namespace skein
