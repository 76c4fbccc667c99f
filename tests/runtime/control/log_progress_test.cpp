// `log verify` and `log replay` while they last: what terminals and pipes show, and callers that go.
#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>

#include <future>
#include <thread>

#include "events/proto/control.grpc.pb.h"
#include "tests/runtime/control/control_fixture.h"

namespace skein {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr std::chrono::seconds kPatience{30};

class LogProgressCalls : public ControlFixture {
 protected:
  LogProgressCalls() {
    world_.gateway->replay_report = {16, 18, 0.5, "same", "same", LogIndex{16}};
    world_.gateway->while_reading = [](const LogWatch& watch) {
      if (watch.progress) watch.progress({"records", 42, 100});
    };
  }
  // Reads until the caller has gone.
  std::future<void> read_until_stopped() {
    auto ended = std::make_shared<std::promise<void>>();
    world_.gateway->while_reading = [this, ended](const LogWatch& watch) {
      reading_.set_value();
      while (!watch.stopped()) std::this_thread::yield();
      ended->set_value();
    };
    return ended->get_future();
  }
  std::unique_ptr<control::Control::Stub> stub() const {
    return control::Control::NewStub(grpc::CreateChannel("unix:" + path_, grpc::InsecureChannelCredentials()));
  }

  std::promise<void> reading_;
};

TEST_F(LogProgressCalls, ATerminalShowsTheProgressUntilTheEnd) {
  const Ran piped = skein({"log", "replay"});
  EXPECT_EQ(piped.err, "");
  err_terminal_ = true;
  const Ran shown = skein({"log", "replay"});
  EXPECT_EQ(shown.err, "\r\x1b[Krecords: 42 % (42 of 100)\r\x1b[K");
  EXPECT_EQ(shown.out, piped.out);
  EXPECT_THAT(shown.out, HasSubstr("equals the live state at index 16\n"));
  const Ran verified = skein({"log", "verify"});
  EXPECT_EQ(verified.err, shown.err);
  EXPECT_THAT(verified.out, StartsWith("16 records verified in "));
}

TEST_F(LogProgressCalls, ARefusalIsThatOfTheCall) {
  leave_swarm();
  const Ran piped = skein({"log", "verify"});
  EXPECT_EQ(piped.code, 1);
  err_terminal_ = true;
  const Ran shown = skein({"log", "verify"});
  EXPECT_EQ(shown.code, 1);
  EXPECT_EQ(shown.err, piped.err);
}

TEST_F(LogProgressCalls, ReadingEndsWhenTheCallerGoes) {
  const std::future<void> ended = read_until_stopped();
  grpc::ClientContext context;
  const auto reader = stub()->VerifyWithProgress(&context, {});
  reading_.get_future().wait();
  context.TryCancel();
  EXPECT_EQ(ended.wait_for(kPatience), std::future_status::ready);
  EXPECT_EQ(reader->Finish().error_code(), grpc::StatusCode::CANCELLED);
}

TEST_F(LogProgressCalls, ReadingWithoutProgressEndsAsWell) {
  const std::future<void> ended = read_until_stopped();
  grpc::ClientContext context;
  auto call = std::async(std::launch::async, [&] {
    control::ReplayReport report;
    return stub()->Replay(&context, {}, &report);
  });
  reading_.get_future().wait();
  context.TryCancel();
  EXPECT_EQ(ended.wait_for(kPatience), std::future_status::ready);
  EXPECT_EQ(call.get().error_code(), grpc::StatusCode::CANCELLED);
}

}  // namespace
}  // namespace skein
