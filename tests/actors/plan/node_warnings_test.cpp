#include "actors/plan/node/node_warnings.h"

#include <gtest/gtest.h>

#include <limits>

#include "events/base/clock.h"

namespace skein::plan {
namespace {

class NodeWarningsTest : public testing::Test {
 protected:
  static constexpr std::int64_t kNoon_ns = 1'700'000'000 * kSecondNs;
  static std::int64_t cluster_ns(std::int64_t second) { return kNoon_ns + second * kSecondNs; }

  bool hello(std::uint64_t instance, const std::string& addr, std::int64_t second) {
    wire::FromAgent message;
    message.mutable_hello()->set_instance(instance);
    message.mutable_hello()->set_addr(addr);
    return warnings.on_message(message, cluster_ns(second), second * kSecondNs);
  }
  bool heartbeat(std::int64_t ahead_s, std::int64_t second) {
    wire::FromAgent message;
    message.set_wall_ns(cluster_ns(second + ahead_s));
    return warnings.on_message(message, cluster_ns(second), second * kSecondNs);
  }

  NodeWarnings warnings;
};

TEST_F(NodeWarningsTest, RestartsAndOneLateMessageAreNoSecondMachine) {
  for (std::uint64_t instance = 1; instance < 50; ++instance) EXPECT_FALSE(hello(instance, "10.0.0.1", 1));
  EXPECT_FALSE(hello(48, "10.0.0.1", 2));
  EXPECT_FALSE(hello(49, "10.0.0.1", 2));
  for (int again = 0; again < 9; ++again) EXPECT_FALSE(hello(49, "10.0.0.2", 3)) << "its address has changed";
}

TEST_F(NodeWarningsTest, AgentsThatTakeTurnsAreReportedUntilOneStops) {
  for (int turn = 0; turn < 20; ++turn) hello(1 + turn % 2, "10.0.0.1", turn);
  EXPECT_EQ(warnings.text(), "two machines use the identity of this node (both at 10.0.0.1)");
  EXPECT_FALSE(heartbeat(0, 45));
  EXPECT_TRUE(heartbeat(0, 50));
  EXPECT_EQ(warnings.text(), "");
}

TEST_F(NodeWarningsTest, TwoMachinesAreLoggedTwiceAMinute) {
  int logged = 0;
  for (int second = 0; second < 120; ++second) logged += hello(1 + second % 2, "10.0.0.1", second) ? 1 : 0;
  EXPECT_EQ(logged, 4);
}

TEST_F(NodeWarningsTest, TheAddressesOfBothMachinesAreNamed) {
  for (int turn = 0; turn < 5; ++turn) hello(1 + turn % 2, turn % 2 == 0 ? "10.0.0.2" : "10.0.0.1", turn);
  EXPECT_EQ(warnings.text(), "two machines use the identity of this node (10.0.0.1 and 10.0.0.2)");
}

TEST_F(NodeWarningsTest, HeartbeatsThatWereHeldUpAreNoWrongClock) {
  for (const std::int64_t late : {15, 10, 6}) EXPECT_FALSE(heartbeat(-late, 20));
  EXPECT_FALSE(heartbeat(0, 21));
  EXPECT_FALSE(heartbeat(-6, 31));
}

TEST_F(NodeWarningsTest, AWrongClockChangesTheStatusOnlyWhenItChangesMuch) {
  EXPECT_FALSE(heartbeat(-6, 0));
  EXPECT_TRUE(heartbeat(-6, 5));
  EXPECT_EQ(warnings.text(), "the clock of this node is 6 s behind the cluster's time");
  for (int beat = 2; beat < 10; ++beat) EXPECT_FALSE(heartbeat(beat % 2 == 0 ? -4 : -7, std::int64_t{5} * beat));
  EXPECT_FALSE(heartbeat(120, 50));
  EXPECT_TRUE(heartbeat(120, 55));
  EXPECT_EQ(warnings.text(), "the clock of this node is 120 s ahead of the cluster's time");
  EXPECT_TRUE(heartbeat(1, 60));
  EXPECT_EQ(warnings.text(), "");
}

TEST(TimeOfReport, KeepsOnlyTheAgeThatTheNodeSays) {
  EXPECT_EQ(time_of_report(9'000, 9'030, 100, 200), 170);
  EXPECT_EQ(time_of_report(9'000, 0, 100, 200), 200) << "without the time of sending";
  EXPECT_EQ(time_of_report(9'000, 10, 100, 200), 200) << "its clock was set back in between";
  EXPECT_EQ(time_of_report(1, std::numeric_limits<std::int64_t>::max(), 100, 200), 100);
  EXPECT_EQ(time_of_report(std::numeric_limits<std::int64_t>::min(), 5, 100, 200), 200);
  EXPECT_EQ(time_of_report(5, 5, 300, 200), 200) << "the previous status is from the future";
}

}  // namespace
}  // namespace skein::plan
