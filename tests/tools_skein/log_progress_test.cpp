// The line that shows how far reading the log is.
#include "tools/skein/format/log_progress.h"

#include <gtest/gtest.h>

#include <sstream>

namespace skein::cli {
namespace {

constexpr const char* kErase = "\r\x1b[K";

class LogProgressTest : public testing::Test {
 protected:
  // What is written when the daemon tells this, `seconds` later.
  std::string after(double seconds, const LogProgress& now) {
    now_.ns += static_cast<std::int64_t>(seconds * kSecondNs);
    err_.str("");
    line_->show(now);
    return err_.str();
  }

  WallTime now_{1};
  std::istringstream in_;
  std::ostringstream out_, err_;
  Terminal console_{.in = in_,
                    .out = out_,
                    .err = err_,
                    .err_terminal = true,
                    .now = [this] { return now_; },
                    .pause = {},
                    .environment = {}};
  std::optional<LogProgressLine> line_{std::in_place, console_};
};

TEST_F(LogProgressTest, ShowsTheShareAndTheTimeLeft) {
  EXPECT_EQ(after(0, {"records", 0, 10'000'000}), "") << "it may be over at once";
  EXPECT_EQ(after(5, {"records", 4'200'000, 10'000'000}),
            std::string{kErase} + "records: 42 % (4,200,000 of 10,000,000), 7 s left");
  EXPECT_EQ(after(5, {"records", 9'999'999, 10'000'000}),
            std::string{kErase} + "records: 99 % (9,999,999 of 10,000,000), 1 s left");
}

TEST_F(LogProgressTest, EachStageHasASpeedOfItsOwn) {
  after(0, {"records", 0, 900});
  after(1, {"records", 900, 900});
  EXPECT_EQ(after(9, {"snapshots", 0, 900}), std::string{kErase} + "snapshots: 0 % (0 of 900)");
  EXPECT_EQ(after(100, {"snapshots", 300, 900}), std::string{kErase} + "snapshots: 33 % (300 of 900), 4 min left");
}

TEST_F(LogProgressTest, IsErasedInTheEndAndCutToTheTerminal) {
  console_.err_width = 12;
  line_.emplace(console_);
  after(0, {"records", 0, 900});
  EXPECT_EQ(after(1, {"records", 450, 900}), std::string{kErase} + "records: 50…");
  err_.str("");
  line_.reset();
  EXPECT_EQ(err_.str(), kErase);
}

TEST_F(LogProgressTest, NothingIsWrittenWithoutATerminal) {
  console_.err_terminal = false;
  line_.emplace(console_);
  after(0, {"records", 0, 900});
  EXPECT_EQ(after(1, {"records", 450, 900}), "");
  line_.reset();
  EXPECT_EQ(err_.str() + out_.str(), "");
}

TEST_F(LogProgressTest, ANonsensicalNumberOfADaemonIsNotShown) {
  after(0, {"records", 0, 900});
  EXPECT_EQ(after(1, {"records", 901, 900}), "");
  EXPECT_EQ(after(1, {"records", 0, 0}), "");
}

}  // namespace
}  // namespace skein::cli
