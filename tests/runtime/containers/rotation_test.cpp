// Rotation of a real container's log, with the monitor writing all the while.
#include <chrono>
#include <fstream>
#include <thread>

#include "runtime/containers/logs/log_spool.h"
#include "tests/runtime/containers/fixture.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

class RotationTest : public ExecutorTest {
 protected:
  static void add_option(AssignedTask& task, const std::string& key, const std::string& value) {
    auto& option = *task.mutable_spec()->mutable_log_driver()->add_options();
    option.set_key(key);
    option.set_value(value);
  }
  // Leaves a prepared container as earlier releases do: conmon writes its log, and there is no spool.
  void drop_spool(const AssignedTask& task) {
    const fs::path dir = fs::path{record(task).log_path}.parent_path();
    drop_executor();
    auto stored = nlohmann::json::parse(read_text(dir / "record.json"));
    stored["log_path"] = dir / kSpoolName;
    stored["log"].erase("spooled");
    std::ofstream{dir / "record.json"} << stored;
    open_executor();
    ASSERT_TRUE(executor_->recover());
  }
};

TEST_F(RotationTest, FollowerSeesEveryLineAndOldFilesAreKeptToTheirNumber) {
  auto task = script_task("i=0; while true; do seq $i $((i+99)); i=$((i+100)); done");
  task.mutable_spec()->mutable_log_driver()->set_name("local");
  add_option(task, "max-size", "10k");
  add_option(task, "max-file", "3");
  task.mutable_spec()->mutable_container()->set_stop_signal("KILL");
  ASSERT_TRUE(prepare(task));
  drop_spool(task);  // with a spool: log_spool_test.cpp
  ASSERT_TRUE(start(task));
  const auto path = record(task).log_path;
  LogQuery query;
  query.follow = true;
  std::uint64_t next = 0;
  const auto sink = [&](const LogLine& line) {
    EXPECT_EQ(line.text, std::to_string(next) + "\n");
    ++next;
    return line.text.size() > 0 && !fs::exists(path + ".2") && !HasFailure();
  };
  ASSERT_TRUE(executor_->directory().logs(record(task).id, query, sink, [] { return false; }));
  EXPECT_GT(next, 100U);
  ASSERT_TRUE(stop(task));
  EXPECT_FALSE(fs::exists(path + ".3"));
}

// The options are named max-size and so on, or, where lines are sent away, cache-max-size.
TEST_F(RotationTest, PackedFilesAreReadBack) {
  for (const auto& [driver, prefix] : {std::pair{"local", ""}, {"gelf", "cache-"}}) {
    fs::create_directories(root_ / driver);
    auto task =
        script_task("for i in 1 2 3 4; do seq ${i}000 ${i}999; until test -e /go/$i; do sleep 0.05; done; done");
    auto& mount = *task.mutable_spec()->mutable_container()->add_mounts();
    mount.set_type(Mount::BIND);
    mount.set_source(root_ / driver);
    mount.set_target("/go");
    task.mutable_spec()->mutable_log_driver()->set_name(driver);
    if (*prefix != '\0') add_option(task, "gelf-address", "udp://127.0.0.1:9");
    for (const auto& [key, value] : {std::pair{"max-size", "10k"}, {"max-file", "5"}, {"compress", "true"}})
      add_option(task, std::string{prefix} + key, value);
    ASSERT_TRUE(prepare(task)) << driver;
    drop_spool(task);
    ASSERT_TRUE(start(task));
    const auto path = record(task).log_path;
    std::string written;
    for (int i = 1; i <= 4; ++i) {
      for (int n = 1000 * i; n < 1000 * i + 1000; ++n) written += std::to_string(n) + "\n";
      wait_for_output(task, std::to_string(1000 * i + 999));
      while (!fs::exists(path + "." + std::to_string(i)) && !fs::exists(path + "." + std::to_string(i) + ".gz"))
        std::this_thread::sleep_for(std::chrono::milliseconds{10});
      std::ofstream{root_ / driver / std::to_string(i)}.close();
    }
    wait_exit(task);
    EXPECT_TRUE(fs::exists(path + ".4.gz")) << driver;
    EXPECT_EQ(log_of(task), written) << driver;
  }
}

TEST_F(RotationTest, PackedFilesOfASpoolAreReadBack) {
  for (const char* driver : {"json-file", "local"}) {
    auto task = script_task("seq 1000 1999");
    task.mutable_spec()->mutable_log_driver()->set_name(driver);
    for (const auto& [key, value] : {std::pair{"max-size", "10k"}, {"max-file", "9"}, {"compress", "true"}})
      add_option(task, key, value);
    std::string written;
    for (int n = 1000; n < 2000; ++n) written += std::to_string(n) + "\n";
    EXPECT_EQ(output_of(task), written) << driver;
    EXPECT_TRUE(fs::exists(record(task).log_path + ".4.gz")) << driver;
  }
}

TEST_F(RotationTest, OneFileStaysWithinItsSize) {
  auto task = script_task("seq 1 20000");
  add_option(task, "max-size", "20k");
  run(task);
  EXPECT_LE(fs::file_size(record(task).log_path), 21'000U);
  LogQuery query;
  query.tail = 1;
  EXPECT_EQ(log_of(task, query), "20000\n");
}

TEST_F(RotationTest, BadOptionsAreRefused) {
  auto task = script_task("true");
  add_option(task, "max-size", "ten");
  EXPECT_EQ(prepare(task).refusal().text, "invalid size: 'ten'");
  auto other = script_task("true");
  add_option(other, "colour", "red");
  EXPECT_EQ(prepare(other).refusal().text, "unknown log opt 'colour' for json-file log driver");
}

}  // namespace
}  // namespace skein
