#include "runtime/system/folder_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>

#include <filesystem>
#include <fstream>

namespace skein {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(FolderWatchTest, ReportsTheFoldersInWhichTheNamedFileHasChanged) {
  std::string root = testing::TempDir() + "folder-watch-XXXXXX";
  ASSERT_NE(::mkdtemp(root.data()), nullptr);
  FolderWatch watch{"log"};
  for (const char* name : {"a", "b", "c"}) {
    std::filesystem::create_directory(root + "/" + name);
    watch.add(name, root + "/" + name);
  }
  watch.remove("c");
  for (const char* file : {"/a/log", "/b/other", "/c/log"}) std::ofstream{root + file} << "line";
  pollfd entry{watch.fd(), POLLIN, 0};
  EXPECT_EQ(::poll(&entry, 1, 0), 1);
  EXPECT_THAT(watch.take_changed(), ElementsAre("a"));
  EXPECT_THAT(watch.take_changed(), IsEmpty());
  EXPECT_FALSE(watch.needs_polling());
  std::filesystem::remove_all(root);
}

TEST(FolderWatchTest, AFolderWithoutAWatchIsPolled) {
  FolderWatch watch;
  watch.add("missing", "/no/such/folder");
  EXPECT_TRUE(watch.needs_polling());
  EXPECT_THAT(watch.take_changed(), ElementsAre("missing"));
  watch.remove("missing");
  EXPECT_FALSE(watch.needs_polling());
}

}  // namespace
}  // namespace skein
