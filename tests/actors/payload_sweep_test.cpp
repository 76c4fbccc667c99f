// Payloads whose record was truncated are erased, and no others.
#include "actors/manager/payload_sweep.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "events/domain/decision.h"
#include "tests/actors/test_node.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

Command secret_for_sweep(const std::string& name) {
  Command command;
  command.mutable_create_secret()->mutable_spec()->set_name(name);
  command.mutable_create_secret()->set_data("password");
  return command;
}

TEST(PayloadSweeps, AFormerLeaderKeepsNoSecretThatWasNotCommitted) {
  TestSwarm swarm;
  swarm.found(3);
  TestHost& former = *swarm.leader();
  ASSERT_EQ(swarm.done(former, secret_for_sweep("kept")).code(), 0U);
  const std::vector<std::string> committed = *former.log->payload_digests();
  swarm.net.cut_off(former.id());
  swarm.submit(former, secret_for_sweep("lost"));
  swarm.pass(milliseconds{100});
  former.kill();
  former.start(TestHost::Start::joins);
  swarm.pass(milliseconds{5000});
  EXPECT_EQ(former.log->payload_digests()->size(), committed.size() + 1) << "its record may still be committed";
  swarm.net.mend();
  swarm.pass(milliseconds{5000});
  for (const auto& host : swarm.hosts()) EXPECT_EQ(*host->log->payload_digests(), committed) << host->id();
}

TEST(PayloadSweeps, AStateOfAnEarlierTermErasesNothing) {
  TestNode node;
  node.found();
  std::optional<PayloadSweep> sweep;
  node.read([&](const View& view) { sweep.emplace(view); });
  node.done(secret_for_sweep("later"));
  SeededRng rng{99};
  AppendGroup unnamed;
  unnamed.payloads.push_back(detach("password", rng));
  ASSERT_TRUE(node.log.append(unnamed));
  EXPECT_EQ(*sweep->run(node.log), 1U);
  unnamed.hard_state = node.log.hard_state();
  unnamed.hard_state->term = Term{9};
  ASSERT_TRUE(node.log.append(unnamed));
  EXPECT_EQ(*sweep->run(node.log), 0U);
}

bool can_name_payload(const google::protobuf::FieldDescriptor* first) {
  std::set seen{first};
  for (std::vector open{first}; !open.empty();) {
    const google::protobuf::FieldDescriptor& field = *open.back();
    open.pop_back();
    if (field.name().ends_with("payload")) return true;
    for (int at = 0; field.message_type() != nullptr && at < field.message_type()->field_count(); ++at)
      if (seen.insert(field.message_type()->field(at)).second) open.push_back(field.message_type()->field(at));
  }
  return false;
}

// The sweep would erase a payload that only another part of the state names, such as a task.
TEST(PayloadSweeps, ReadAllPartsOfTheStateThatNamePayloads) {
  std::vector<std::string> parts;
  for (int at = 0; at < Snapshot::descriptor()->field_count(); ++at)
    if (can_name_payload(Snapshot::descriptor()->field(at))) parts.push_back(Snapshot::descriptor()->field(at)->name());
  EXPECT_THAT(parts, testing::ElementsAre("cluster", "services", "specs", "secrets", "configs", "certificates"));
}

}  // namespace
}  // namespace skein::test
