// What a log driver says on the wire, byte by byte.
#include "runtime/containers/logs/log_message.h"
#include "runtime/containers/logs/log_settings.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>

namespace skein {
namespace {

// 2026-11-20 12:00:00 UTC, where the clocks are 5:45 ahead; the rule needs no time zone files.
class LogMessageTest : public ::testing::Test {
 protected:
  LogMessageTest() {
    ::setenv("TZ", "HERE-5:45", 1);
    ::tzset();
  }
  ~LogMessageTest() override {
    ::unsetenv("TZ");
    ::tzset();
  }
  static std::string syslog(const char* format) {
    LogDriver driver;
    driver.set_name("syslog");
    for (const auto& [key, value] : {std::pair{"syslog-format", format}, {"tag", "shop"}}) {
      auto& option = *driver.add_options();
      option.set_key(key);
      option.set_value(value);
    }
    const LogMessages messages{*log_destination(driver), {}, "node1"};
    return messages.of({false, {1'795'176'000'000'000'000}, "hi"}, "hi").front();
  }
};

TEST_F(LogMessageTest, SyslogWithoutAZoneIsInLocalTime) {
  EXPECT_TRUE(syslog("").starts_with("<30>Nov 20 17:45:00 shop[")) << syslog("");
  EXPECT_TRUE(syslog("rfc3164").starts_with("<30>Nov 20 17:45:00 node1 shop[")) << syslog("rfc3164");
}

TEST_F(LogMessageTest, SyslogWithAZoneIsInUtc) {
  EXPECT_TRUE(syslog("rfc5424").starts_with("<30>1 2026-11-20T12:00:00Z node1 shop ")) << syslog("rfc5424");
}

TEST(LogTagTest, IsCutAtItsLimit) {
  ContainerRecord container;
  container.name = "one";
  container.argv = {std::string(100'000, 'x')};
  EXPECT_EQ(expand_tag("a{{ .Name }}{{.None}}{{.Name}}b", container), "aone{{.None}}oneb");
  std::string tag;
  for (int i = 0; i < 100'000; ++i) tag += "{{.Command}}";
  EXPECT_TRUE(expand_tag(tag, container) == std::string(kTagBytesMax, 'x'));
}

// Releases 0.1 and 0.2 took expressions of ECMAScript.
TEST(LogDetailsTest, AStoredExpressionThatCannotBeCompiledChoosesNothing) {
  AssignedTask task;
  LogDriver& driver = *task.mutable_spec()->mutable_log_driver();
  driver.set_name("syslog");
  for (const auto& [key, value] : {std::pair{"env-regex", "(?!B)"}, {"env", "B"}}) {
    auto& option = *driver.add_options();
    option.set_key(key);
    option.set_value(value);
  }
  ContainerRecord container;
  container.task = std::make_shared<const AssignedTask>(task);
  container.env = {"A=1", "B=2"};
  EXPECT_TRUE(log_settings(driver));
  EXPECT_EQ(check_new_log_options(driver).refusal().text,
            "invalid regular expression for env-regex: '(?!B)': error parsing regexp: invalid perl operator: (?!");
  EXPECT_EQ(log_details(container), (std::vector<std::pair<std::string, std::string>>{{"B", "2"}}));
}

TEST(LogDetailsTest, AreWhatTheOptionsName) {
  auto task = std::make_shared<AssignedTask>();
  LogDriver& driver = *task->mutable_spec()->mutable_log_driver();
  const auto add = [](auto& into, const char* key, const char* value) {
    into.set_key(key);
    into.set_value(value);
  };
  add(*task->mutable_spec()->mutable_container()->add_labels(), "tier", "front");
  add(*task->mutable_spec()->mutable_container()->add_labels(), "other", "x");
  ContainerRecord container;
  container.name = "web";
  container.env = {"A=1", "B=2"};
  container.task = task;
  EXPECT_TRUE(log_details(container).empty());
  add(*driver.add_options(), "labels", "tier");
  add(*driver.add_options(), "env-regex", "^B");
  add(*driver.add_options(), "tag", "{{.Name}}");
  using Fields = std::vector<std::pair<std::string, std::string>>;
  EXPECT_EQ(log_details(container), (Fields{{"tier", "front"}, {"B", "2"}, {"tag", "web"}}));
}

}  // namespace
}  // namespace skein
