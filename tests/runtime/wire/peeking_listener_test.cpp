// PeekingListener on a unix socket, with a protocol whose first line names the server.
#include "runtime/grpc/peeking_listener.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <array>

#include "events/base/files.h"
#include "runtime/system/queue.h"

namespace skein {
namespace {

class PeekingListenerTest : public testing::Test {
 protected:
  void start(std::chrono::seconds patience) {
    UniqueFd listening{::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
    address_.sun_family = AF_UNIX;
    ASSERT_EQ(::bind(listening.get(), address(), sizeof(sa_family_t)), 0);  // the kernel chooses an abstract name
    ASSERT_EQ(::getsockname(listening.get(), address(), &size_), 0);
    ASSERT_EQ(::listen(listening.get(), 16), 0);
    const auto sort = [this](std::string_view first) -> PeekingListener::Take {
      seen_.push(std::string{first});
      if (!first.ends_with('\n')) return nullptr;
      return [this](UniqueFd client) { taken_.push(std::move(client)); };
    };
    const auto displaced = [](UniqueFd client) { write_all(client.get(), "too many"); };
    listener_ = *PeekingListener::start(std::move(listening), {"test", sort, displaced, patience, 2, 2});
  }
  UniqueFd client() {
    UniqueFd fd{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    EXPECT_EQ(::connect(fd.get(), address(), size_), 0);
    return fd;
  }
  sockaddr* address() { return reinterpret_cast<sockaddr*>(&address_); }

  sockaddr_un address_{};
  socklen_t size_ = sizeof address_;
  Queue<std::string> seen_{100};
  Queue<UniqueFd> taken_{100};
  std::unique_ptr<PeekingListener> listener_;
};

TEST_F(PeekingListenerTest, LooksAgainOnlyAtNewBytesAndReadsNone) {
  start(std::chrono::seconds{100});
  UniqueFd slow = client();
  write_all(slow.get(), "one ");
  EXPECT_EQ(seen_.pop(), "one ");
  write_all(slow.get(), "line\n");
  const UniqueFd taken = taken_.pop().value_or(UniqueFd{});
  EXPECT_LE(seen_.size(), 2U);
  slow.reset();
  EXPECT_EQ(read_all(taken.get()), "one line\n");
}

TEST_F(PeekingListenerTest, TheOldestSilentClientGivesWayAndStoppingClosesTheOthers) {
  start(std::chrono::seconds{100});
  const std::array silent{client(), client(), client()};
  EXPECT_EQ(read_all(silent[0].get()), "too many");
  const UniqueFd speaking = client();
  write_all(speaking.get(), "line\n");
  EXPECT_TRUE(taken_.pop());
  listener_->stop();
  EXPECT_EQ(read_all(silent[2].get()), "");
}

TEST_F(PeekingListenerTest, ASilentClientIsClosedAtItsDeadline) {
  start(std::chrono::seconds{0});
  EXPECT_EQ(read_all(client().get()), "");
}

}  // namespace
}  // namespace skein
