#include "actors/base/caf_system.h"

#include <gtest/gtest.h>

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>

namespace skein {
namespace {

TEST(SystemConfigTest, AnActorHandlesTheMessagesOfThousandsOfOthersInOneTurn) {
  constexpr int kMessages = 5000;
  int handled = 0, handled_before_next_turn = 0;
  on_own_thread([&] {
    SystemConfig config;
    config.set("scheduler.max-threads", std::size_t{1});
    caf::actor_system system{config};  // its destructor waits for the actors
    system.spawn([&](caf::event_based_actor* self) {
      const auto receiver = self->spawn([&]() -> caf::behavior { return {[&](int) { ++handled; }}; });
      for (int number = 0; number < kMessages; ++number) self->send(receiver, number);
      self->spawn([&] { handled_before_next_turn = handled; });
    });
  });
  EXPECT_EQ(handled_before_next_turn, kMessages);
}

}  // namespace
}  // namespace skein
