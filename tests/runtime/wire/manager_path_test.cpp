// What a machine finds out about its way to a manager, and what users are told of it.
#include "runtime/wire/enroll/manager_path.h"

#include <gmock/gmock.h>

#include "runtime/wire/enroll/path_trouble.h"
#include "tests/runtime/wire/loopback.h"

namespace skein {
namespace {

using std::chrono::hours;
using std::chrono::nanoseconds;
using testing::HasSubstr;
using Answer = ManagerPath::Answer;

class ManagerPathTest : public testing::Test {
 protected:
  ManagerPathTest() { host_.start(); }
  ManagerPath look() const { return look_at_manager(host_.addr(), clock_); }

  const TestSwarm swarm_;
  Host host_{swarm_, 'a', std::make_shared<OpenGate>(swarm_)};
  Moving clock_;
};

TEST_F(ManagerPathTest, IsFineWhereAManagerAnswers) {
  const ManagerPath path = look();
  EXPECT_EQ(path.answer, Answer::manager) << path.detail;
  EXPECT_EQ(path.address, loopback());
  EXPECT_EQ(path.clock_ahead, nanoseconds{0});
  EXPECT_TRUE(troubles_of(path).empty());
}

TEST_F(ManagerPathTest, ShowsHowFarTheClocksAreApart) {
  host_.clock.ahead_ns = nanoseconds{hours{-49}}.count();
  const ManagerPath path = look();
  EXPECT_LT(path.clock_ahead, -hours{48});
  EXPECT_THAT(why_unreachable(host_.addr(), path).value_or(""), HasSubstr("is 2 days behind this machine's"));
  host_.clock.ahead_ns = nanoseconds{std::chrono::minutes{3}}.count();
  const std::vector<PathTrouble> troubles = troubles_of(look());
  ASSERT_EQ(troubles.size(), 1U);
  EXPECT_FALSE(troubles[0].is_fault);
  EXPECT_THAT(troubles[0].what, HasSubstr("ahead of this machine's"));
}

TEST_F(ManagerPathTest, SaysThatNothingListens) {
  const std::string addr = loopback() + ":1";
  const ManagerPath path = look_at_manager(addr, clock_);
  EXPECT_EQ(path.answer, Answer::refused);
  EXPECT_THAT(why_unreachable(addr, path).value_or(""), HasSubstr("nothing listens on port 1 of " + loopback()));
}

ManagerPath silent_path(PacketPath::State packets) {
  ManagerPath path{Answer::silent, "mgr", "2377", "10.0.0.1", "", {}, {}};
  path.packets.state = packets;
  return path;
}

TEST(PathTrouble, TellsAFirewallFromAMachineThatIsDown) {
  const PathTrouble blocked = troubles_of(silent_path(PacketPath::State::passes)).front();
  EXPECT_EQ(blocked.what, "a firewall drops packets to port 2377/tcp of 10.0.0.1");
  EXPECT_EQ(blocked.mend,
            "on that machine: iptables -I INPUT -p tcp --dport 2377 -j ACCEPT  # or the same in your firewall");
  EXPECT_THAT(troubles_of(silent_path(PacketPath::State::unknown)).front().what, HasSubstr("the machine is down"));
}

TEST(PathTrouble, NamesTheMtuThatWorks) {
  ManagerPath path = silent_path(PacketPath::State::lost);
  path.answer = Answer::stalled;
  path.packets.mtu = 1400;
  path.packets.interface = "eth0";
  EXPECT_EQ(troubles_of(path).front().mend, "on this machine: ip link set dev eth0 mtu 1400");
}

}  // namespace
}  // namespace skein
