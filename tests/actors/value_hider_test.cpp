// The leader hides values in the records that it writes: with one key through all terms, and only if it may.
#include <gtest/gtest.h>

#include <algorithm>

#include "events/domain/settings.h"
#include "events/store/chain.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

class ValueHiderTest : public testing::Test {
 protected:
  ValueHiderTest() { swarm.found(3); }

  void give(const Command& command) {
    swarm.pass_until("a manager leads", [this] { return swarm.leader() != nullptr; });
    const Outcome outcome = swarm.done(*swarm.leader(), command);
    ASSERT_EQ(outcome.code(), 0U) << outcome.text();
  }
  std::vector<RecordPtr> records() { return *swarm.leader()->log->read(LogIndex{1}, {}); }
  // The variable as a claim would show it, of a service that is created and removed again.
  std::string proven(const std::string& variable) {
    Command command = create_service("db");
    command.mutable_create_service()->mutable_spec()->mutable_task()->mutable_container()->add_env(variable);
    give(command);
    Event created;
    for (const RecordPtr& stored : records()) {
      Record record;
      EXPECT_TRUE(record.ParseFromString(hashed_bytes(*stored)));
      for (const Event& event : record.events())
        if (event.has_service_created()) created = event;
    }
    swarm.leader()->read([&](const View& view) {
      EXPECT_EQ(view.service(created.id())->spec().task().container().env(0), variable) << "tasks get the value";
    });
    command.mutable_remove_service()->set_service_id(created.id());
    give(command);
    return created.service_created().spec().task().container().env(0);
  }
  std::ptrdiff_t keys() {
    return std::ranges::count_if(records(), [](const RecordPtr& record) {
      return std::ranges::any_of(record->events(), &Event::has_value_key_created);
    });
  }
  void restart(TestHost& host) {
    host.kill();
    host.start(TestHost::Start::joins);
    swarm.pass(5s);
  }
  void set_hiding(const char* value) {
    Command command;
    command.mutable_change_setting()->set_name(std::string{settings::kValuesHide});
    command.mutable_change_setting()->set_value(value);
    give(command);
  }

  TestSwarm swarm;
};

TEST_F(ValueHiderTest, EveryLeaderGivesAValueTheSameDigest) {
  EXPECT_EQ(keys(), 0);
  const std::string first = proven("PASSWORD=one");
  EXPECT_TRUE(first.starts_with("PASSWORD=hidden:")) << first;
  EXPECT_NE(proven("PASSWORD=two"), first);
  for (int term = 0; term < 4; ++term) {
    restart(*swarm.leader());
    EXPECT_EQ(proven("PASSWORD=one"), first);
  }
  EXPECT_EQ(keys(), 1);
  swarm.expect_agreement();
}

TEST_F(ValueHiderTest, TheSettingAppliesFromTheNextCommand) {
  set_hiding("off");
  EXPECT_EQ(proven("PASSWORD=one"), "PASSWORD=one");
  set_hiding("on");
  EXPECT_NE(proven("PASSWORD=one"), "PASSWORD=one");
  swarm.expect_agreement();
}

}  // namespace
}  // namespace skein::test
