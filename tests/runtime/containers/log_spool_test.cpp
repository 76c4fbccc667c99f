// Copying a spool to Docker's JSON lines, with the test in conmon's place.
#include "runtime/containers/logs/log_spool.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <sys/resource.h>

#include <csignal>
#include <filesystem>
#include <fstream>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/containers/logs/log_reader.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

class LogSpoolTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = (fs::temp_directory_path() / "skein-spool-XXXXXX").string();
    log_.dir = ::mkdtemp(pattern.data());
    log_.path = log_.dir + "/x-json.log";
    ASSERT_TRUE(open_spool(log_));
  }
  void TearDown() override { fs::remove_all(log_.dir); }

  std::string spool() const { return log_.dir + "/" + kSpoolName; }
  void write(const std::string& rest) { std::ofstream{spool(), std::ios::app} << kTime << " " << rest << "\n"; }
  // Returns the output that these lines stand for.
  std::string write_numbers(int from, int count) {
    std::ofstream file{spool(), std::ios::app};
    std::string output;
    for (int n = from; n < from + count; ++n) {
      file << kTime << " stdout F " << n << "\n";
      output += std::to_string(n) + "\n";
    }
    return output;
  }
  std::string shown() const {
    std::string out;
    const auto sink = [&](const LogLine& line) { return !(out += line.text).empty(); };
    read_to_end(*open_log_cursor({log_.path, [] { return false; }}, {}), sink, [] { return false; });
    return out;
  }

  static constexpr const char* kTime = "2026-01-02T03:04:05.000000006+00:00";
  SpooledLog log_;
};

TEST_F(LogSpoolTest, AnEntryIsAWholeLineOfOneStream) {
  log_.attrs = R"({"tag":"shop"})";
  write("stdout P gr\xc3");
  write("stderr F \"a\"\t\xff");
  ASSERT_TRUE(copy_spool(log_));
  write("stdout F \xbcn");
  write("stdout P no end");
  ASSERT_TRUE(close_spool(log_));
  const std::string rest = R"(,"attrs":{"tag":"shop"},"time":"2026-01-02T03:04:05.000000006Z"})"
                           "\n";
  EXPECT_EQ(read_text(log_.path), "{\"log\":\"\\\"a\\\"\\t\uFFFD\\n\",\"stream\":\"stderr\"" + rest +
                                      "{\"log\":\"gr\u00fcn\\n\",\"stream\":\"stdout\"" + rest +
                                      R"({"log":"no end","stream":"stdout")" + rest);
  EXPECT_FALSE(fs::exists(spool()));
}

TEST_F(LogSpoolTest, OtherDriversKeepAllBytesAndTimesRise) {
  log_.settings.driver = "local";
  std::ofstream{spool(), std::ios::app} << "2026-01-02T03:04:01Z stdout P a\xff\n"
                                           "2026-01-02T03:04:02Z stderr F b\n"
                                           "2026-01-02T03:04:03Z stdout F c\n"
                                           "2026-01-02T03:04:04Z stdout F d\n"
                                           "2026-01-02T03:04:05Z stdout P e\n"
                                           "2026-01-02T03:04:06Z stderr F f\n";
  ASSERT_TRUE(close_spool(log_));
  std::string lines;
  const auto sink = [&](const LogLine& line) { return !(lines += rfc3339(line.at)[18] + line.text).empty(); };
  read_to_end(*open_log_cursor({log_.path, [] { return false; }}, {}), sink, [] { return false; });
  EXPECT_EQ(lines, "2b\n3a\377c\n4d\n6f\n6e");
}

TEST_F(LogSpoolTest, RotationKeepsABacklogForTheCollector) {
  log_.settings = {.driver = "syslog", .max_size = 100'000, .max_file = 3, .spooled = true};
  const std::string backlog = write_numbers(0, 40'000);
  ASSERT_TRUE(copy_spool(log_));
  EXPECT_TRUE(shown() == backlog);
  for (int round = 0; round < 8; ++round) {
    write_numbers(0, 1000);
    ASSERT_TRUE(copy_spool(log_));
  }
  for (const char* age : {"", ".1", ".2"}) EXPECT_LT(fs::file_size(log_.path + age), 100'100U) << age;
}

TEST_F(LogSpoolTest, TheCopierDoesNotWaitForAReader) {
  write("stdout F a");
  UniqueFd position{::open((log_.dir + "/output.position").c_str(), O_RDONLY | O_CLOEXEC)};
  ASSERT_EQ(::flock(position.get(), LOCK_EX), 0);
  EXPECT_EQ(try_copy_spool(log_, 1000).refusal().code, Errc::conflict);
  position.reset();
  ASSERT_TRUE(try_copy_spool(log_, 1000));
  EXPECT_EQ(shown(), "a\n");
}

TEST_F(LogSpoolTest, AReadingWithoutFollowEndsAlthoughTheLogGrows) {
  write("stdout F a");
  ASSERT_TRUE(copy_spool(log_));
  int lines = 0;
  const auto sink = [&](const LogLine&) {
    write("stdout F later");
    return copy_spool(log_) && ++lines < 10;
  };
  read_to_end(*open_log_cursor({log_.path, [] { return true; }}, {}), sink, [] { return false; });
  EXPECT_EQ(lines, 1);
}

TEST_F(LogSpoolTest, AWriteThatAFullDiskHasCutIsSeparatedFromTheNext) {
  const std::string notice = "skein: output is missing here: the disk was full\n";
  const auto cut_and_continue = [this](std::uintmax_t size) {
    fs::resize_file(spool(), size);
    std::ofstream{spool(), std::ios::app} << "2026-01-02T03:05:00.000000000+00:00 stdout F later\n";
  };
  constexpr std::size_t kHead = 45;
  write("stdout F " + std::string(5000, 'a'));
  cut_and_continue(4096);
  const std::string filler(8192 - fs::file_size(spool()) - kHead - 20, 'b');
  write("stdout F " + filler);
  write("stdout F cut within its time");
  cut_and_continue(8192);
  ASSERT_TRUE(copy_spool(log_));
  EXPECT_EQ(shown(), std::string(4096 - kHead, 'a') + "\n" + notice + "later\n" + filler + "\n" + notice + "later\n");
}

TEST_F(LogSpoolTest, AContainerMayPrintLinesInConmonsFormat) {
  const std::string printed = "2026-01-02T03:04:04.000000000+00:00 stderr F of a pod";
  std::string expected;
  for (int n = 0; n < 1024; ++n) {  // the lines have 99 bytes, so they begin at every offset
    write("stdout F " + printed);
    expected += printed + "\n";
  }
  ASSERT_TRUE(copy_spool(log_));
  EXPECT_EQ(shown(), expected);
}

TEST_F(LogSpoolTest, ALongLineIsCutBetweenCharacters) {
  std::string piece;
  while (piece.size() < 6000) piece += "\u20ac";
  for (int n = 0; n < 6; ++n) write((n < 5 ? "stdout P " : "stdout F ") + piece);
  ASSERT_TRUE(copy_spool(log_));
  const std::string file = read_text(log_.path);
  EXPECT_EQ(std::count(file.begin(), file.end(), '\n'), 3);
  EXPECT_EQ(shown(), piece + piece + piece + piece + piece + piece + "\n");
}

TEST_F(LogSpoolTest, NothingIsRepeatedIfThePositionWasNotSaved) {
  std::string written = write_numbers(0, 10);
  ASSERT_TRUE(copy_spool(log_));
  const std::string position = read_text(log_.dir + "/output.position");
  written += write_numbers(10, 10);
  ASSERT_TRUE(copy_spool(log_));
  ASSERT_TRUE(replace_file(log_.dir + "/output.position", position));
  written += write_numbers(20, 10);
  ASSERT_TRUE(copy_spool(log_));
  EXPECT_EQ(shown(), written);
}

// A limit on the size of files stands for the full disk.
TEST_F(LogSpoolTest, AWriteThatStoppedInALineIsCompleted) {
  const std::string written = write_numbers(0, 100);
  rlimit before = {};
  ::getrlimit(RLIMIT_FSIZE, &before);
  const rlimit small{1000, before.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  ::setrlimit(RLIMIT_FSIZE, &small);
  const bool copied = static_cast<bool>(copy_spool(log_));
  ::setrlimit(RLIMIT_FSIZE, &before);
  std::signal(SIGXFSZ, handler);
  EXPECT_FALSE(copied);
  EXPECT_EQ(fs::file_size(log_.path), 1000U);
  ASSERT_TRUE(copy_spool(log_));
  EXPECT_EQ(shown(), written);
}

TEST_F(LogSpoolTest, ASpoolThatConmonHasReplacedIsCopiedFirst) {
  std::string written = write_numbers(0, 10);
  fs::remove(spool());
  written += write_numbers(10, 10);
  ASSERT_TRUE(copy_spool(log_));
  EXPECT_EQ(shown(), written);
  EXPECT_FALSE(fs::exists(log_.dir + "/output.0"));
}

TEST_F(LogSpoolTest, FilesEndAtTheirSizeAndTheSpoolIsFreed) {
  log_.settings.max_size = 100'000;
  log_.settings.max_file = 3;
  const std::string written = write_numbers(0, 30'000);
  ASSERT_GT(log_disk_bytes(log_.path), 1'400'000U);
  ASSERT_TRUE(copy_spool(log_));
  for (const char* suffix : {"", ".1", ".2"}) EXPECT_LT(fs::file_size(log_.path + suffix), 100'100U);
  EXPECT_LT(log_disk_bytes(log_.path), 600'000U);
  EXPECT_GT(shown().size(), 12'000U);
  EXPECT_TRUE(written.ends_with(shown()));
}

TEST_F(LogSpoolTest, AFollowerGoesOnAfterATruncationAlsoIfTheFileIsLongerAgain) {
  std::string written = write_numbers(0, 3), seen;
  ASSERT_TRUE(copy_spool(log_));
  bool runs = true;
  const auto sink = [&](const LogLine& line) {
    seen += line.text;
    if (line.text != "2\n") return true;
    fs::resize_file(log_.path, 0);
    written += write_numbers(3, 10);
    runs = false;
    return static_cast<bool>(copy_spool(log_));
  };
  LogQuery query;
  query.follow = true;
  read_to_end(*open_log_cursor({log_.path, [&] { return runs; }}, query), sink, [] { return false; });
  EXPECT_EQ(seen, written);
}

TEST_F(LogSpoolTest, LinesOfAnEarlierReleaseStayReadable) {
  ASSERT_TRUE(close_spool(log_));
  std::ofstream{log_.path} << kTime << " stdout F old\n";
  ASSERT_TRUE(open_spool(log_));
  write("stdout F new");
  ASSERT_TRUE(copy_spool(log_));
  EXPECT_EQ(shown(), "old\nnew\n");
}

}  // namespace
}  // namespace skein
