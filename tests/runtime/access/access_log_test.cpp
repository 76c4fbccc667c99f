// Who did what on a node, on its way to the leader: nothing is lost, and what is too much is counted.
#include "runtime/access/access_log.h"

#include <gtest/gtest.h>

#include <thread>

#include "events/domain/access.h"
#include "tests/runtime/access/leader_end.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

const Caller kAlice{"alice (uid 1000)", "docker/28", "T-1"}, kBob{"bob (uid 1001)", "docker/28"};

TEST(AccessLogTest, EachCallersAccessesAreAReportOfTheirOwnInOrder) {
  const FixedClock clock;
  AccessLog log{clock};
  LeaderEnd leader{log};
  log.note(kAlice, access_called("one"));
  ASSERT_EQ(leader.accesses(1).size(), 1U);
  log.note(kBob, access_called("two"));
  log.note(kAlice, access_called("three"));
  ASSERT_EQ(leader.accesses(3).size(), 3U);
  const auto reports = leader.reports(3);
  ASSERT_EQ(reports.size(), 3U);
  EXPECT_EQ(reports[0].principal(), kAlice.principal);
  EXPECT_EQ(reports[0].reason(), "T-1");
  EXPECT_EQ(reports[0].what().accesses(0).access().at_ns(), clock.at.ns);
  EXPECT_EQ(reports[1].principal(), kBob.principal);
  EXPECT_EQ(reports[2].what().accesses(0).access().action(), "three");
}

TEST(AccessLogTest, AReportThatWasLostIsSentAgainAsItWas) {
  const FixedClock clock;
  AccessLog log{clock};
  LeaderEnd leader{log, false};
  log.note(kAlice, access_called("one"));
  ASSERT_EQ(leader.reports(1).size(), 1U);
  log.note(kAlice, access_called("two"));
  log.logged("another one");
  log.session_opened();
  auto reports = leader.reports(2);
  ASSERT_EQ(reports.size(), 2U);
  EXPECT_EQ(reports[0].SerializeAsString(), reports[1].SerializeAsString()) << "so that the leader recognizes it";
  log.logged(reports[0].id());
  reports = leader.reports(3);
  ASSERT_EQ(reports.size(), 3U);
  ASSERT_EQ(reports[2].what().accesses_size(), 1);
  EXPECT_EQ(reports[2].what().accesses(0).access().action(), "two");
}

TEST(AccessLogTest, WhatIsTooMuchIsCounted) {
  const FixedClock clock;
  AccessLog log{clock};
  for (int i = 0; i < AccessLog::kBurst + 500; ++i) log.note(kAlice, access_called("one"));  // in no swarm yet
  LeaderEnd leader{log};
  for (int i = 0; i < 500; ++i) log.note(kBob, access_called("two"));
  std::uint64_t told = 0, dropped = 0;
  for (int looks = 0; looks < 500 && dropped < 400; ++looks) {
    told = dropped = 0;
    for (const wire::AccessReport& report : leader.reports(1)) {
      told += static_cast<std::uint64_t>(report.what().accesses_size());
      dropped += report.what().dropped().count();
    }
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  }
  EXPECT_LE(told, AccessLog::kBurst + 100U);
  EXPECT_GE(dropped, 400U);
}

TEST(AccessLogTest, ReadsRefusalsAndStrangersLeaveTheBudgetOfChanges) {
  const FixedClock clock;
  AccessLog log{clock};
  LeaderEnd leader{log};
  NodeAccess refused = access_called("service rm");
  refused.mutable_access()->set_refusal("denied");
  for (int i = 0; i < 2 * AccessLog::kBurst; ++i) {
    log.note(kBob, access_called("read"), AccessKind::read);
    log.note(kBob, refused);
    log.note_unauthenticated("2001:db8::" + std::to_string(i), refused);
  }
  log.note(kAlice, access_called("container exec"));
  for (std::size_t count = 1;; ++count) {
    const auto reports = leader.reports(count);
    ASSERT_GE(reports.size(), count) << "the change was dropped";
    if (reports[count - 1].principal() == kAlice.principal) break;
  }
}

TEST(AccessLogTest, TextsThatAreNoTextAreMadeOne) {
  const FixedClock clock;
  AccessLog log{clock};
  LeaderEnd leader{log};
  NodeAccess access = access_called("container exec");
  access.mutable_access()->set_program("\xff\xfe" + std::string(5000, 'x'));
  log.note(kAlice, access);
  const auto accesses = leader.accesses(1);
  ASSERT_EQ(accesses.size(), 1U);
  EXPECT_TRUE(accesses[0].program().starts_with("??xxx"));
  EXPECT_LE(accesses[0].program().size(), 512U);
}

TEST(AccessLogTest, ATokenNamesItsReaderUntilItExpiresOrIsRemoved) {
  FixedClock clock;
  AccessLog log{clock};
  AccessToken token;
  token.set_name("grafana");
  token.set_digest(access::token_digest("secret"));
  token.set_expires_at_ns(clock.at.ns + 10);
  log.tokens_are({token});
  ASSERT_TRUE(log.reader_of("secret"));
  EXPECT_EQ(log.reader_of("secret")->name(), "grafana");
  EXPECT_FALSE(log.reader_of("other"));
  EXPECT_FALSE(log.reader_of(""));
  clock.at.ns += 10;
  ASSERT_FALSE(log.reader_of("secret"));
  EXPECT_NE(log.reader_of("secret").refusal().text.find("expired"), std::string::npos);
  log.tokens_are({});
  EXPECT_FALSE(log.reader_of("secret"));
}

}  // namespace
}  // namespace skein
