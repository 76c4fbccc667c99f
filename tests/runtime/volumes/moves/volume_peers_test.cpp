// Real servers and programs on loopback.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <signal.h>
#include <sys/resource.h>

#include <future>
#include <random>

#include "events/base/files.h"
#include "events/proto/volume_peers.grpc.pb.h"
#include "runtime/system/work_pool.h"
#include "runtime/volumes/peers/probe_machine.h"
#include "runtime/volumes/peers/volume_peer_client.h"
#include "runtime/volumes/peers/volume_peer_server.h"
#include "runtime/wire/channel.h"
#include "tests/runtime/wire/loopback.h"
#include "tests/support/scratch_directory.h"

namespace skein {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using Joined = TransferProgram::Joined;

TransferProgram shell(const std::string& script, Joined joined) {
  TransferProgram program;
  program.process.argv = {"/bin/sh", "-c", script};
  program.joined = joined;
  return program;
}

template <class T>
std::string why(const Result<T>& result) {
  return result ? "" : result.refusal().text;
}

// Both nodes are workers.
class VolumePeersTest : public testing::Test {
 protected:
  VolumePeersTest() {
    start(0);
    client = std::make_unique<VolumePeerClient>(caller.source(), server->port());
    first.set_local_move(7);
  }
  void start(int port) {
    server = *VolumePeerServer::start({loopback() + ":" + std::to_string(port), called.source(),
                                       [this](const auto&... call) { greeted(call...); },
                                       [this](const IncomingTransfer& transfer) { return serve(transfer); }});
  }
  void greeted(const std::string& node, const VolumeGreeting& greeting, const VolumePeerServer::Reply& reply) {
    if (greeting.volume_id() == "held") return held.add(reply);
    if (greeting.volume_id() == "dropped") return;
    VolumeGreetingReply answer;
    answer.set_error(node);
    reply(answer);
  }
  Result<void> serve(const IncomingTransfer& transfer) {
    begun.add(transfer.caller + std::to_string(transfer.first.local_move()));
    const Result<void> result = transfer.run(receiver);
    ended.add(result);
    return result ? flushed : result;
  }
  Result<VolumeGreetingReply> greet(const std::string& volume = "", std::chrono::milliseconds timeout = 30s) {
    VolumeGreeting greeting;
    greeting.set_volume_id(volume);
    return client->greet(peer, greeting, timeout);
  }
  Result<void> send(const std::string& script) { return client->transfer(peer, first, shell(script, Joined::output)); }
  std::future<Result<void>> send_for_ever() {
    return std::async(std::launch::async, [this] { return send("cat /dev/zero"); });
  }

  ScratchDirectory folder;
  TestSwarm swarm;
  Holder caller{swarm.issue(object_id('a'), WORKER)}, called{swarm.issue(object_id('b'), WORKER)};
  VolumePeer peer{object_id('b'), loopback()};
  TransferPart first;
  TransferProgram receiver = shell("cat >/dev/null", Joined::input);
  Result<void> flushed;
  Arrivals<VolumePeerServer::Reply> held;
  Arrivals<std::string> begun;
  Arrivals<Result<void>> ended;
  std::unique_ptr<VolumePeerServer> server;
  std::unique_ptr<VolumePeerClient> client;
};

TEST_F(VolumePeersTest, TheHandlerLearnsTheCallerFromItsCertificate) { EXPECT_EQ(greet()->error(), object_id('a')); }

TEST_F(VolumePeersTest, ANodeWithAnotherIdIsNotSpokenTo) {
  peer.node_id = object_id('c');
  EXPECT_FALSE(greet());
  EXPECT_FALSE(send("echo data"));
  EXPECT_EQ(begun.size(), 0U);
}

TEST_F(VolumePeersTest, StrangersAreRefused) {
  Credentials foreign = *TestSwarm{"c2"}.issue(object_id('a'), MANAGER);
  foreign.roots_pem = called.source()()->roots_pem;
  caller.set(std::make_shared<const Credentials>(foreign));
  EXPECT_FALSE(greet());
  EXPECT_FALSE(send("echo data"));
  grpc::ClientContext context;
  VolumeGreetingReply reply;
  const std::string address = loopback() + ":" + std::to_string(server->port());
  const auto nameless = VolumePeers::NewStub(open_channel(address, peer.node_id, nameless_tls(foreign.roots_pem)));
  EXPECT_FALSE(nameless->Greet(&context, {}, &reply).ok());
  EXPECT_EQ(begun.size(), 0U);
}

TEST_F(VolumePeersTest, NewCertificatesAreUsedAtBothEnds) {
  ASSERT_TRUE(greet());
  caller.set(swarm.issue(object_id('c'), WORKER));
  called.set(swarm.issue(object_id('d'), WORKER));
  EXPECT_FALSE(greet());
  peer.node_id = object_id('d');
  EXPECT_EQ(greet()->error(), object_id('c'));
}

TEST_F(VolumePeersTest, ThePortIsNotSharedAndTheFirstGreetingAfterARestartArrives) {
  const int port = server->port();
  EXPECT_THAT(why(VolumePeerServer::start({loopback() + ":" + std::to_string(port), called.source(), {}, {}})),
              HasSubstr("address already in use"));
  server.reset();
  EXPECT_EQ(greet().refusal().code, Errc::unavailable);
  start(port);
  EXPECT_EQ(why(greet()), "");
}

TEST_F(VolumePeersTest, AGreetingWithoutAReplyEnds) {
  EXPECT_THAT(why(greet("dropped")), HasSubstr("stopping"));
  auto waiting = std::async(std::launch::async, [this] { return greet("held", 1h); });
  const auto reply = held.take();
  EXPECT_FALSE(greet("held", 50ms));
  server.reset();
  EXPECT_FALSE(waiting.get());
  (*reply)(VolumeGreetingReply{});
}

TEST_F(VolumePeersTest, BytesPassUnchangedInBothDirections) {
  std::mt19937 random{1};
  std::string bytes(8'000'001, ' ');
  for (char& byte : bytes) byte = static_cast<char>(random());
  ASSERT_TRUE(replace_file(folder.path("sent"), bytes, Flush::none));
  receiver = shell("head -c 8000001", Joined::both);
  const std::string script = "cat " + folder.path("sent") + " & cat >" + folder.path("back");
  EXPECT_EQ(why(client->transfer(peer, first, shell(script, Joined::both))), "");
  EXPECT_TRUE(read_text(folder.path("back")) == bytes);
  EXPECT_EQ(begun.take(), object_id('a') + "7");
}

TEST_F(VolumePeersTest, AFailureAtEitherEndOrOfTheFlushFailsTheTransfer) {
  EXPECT_THAT(why(send("echo half; echo bad source >&2; exit 3")), HasSubstr("exit code 3: bad source"));
  if (const auto received = ended.take(1s)) {
    EXPECT_FALSE(*received);
  }
  flushed = Refusal{Errc::fault, "no flush"};
  EXPECT_EQ(why(send("echo data")), "no flush");
  receiver = shell("echo bad disk >&2; exit 4", Joined::input);
  EXPECT_THAT(why(send("cat /dev/zero")), HasSubstr("exit code 4: bad disk"));
}

TEST_F(VolumePeersTest, AStalledTransferEnds) {
  TransferProgram silent = shell("sleep 1000", Joined::output);
  silent.idle_max = 200ms;
  EXPECT_THAT(why(client->transfer(peer, first, silent)), HasSubstr("stalled"));
}

TEST_F(VolumePeersTest, GreetingsPassTransfersThatHangAndStopEndsThose) {
  receiver = shell("sleep 1000", Joined::input);
  std::vector<std::future<Result<void>>> transfers;
  for (std::size_t count = 0; count < VolumePeerServer::kTransfersOfNodeMax; ++count) {
    transfers.push_back(send_for_ever());
    ASSERT_TRUE(begun.take());
  }
  EXPECT_THAT(why(send("echo data")), HasSubstr("too many"));
  EXPECT_EQ(why(greet()), "");
  client->stop();
  for (auto& transfer : transfers) {
    EXPECT_FALSE(transfer.get());
    EXPECT_FALSE(ended.take().value());
  }
  EXPECT_FALSE(greet());
}

TEST_F(VolumePeersTest, AServerThatStopsEndsItsTransfers) {
  auto transfer = send_for_ever();
  ASSERT_TRUE(begun.take());
  server->stop();
  EXPECT_FALSE(transfer.get());
  EXPECT_FALSE(ended.take().value());
}

TEST_F(VolumePeersTest, AProbeIsAnsweredWithOrWithoutAServer) {
  const int port = server->port();
  EXPECT_EQ(probe_machine({loopback()}, 30s, port), MachineAnswer::answers);
  server.reset();
  EXPECT_EQ(probe_machine({loopback()}, 30s, port), MachineAnswer::answers);
  rlimit before{};
  ::getrlimit(RLIMIT_NOFILE, &before);
  const rlimit none{0, before.rlim_max};
  ::setrlimit(RLIMIT_NOFILE, &none);
  const MachineAnswer without_descriptors = probe_machine({loopback()}, 30s, port);
  ::setrlimit(RLIMIT_NOFILE, &before);
  EXPECT_EQ(without_descriptors, MachineAnswer::unknown);
}

// In a network namespace of its own.
TEST(ProbeMachineTest, FirewallsAndLinksThatAreDownAreSilence) {
  on_scratch_thread([] {
    ASSERT_EQ(::unshare(CLONE_NEWNET), 0);
    const auto expect_after = [](const std::string& script, MachineAnswer answer) {
      ASSERT_EQ(*run(shell(script, Joined::both).process), 0) << script;
      for (const char* host : {"127.0.0.1", "::1"})
        EXPECT_EQ(probe_machine({host}, answer == MachineAnswer::answers ? 30s : 200ms), answer) << host << script;
    };
    expect_after("true", MachineAnswer::silent);
    expect_after("ip link set lo up", MachineAnswer::answers);
    for (const std::string hook : {"input", "output"})
      for (const std::string verdict : {"reject", "reject with icmpx admin-prohibited", "drop"})
        expect_after("nft 'flush ruleset; table inet t { chain c { type filter hook " + hook +
                         " priority 0; tcp dport 2378 " + verdict + "; }; }'",
                     MachineAnswer::silent);
    expect_after("nft flush ruleset", MachineAnswer::answers);
  });
}

}  // namespace
}  // namespace skein
