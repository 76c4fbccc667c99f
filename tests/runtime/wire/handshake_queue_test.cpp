// The order in which waiting connections get their handshakes.
#include "runtime/wire/handshake_queue.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>

#include "tests/runtime/wire/loopback.h"

namespace skein {
namespace {

struct HandshakeQueueTest : testing::Test {
  // Returns the client's end.
  UniqueFd add(int number, const std::string& address = "10.0.0.1") {
    std::array<int, 2> ends{};
    EXPECT_EQ(0, ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()));
    queue.add(UniqueFd{ends[0]}, address, [this, number](UniqueFd socket) {
      socket.reset();
      ++behind;
      started.add(number);
    });
    return UniqueFd{ends[1]};
  }
  // Afterwards the queue has all that were added before.
  void wait_for_two_looks() {
    for (std::size_t left = looks.size() + 2; left > 0; --left) ASSERT_TRUE(looks.take());
  }

  std::atomic<std::size_t> behind{HandshakeQueue::kBehindMax};
  Arrivals<int> started;
  Arrivals<bool> looks;
  HandshakeQueue queue{[this] {
    looks.add(true);
    return behind.load();
  }};
};

TEST_F(HandshakeQueueTest, TheNewestThatStillWaitsGetsEachFreePlace) {
  const std::array<UniqueFd, 3> clients{add(1), add(2), add(3)};
  add(4).reset();
  for (const int expected : {3, 2, 1}) {
    wait_for_two_looks();
    EXPECT_EQ(0U, started.size());
    --behind;
    EXPECT_EQ(expected, started.take());
  }
}

TEST_F(HandshakeQueueTest, AnAddressWithTooManyDisplacesOnlyItsOwn) {
  const UniqueFd other = add(0, "10.0.0.2");
  std::vector<UniqueFd> many(HandshakeQueue::kOfAddressMax + 1);
  for (UniqueFd& client : many) client = add(1);
  char byte = 0;
  EXPECT_EQ(0, ::read(many.front().get(), &byte, 1));
  many.clear();
  --behind;
  EXPECT_EQ(0, started.take());
}

}  // namespace
}  // namespace skein
