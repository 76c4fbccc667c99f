// Reading logs back, over files written here.
#include "runtime/containers/logs/log_reader.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "runtime/containers/logs/log_rotation.h"
#include "runtime/system/folder_watch.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

class LogReaderTest : public ::testing::Test {
 protected:
  LogReaderTest() {
    std::string pattern = (fs::temp_directory_path() / "skein-log-XXXXXX").string();
    dir_ = ::mkdtemp(pattern.data());
    path_ = (dir_ / "x.log").string();
  }
  ~LogReaderTest() override { fs::remove_all(dir_); }

  // One line of conmon's: second `s` of a fixed minute.
  static std::string line(int s, const std::string& rest) {
    return rfc3339({1'700'000'000'000'000'000 + s * 1'000'000'000LL}) + " " + rest + "\n";
  }
  void write(const std::string& text, int age = 0) {
    std::ofstream{age == 0 ? path_ : path_ + "." + std::to_string(age), std::ios::app} << text;
  }
  std::string read(const LogQuery& query = {}) const {
    std::string out;
    const auto sink = [&](const LogLine& each) {
      out += (each.error_stream ? "E:" : "") + each.text;
      return true;
    };
    read_to_end(*open_log_cursor({path_, [] { return false; }}, query), sink, [] { return false; });
    return out;
  }
  std::string tail(std::uint64_t count) const {
    LogQuery query;
    query.tail = count;
    return read(query);
  }

  fs::path dir_;
  std::string path_;
};

TEST_F(LogReaderTest, PartialLinesAreJoinedByStream) {
  write(line(1, "stdout P ab") + line(2, "stderr F oops") + line(3, "stdout P cd") + line(4, "stdout F ef"));
  EXPECT_EQ(read(), "E:oops\nabcdef\n");
}

TEST_F(LogReaderTest, UnfinishedLastLineHasNoNewline) {
  write(line(1, "stdout F whole") + line(2, "stdout P half"));
  EXPECT_EQ(read(), "whole\nhalf");
  EXPECT_EQ(tail(1), "half");
}

TEST_F(LogReaderTest, EmptyLinesAndForeignLines) {
  write(line(1, "stdout F ") + "garbage\n" + line(2, "stdin F no\n") + line(3, "stdout F last"));
  EXPECT_EQ(read(), "\nlast\n");
}

TEST_F(LogReaderTest, TailCountsMessagesFromTheEnd) {
  for (int n = 0; n < 10; ++n) write(line(n, "stdout F " + std::to_string(n)));
  EXPECT_EQ(tail(0), "");
  EXPECT_EQ(tail(1), "9\n");
  EXPECT_EQ(tail(3), "7\n8\n9\n");
  EXPECT_EQ(tail(9), "1\n2\n3\n4\n5\n6\n7\n8\n9\n");
  EXPECT_EQ(tail(10), tail(1000));
}

TEST_F(LogReaderTest, TailOfJoinedLinesIsTheWholeOfThem) {
  write(line(1, "stdout F first") + line(2, "stdout P se") + line(3, "stdout P co") + line(4, "stdout F nd"));
  EXPECT_EQ(tail(1), "second\n");
  EXPECT_EQ(tail(2), "first\nsecond\n");
}

// Tail must agree with reading it all, wherever the blocks of the backward scan fall.
TEST_F(LogReaderTest, TailAgreesWithTheWholeForEveryCount) {
  std::vector<std::string> all;
  for (int n = 0; n < 300; ++n) {
    std::string text(static_cast<std::size_t>(n * 37 % 1500), 'x');
    text += std::to_string(n);
    write(line(n % 60, "stdout F " + text), n < 100 ? 2 : n < 200 ? 1 : 0);
    all.push_back(text + "\n");
  }
  std::string expected;
  for (std::size_t count = 1; count <= all.size(); ++count) {
    expected = all[all.size() - count] + expected;
    ASSERT_EQ(tail(count), expected) << count;
  }
}

TEST_F(LogReaderTest, SinceAndUntilAreInclusive) {
  for (int n = 0; n < 6; ++n) write(line(n, "stdout F " + std::to_string(n)));
  LogQuery query;
  query.since = {1'700'000'002'000'000'000};
  query.until = {1'700'000'004'000'000'000};
  EXPECT_EQ(read(query), "2\n3\n4\n");
}

TEST_F(LogReaderTest, SinceTakesOnlyTheTimeOfTheLineItself) {
  write(R"({"log":"old\n","stream":"stdout","time":"2023-11-14T22:13:21.999Z"}
{"log":"a\n","stream":"stdout","time":"2023-11-14T22:13:22Z"}
{"time":"2023-11-14T22:13:23Z","log":"b\n","attrs":{"x":"","time":"2001-01-01T00:00:00Z"}}
)");
  const std::string text = R"({"log":"c","time":"2001-01-01T00:00:00Z"})";
  write(line(5, "stdout F " + text));
  LogQuery query;
  query.since = {1'700'000'002'000'000'000};
  EXPECT_EQ(read(query), "a\nb\n" + text + "\n");
}

TEST_F(LogReaderTest, SinceKeepsTheLineAfterAnUnfinishedOne) {
  write(line(1, "stdout P last words"));
  write(line(5, "stdout F next run"));
  LogQuery query;
  query.since = {1'700'000'002'000'000'000};
  EXPECT_EQ(read(query), "next run\n");
}

TEST_F(LogReaderTest, UntilKeepsALineThatWasBegunBefore) {
  write(line(1, "stderr P begun"));
  write(line(5, "stdout F late"));
  LogQuery query;
  query.until = {1'700'000'004'000'000'000};
  EXPECT_THAT(read(query), testing::AllOf(testing::HasSubstr("begun"), testing::Not(testing::HasSubstr("late"))));
}

TEST_F(LogReaderTest, SinkEndsTheReading) {
  for (int n = 0; n < 6; ++n) write(line(n, "stdout F " + std::to_string(n)));
  int seen = 0;
  const auto sink = [&](const LogLine&) { return ++seen < 2; };
  LogQuery query;
  query.follow = true;
  read_to_end(*open_log_cursor({path_, [] { return true; }}, query), sink, [] { return false; });
  EXPECT_EQ(seen, 2);
}

TEST_F(LogReaderTest, FollowGoesThroughRotationAndLosesNothing) {
  constexpr int kLines = 3000;
  std::atomic<bool> running = true;
  write(line(0, "stdout F 0"));
  std::thread writer{[&] {
    for (int n = 1; n < kLines; ++n) {
      if (n % 500 == 0) {
        for (int age = n / 500; age > 0; --age) {
          fs::rename(age == 1 ? path_ : path_ + "." + std::to_string(age - 1), path_ + "." + std::to_string(age));
        }
      }
      write(line(n % 60, "stdout F " + std::to_string(n)));
    }
    running = false;
  }};
  int next = 0;
  LogQuery query;
  query.follow = true;
  const auto sink = [&](const LogLine& each) {
    EXPECT_EQ(each.text, std::to_string(next) + "\n");
    return ++next < kLines;
  };
  read_to_end(*open_log_cursor({path_, [&] { return running.load(); }}, query), sink, [] { return false; });
  writer.join();
  EXPECT_EQ(next, kLines);
}

// As one that sends lines on to a collector which was away for long.
TEST_F(LogReaderTest, FollowReadsWhatWasPackedMeanwhile) {
  const LogSettings settings{.max_size = 1, .max_file = 9, .compress = true};
  std::ofstream{dir_ / "ctl"}.close();  // where the monitor would listen
  int next = 0;
  const auto write_and_rotate = [&](int n) {
    write(line(n, "stdout F " + std::to_string(n)));
    fs::last_write_time(path_, fs::file_time_type{std::chrono::seconds{n}});
    rotate_log(settings, path_, dir_);
  };
  const auto sink = [&](const LogLine& each) {
    EXPECT_EQ(each.text, std::to_string(next) + "\n");
    for (int n = 1; next == 0 && n < 6; ++n) write_and_rotate(n);
    return ++next < 6 && !HasFailure();
  };
  write_and_rotate(0);
  LogQuery query;
  query.follow = true;
  read_to_end(*open_log_cursor({path_, [] { return false; }}, query), sink, [] { return false; });
  EXPECT_EQ(next, 6);
  EXPECT_TRUE(fs::exists(path_ + ".5.gz"));
}

TEST_F(LogReaderTest, AFollowerIsToldOfTheFilesThatItHasMissed) {
  const LogSettings settings{.max_size = 1, .max_file = 2};
  std::ofstream{dir_ / "ctl"}.close();
  const auto write_and_rotate = [&](int n) {
    write(line(n, "stdout F " + std::to_string(n)));
    fs::last_write_time(path_,
                        std::chrono::file_clock::from_sys(std::chrono::sys_seconds{std::chrono::seconds{n + 1}}));
    rotate_log(settings, path_, dir_);
  };
  std::string got;
  const auto sink = [&](const LogLine& each) {
    got += each.is_notice ? "missing\n" : each.text;
    if (each.text == "0\n") write_and_rotate(1);  // only the file that is being read is dropped
    for (int n = 2; each.text == "1\n" && n <= 4; ++n) write_and_rotate(n);
    return true;
  };
  write_and_rotate(0);
  LogQuery query;
  query.follow = true;
  read_to_end(*open_log_cursor({path_, [] { return false; }}, query), sink, [] { return false; });
  EXPECT_EQ(got, "0\n1\nmissing\n4\n");
}

TEST_F(LogReaderTest, RotationWithoutCompressionLeavesTheFilesOfLogrotate) {
  std::ofstream{path_ + ".1.gz"}.close();
  write(line(0, "stdout F 0"));
  shift_log_files({.max_size = 1, .max_file = 2}, path_);
  EXPECT_TRUE(fs::exists(path_ + ".1"));
  EXPECT_TRUE(fs::exists(path_ + ".1.gz"));
}

TEST_F(LogReaderTest, FollowIsWokenAndEndsWhenTheContainerHasEnded) {
  write(line(0, "stdout F 0"));
  LogQuery query;
  query.follow = true;
  bool running = true;
  const auto cursor = open_log_cursor({path_, [&] { return running; }}, query);
  FolderWatch watch;
  watch.add("log", cursor->folder());
  const auto sink = [](const LogLine&) { return true; };
  EXPECT_EQ(cursor->read(sink), LogCursor::Progress::more);
  EXPECT_EQ(cursor->read(sink), LogCursor::Progress::waiting);
  running = false;
  wake_followers(path_);
  EXPECT_TRUE(watch.take_changed().contains("log"));
  EXPECT_EQ(cursor->read(sink), LogCursor::Progress::ended);
}

TEST_F(LogReaderTest, FollowEndsWhenCancelled) {
  write(line(0, "stdout F 0"));
  LogQuery query;
  query.follow = true;
  int looked = 0;
  read_to_end(
      *open_log_cursor({path_, [] { return true; }}, query), [](const LogLine&) { return true; },
      [&] { return ++looked > 3; });
}

}  // namespace
}  // namespace skein
