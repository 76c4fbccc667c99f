#include "runtime/volumes/backup/instant_copy.h"

#include <gmock/gmock.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "events/base/files.h"
#include "runtime/system/process.h"
#include "tests/support/scratch_directory.h"

namespace skein {
namespace {

class InstantCopyTest : public testing::Test {
 protected:
  InstantCopyTest() {
    std::filesystem::create_directories(data_ + "/folder");
    std::filesystem::create_directories(copy_.to);
    for (const char* name : {"/rows", "/gone", "/folder/inner"}) write(name, "old");
  }

  void write(const std::string& name, const std::string& text) const { std::ofstream{data_ + name} << text; }
  std::string copied(const std::string& name) const { return read_file(copy_.to + "/_data" + name).value_or("none"); }
  // `act` is what the writers do just before each pause.
  Result<void> copy_after(const std::function<void()>& act) {
    copy_.pause = [act](std::chrono::seconds) {
      act();
      return std::shared_ptr<void>{};
    };
    return copy_at_one_instant(copy_, gate_);
  }

  const ScratchDirectory scratch_;
  const std::string data_ = scratch_.path() + "/volume/_data";
  InstantCopy copy_{scratch_.path() + "/volume", scratch_.path() + "/copy", find_program("rsync"), {}};
  const Gate gate_;
};

TEST_F(InstantCopyTest, HasTheLastChangesEvenIfSizeAndTimeStay) {
  const auto time = std::filesystem::last_write_time(data_ + "/rows");
  ASSERT_TRUE(copy_after([&] {
    EXPECT_EQ(copied("/rows"), "old") << "most is copied before the pause";
    write("/rows", "new");
    std::filesystem::last_write_time(data_ + "/rows", time);
    std::filesystem::remove(data_ + "/gone");
    std::filesystem::rename(data_ + "/folder", data_ + "/renamed");
  }));
  EXPECT_EQ(copied("/rows"), "new");
  EXPECT_EQ(copied("/gone"), "none");
  EXPECT_EQ(copied("/folder/inner"), "none");
  EXPECT_EQ(copied("/renamed/inner"), "old");
}

TEST_F(InstantCopyTest, IsRefusedIfAWriterIsNotPaused) {
  const std::jthread writer{[this](const std::stop_token& stop) {
    for (; !stop.stop_requested(); std::this_thread::sleep_for(std::chrono::microseconds{200})) write("/rows", "new");
  }};
  const Result<void> done = copy_after([] {});
  ASSERT_FALSE(done);
  EXPECT_EQ(done.refusal().code, Errc::conflict);
}

TEST_F(InstantCopyTest, EndsThePauseAtItsLimit) {
  copy_.pause_limit = std::chrono::seconds{0};
  const Result<void> done = copy_after([] {});
  ASSERT_FALSE(done);
  EXPECT_THAT(done.refusal().text, testing::HasSubstr("within a pause of 0 s"));
}

TEST_F(InstantCopyTest, ADeletionIsAChange) {
  const ChangeMark mark = ChangeMark::now();
  EXPECT_FALSE(has_changed_since(data_, mark, {}, gate_));
  EXPECT_TRUE(has_changed_since(data_, mark, std::chrono::hours{1}, gate_));
  std::this_thread::sleep_for(std::chrono::milliseconds{20});  // the times of files are coarse
  std::filesystem::remove(data_ + "/folder/inner");
  EXPECT_TRUE(has_changed_since(data_, mark, {}, gate_));
}

}  // namespace
}  // namespace skein
