// Many logs on one thread: ScopeLogs and LogForwarders, over a real table and files that are written here.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "runtime/containers/container_table.h"
#include "runtime/containers/logs/log_forwarder.h"
#include "runtime/containers/logs/scope_logs.h"

namespace skein {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

bool becomes_readable(int fd, int timeout_ms) {
  pollfd entry{fd, POLLIN, 0};
  return ::poll(&entry, 1, timeout_ms) == 1;
}

class LogFollowingTest : public testing::Test, public LogTaker {
 protected:
  LogFollowingTest() { CHECK(::mkdtemp(root_.data()) != nullptr); }
  ~LogFollowingTest() override { std::filesystem::remove_all(root_); }

  // With `collector`, its driver is syslog over that unix socket.
  Container add(const std::string& name, const std::string& service, const std::string& collector = {}) {
    auto task = std::make_shared<AssignedTask>();
    task->set_service_id(service);
    Container container;
    if (!collector.empty()) {
      LogDriver& driver = *task->mutable_spec()->mutable_log_driver();
      driver.set_name(container.log.driver = "syslog");
      auto& option = *driver.add_options();
      option.set_key("syslog-address");
      option.set_value("unix://" + root_ + "/" + collector);
    }
    container.dir = root_ + "/" + name;
    std::filesystem::create_directory(container.dir);
    container.record.id = container.record.task_id = name;
    container.record.task = std::move(task);
    container.record.log_path = container.dir + "/log";
    container.set_phase(Phase::running);
    EXPECT_TRUE(table_.put(container));
    return container;
  }
  void end(Container& container) {
    container.set_phase(Phase::ended);
    EXPECT_TRUE(table_.put(container));
  }
  static void write(const Container& container, const std::string& text, const char* kind = "F") {
    std::ofstream{container.record.log_path, std::ios::app} << "2024-01-01T00:00:00Z stdout " << kind << " " << text
                                                            << "\n";
  }
  static void write_numbers(const Container& container, int count) {
    std::ofstream log{container.record.log_path, std::ios::app};
    for (int n = 0; n < count; ++n)
      log << "2024-01-01T00:00:00Z stdout F " << std::string(200, '.') << " " << n << "\n";
  }

  bool take(const std::string& task_id, const LogLine& line) override {
    taken_.push_back(task_id + ": " + line.text);
    return true;
  }
  void trouble(const std::string& why) override { ADD_FAILURE() << why; }
  std::vector<std::string> read_all(ScopeLogs& logs) {
    while (logs.read(*this) == LogCursor::Progress::more) continue;
    return std::exchange(taken_, {});
  }

  UniqueFd listen_at(const std::string& name) const {
    UniqueFd listening{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    (root_ + "/" + name).copy(address.sun_path, sizeof address.sun_path - 1);
    EXPECT_EQ(::bind(listening.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(::listen(listening.get(), 1), 0);
    return listening;
  }
  // Accepts one connection and reads it to its end. Returns the number of lines that came in order.
  static int receive_numbers(const UniqueFd& listening) {
    if (!becomes_readable(listening.get(), 60'000)) return -1;
    const UniqueFd socket{::accept4(listening.get(), nullptr, nullptr, SOCK_CLOEXEC)};
    std::string all;
    std::array<char, 65536> block{};
    for (ssize_t size = 0;
         becomes_readable(socket.get(), 60'000) && (size = ::read(socket.get(), block.data(), block.size())) > 0;)
      all.append(block.data(), static_cast<std::size_t>(size));
    int count = 0;
    std::istringstream lines{all};
    for (std::string line; std::getline(lines, line); ++count)
      if (!line.ends_with(". " + std::to_string(count))) return -1;
    return count;
  }

  static constexpr LogQuery kFollow{.follow = true, .tail = {}, .since = {}, .until = {}};
  std::string root_ = testing::TempDir() + "following-XXXXXX";
  ContainerTable table_;
  std::vector<std::string> taken_;
};

TEST_F(LogFollowingTest, NewContainersLinesAndEndsAreSignalledWithoutPolling) {
  ScopeLogs logs{table_, {"web", ""}, kFollow};
  EXPECT_THAT(read_all(logs), IsEmpty());
  write(add("other", "db"), "not of this service");
  EXPECT_FALSE(becomes_readable(logs.fd(), 0));

  Container one = add("one", "web");
  EXPECT_TRUE(becomes_readable(logs.fd(), 0));
  EXPECT_THAT(read_all(logs), IsEmpty());
  EXPECT_FALSE(becomes_readable(logs.fd(), 0));
  EXPECT_FALSE(logs.needs_polling());

  write(one, "whole");
  write(one, "unfinished", "P");
  EXPECT_TRUE(becomes_readable(logs.fd(), 0));
  EXPECT_THAT(read_all(logs), ElementsAre("one: whole\n"));
  end(one);
  EXPECT_TRUE(becomes_readable(logs.fd(), 0));
  EXPECT_THAT(read_all(logs), ElementsAre("one: unfinished"));

  end(one);
  EXPECT_THAT(read_all(logs), IsEmpty()) << "a later change of the record does not repeat the log";
  table_.erase("one");
  EXPECT_THAT(read_all(logs), IsEmpty());
}

TEST_F(LogFollowingTest, ALongLogIsReadInBlocksAndDoesNotDelayAnother) {
  write_numbers(add("long", "web"), 5000);
  write(add("short", "web"), "here");
  ScopeLogs logs{table_, {"web", ""}, kFollow};
  for (int n = 0; n < 2; ++n) logs.read(*this);
  EXPECT_THAT(taken_, testing::Contains("short: here\n"));
  EXPECT_LT(taken_.size(), 400U);
  EXPECT_EQ(read_all(logs).size(), 5001U);
}

TEST_F(LogFollowingTest, AContainerIsFoundAfterMoreChangesThanAreQueued) {
  ScopeLogs logs{table_, {"web", ""}, kFollow};
  Container changing = add("changing", "web");
  changing.record.is_partial = true;  // not saved, which is quicker
  EXPECT_THAT(read_all(logs), IsEmpty());
  for (int n = 0; n < 1100; ++n) end(changing);
  write(add("late", "web"), "here");
  EXPECT_THAT(read_all(logs), ElementsAre("late: here\n"));
}

TEST_F(LogFollowingTest, ACollectorThatDoesNotReadDelaysOnlyItsOwnLinesAndLosesNone) {
  constexpr int kLines = 10'000;  // much more than a socket holds
  const UniqueFd slow = listen_at("slow.sock"), quick = listen_at("quick.sock");
  Attempts attempts;
  LogForwarders forwarders{table_, "host", attempts};
  Container first = add("first", "web", "slow.sock"), second = add("second", "web", "quick.sock");
  write_numbers(first, kLines);
  forwarders.begin(first);
  ASSERT_TRUE(becomes_readable(slow.get(), 60'000));
  forwarders.begin(second);
  write_numbers(second, kLines);
  end(first);
  end(second);
  EXPECT_EQ(receive_numbers(quick), kLines);
  EXPECT_FALSE(LogSender::has_sent_all(first));
  EXPECT_EQ(receive_numbers(slow), kLines);
  EXPECT_TRUE(LogSender::has_sent_all(first));
}

}  // namespace
}  // namespace skein
