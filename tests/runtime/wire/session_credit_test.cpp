// An agent that says more than its manager works on: it is not read any more, until there is room again.
#include "runtime/wire/session_credit.h"

#include <gtest/gtest.h>

#include "runtime/wire/grpc_session_wire.h"
#include "tests/runtime/wire/loopback.h"

namespace skein {
namespace {

std::shared_ptr<const wire::FromAgent> word(std::size_t bytes = 0) {
  auto out = std::make_shared<wire::FromAgent>();
  out->set_wall_ns(1);
  out->mutable_hello()->set_addr(std::string(bytes, 'x'));
  return out;
}

struct SessionCreditTest : testing::Test {
  SessionCreditTest() {
    host.start();
    said = wire.dial(host.addr(), told);
    said->put(word());
    session = host.endpoint->sessions.take().value();
    session.said->messages.take();
  }
  // Until nothing has arrived for a moment.
  std::size_t arrived() {
    std::size_t count = 0;
    while (const auto message = session.said->messages.take(std::chrono::milliseconds{500})) {
      kept.push_back(*message);
      ++count;
    }
    return count;
  }

  TestSwarm swarm;
  Host host{swarm, 'a'};
  Holder worker{swarm.issue(object_id('w'), WORKER)};
  GrpcSessionWire wire{worker.source()};
  std::shared_ptr<NotingSink<wire::ToAgent>> told = std::make_shared<NotingSink<wire::ToAgent>>();
  FromAgentSink said;
  Attended session;
  std::vector<std::shared_ptr<const wire::FromAgent>> kept;
};

TEST_F(SessionCreditTest, ReadsOnAsMessagesAreLetGo) {
  for (int i = 0; i < 1000; ++i) said->put(word());
  EXPECT_EQ(arrived(), SessionCredit::kMessages);
  kept.resize(SessionCredit::kMessages / 2);
  EXPECT_EQ(arrived(), SessionCredit::kMessages / 2);
  for (std::size_t all = 3 * SessionCredit::kMessages / 2; all < 1000; ++all) {
    kept.clear();
    ASSERT_TRUE(session.said->messages.take());
  }
}

TEST_F(SessionCreditTest, CountsBytesToo) {
  for (int i = 0; i < 6; ++i) said->put(word(7 * 1024 * 1024));
  EXPECT_EQ(arrived(), 3U);
}

TEST_F(SessionCreditTest, AnAgentThatGoesWhileItIsNotReadIsMissed) {
  for (int i = 0; i < 1000; ++i) said->put(word());
  EXPECT_EQ(arrived(), SessionCredit::kMessages);
  said->end({Errc::unavailable, "goodbye"});
  kept.clear();
  while (session.said->ends.size() == 0)
    if (!session.said->messages.take(std::chrono::milliseconds{100})) break;
  EXPECT_TRUE(session.said->ends.take());
}

TEST_F(SessionCreditTest, AMessageThatIsTooLongEndsTheSession) {
  said->put(word(SessionCredit::kMessageBytesMax + 1));
  const auto why = told->ends.take();
  ASSERT_TRUE(why);
  EXPECT_EQ(why->code, Errc::exhausted);
  EXPECT_TRUE(session.said->ends.take());
}

TEST_F(SessionCreditTest, AHelloWithoutAClockIsOfAReleaseThatIsTooOld) {
  auto message = std::make_shared<wire::FromAgent>();
  message->mutable_hello();
  said->put(message);
  const auto why = told->ends.take();
  ASSERT_TRUE(why);
  EXPECT_EQ(why->text, "node " + object_id('w') + " runs a release before 0.3: upgrade it to 0.3 first");
  EXPECT_EQ(session.said->messages.size(), 0U);
}

TEST_F(SessionCreditTest, AMessageThatCannotBeParsedEndsTheSession) {
  auto message = std::make_shared<wire::FromAgent>();
  message->mutable_hello()->set_addr("\xff");  // libprotobuf writes a string that is not UTF-8, but does not read it
  said->put(message);
  const auto why = told->ends.take();
  ASSERT_TRUE(why);
  EXPECT_EQ(why->text, "a message of node " + object_id('w') + " is damaged");
  EXPECT_TRUE(session.said->ends.take());
  EXPECT_EQ(session.said->messages.size(), 0U);
}

}  // namespace
}  // namespace skein
