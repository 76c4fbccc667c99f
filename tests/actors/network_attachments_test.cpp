// Which answer of the leader belongs to a container's request for networks.
#include "actors/agent/network_attachments.h"

#include <gtest/gtest.h>

namespace skein {
namespace {

template <class Message>
Message on_networks(std::initializer_list<const char*> networks) {
  Message message;
  message.set_id("container");
  for (const char* network : networks) message.add_networks()->set_network_id(network);
  return message;
}

TEST(NetworkAttachmentsTest, AnAnswerToAnEarlierReportIsNotTheAnswerToTheRequest) {
  NetworkAttachments attachments{{on_networks<AttachedContainer>({"front"})}};
  auto answer = attachments.request(on_networks<AttachedContainer>({"front", "back"}));
  attachments.answered(on_networks<wire::AttachAnswer>({"front"}));
  EXPECT_EQ(answer.wait_for(std::chrono::seconds{0}), std::future_status::timeout);
  attachments.answered(on_networks<wire::AttachAnswer>({"front", "back"}));
  ASSERT_EQ(answer.wait_for(std::chrono::seconds{0}), std::future_status::ready);
  EXPECT_EQ(answer.get()->size(), 2U);
}

TEST(NetworkAttachmentsTest, ANodeThatStopsDoesNotWaitForTheLeader) {
  NetworkAttachments attachments{{}};
  auto before = attachments.request(on_networks<AttachedContainer>({"front"}));
  attachments.close();
  auto after = attachments.request(on_networks<AttachedContainer>({"front"}));
  for (auto* answer : {&before, &after}) {
    ASSERT_EQ(answer->wait_for(std::chrono::seconds{0}), std::future_status::ready);
    EXPECT_EQ(answer->get().refusal().code, Errc::unavailable);
  }
}

}  // namespace
}  // namespace skein
