// The server itself: where it listens, what TLS it speaks, what it leaves to child processes, how it stops.
#include "runtime/wire/wire_server.h"

#include <dirent.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include <cstdlib>
#include <thread>

#include "runtime/wire/grpc_peer_wire.h"
#include "runtime/wire/grpc_session_wire.h"
#include "tests/runtime/wire/loopback.h"

namespace skein {
namespace {

// The connection of a client that speaks this version and no other. Null: the handshake has failed.
std::unique_ptr<BIO, decltype(&BIO_free_all)> shakes_hands(const std::string& addr, int version) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context{SSL_CTX_new(TLS_client_method()), SSL_CTX_free};
  SSL_CTX_set_min_proto_version(context.get(), version);
  SSL_CTX_set_max_proto_version(context.get(), version);
  std::unique_ptr<BIO, decltype(&BIO_free_all)> connection{BIO_new_ssl_connect(context.get()), BIO_free_all};
  SSL* ssl = nullptr;
  BIO_get_ssl(connection.get(), &ssl);
  const unsigned char http2[] = {2, 'h', '2'};
  SSL_set_alpn_protos(ssl, http2, sizeof http2);
  BIO_set_conn_hostname(connection.get(), addr.c_str());
  if (BIO_do_connect(connection.get()) != 1 || BIO_do_handshake(connection.get()) != 1) connection.reset();
  return connection;
}

TEST(WireServer, SpeaksTls13AndNothingOlder) {
  const TestSwarm swarm;
  Host host{swarm, 'a'};
  host.start();
  EXPECT_TRUE(shakes_hands(host.addr(), TLS1_3_VERSION));
  EXPECT_FALSE(shakes_hands(host.addr(), TLS1_2_VERSION));
}

TEST(WireServer, GivesNoTicketToResumeASession) {
  const TestSwarm swarm;
  Host host{swarm, 'a'};
  host.start();
  const auto connection = shakes_hands(host.addr(), TLS1_3_VERSION);
  ASSERT_TRUE(connection);
  char first = 0;
  ASSERT_EQ(BIO_read(connection.get(), &first, 1), 1) << "tickets come before the settings of HTTP/2";
  SSL* ssl = nullptr;
  BIO_get_ssl(connection.get(), &ssl);
  EXPECT_EQ(SSL_SESSION_has_ticket(SSL_get0_session(ssl)), 0);
}

TEST(WireServer, SaysWhereItCannotListen) {
  const TestSwarm swarm;
  Host first{swarm, 'a'};
  first.start();
  Host second{swarm, 'b'};
  const auto started = WireServer::start({.listen = first.addr(),
                                          .credentials = second.credentials.source(),
                                          .endpoint = [] { return nullptr; },
                                          .enroller = nullptr,
                                          .revocations = second.revocations,
                                          .clock = second.clock});
  ASSERT_FALSE(started);
  EXPECT_EQ(started.refusal().text, "cannot listen on " + first.addr() + ": bind: address already in use");
}

// What a process made by clone and exec would inherit.
int inherited_sockets() {
  const auto close = [](DIR* open) { ::closedir(open); };
  const std::unique_ptr<DIR, decltype(close)> listing{::opendir("/proc/self/fd"), close};
  int count = 0;
  while (const dirent* entry = ::readdir(listing.get())) {
    const int fd = std::atoi(entry->d_name);
    char target[64] = {};
    if (fd <= 2 || ::readlink(("/proc/self/fd/" + std::string{entry->d_name}).c_str(), target, sizeof target - 1) < 0)
      continue;
    const std::string what{target};
    const bool ours = what.starts_with("socket:") || what.starts_with("anon_inode:");
    if (ours && (::fcntl(fd, F_GETFD) & FD_CLOEXEC) == 0) ++count;
  }
  return count;
}

TEST(WireServer, LeavesNoDescriptorToChildProcesses) {
  const int before = inherited_sockets();
  const TestSwarm swarm;
  Host host{swarm, 'a'};
  host.start();
  GrpcSessionWire wire{host.credentials.source()};
  const auto told = std::make_shared<NotingSink<wire::ToAgent>>();
  const FromAgentSink said = wire.dial(host.addr(), told);
  ASSERT_TRUE(host.endpoint->sessions.take());
  EXPECT_EQ(before, inherited_sockets());
}

TEST(WireServer, StopsInTheMidstOfEverything) {
  const TestSwarm swarm;
  for (int round = 0; round < 10; ++round) {
    Host a{swarm, 'a'};
    Host b{swarm, 'b'};
    a.start();
    b.start();
    GrpcPeerWire from_a{a.credentials.source()};
    GrpcPeerWire from_b{b.credentials.source()};
    from_a.set_peers({peer(a.id, a.addr()), peer(b.id, b.addr())});
    from_b.set_peers({peer(a.id, a.addr()), peer(b.id, b.addr())});
    GrpcSessionWire agent{b.credentials.source()};
    const auto told = std::make_shared<NotingSink<wire::ToAgent>>();
    const FromAgentSink said = agent.dial(a.addr(), told);
    std::atomic<bool> going{true};
    std::thread busy{[&] {
      for (std::uint64_t term = 1; going; ++term) {
        from_a.send({heartbeat(a.id, b.id, term)});
        from_b.send({heartbeat(b.id, a.id, term)});
        said->put(std::make_shared<wire::FromAgent>());
        Command command;
        command.set_id(term % 2 == 0 ? "slow" : "fast");
        from_a.forward(b.id, std::move(command), {}, [](const Outcome&) {});
        std::this_thread::yield();
      }
    }};
    ASSERT_TRUE(b.endpoint->delivered.take());
    (round % 2 == 0 ? a : b).server->stop();
    (round % 2 == 0 ? b : a).server.reset();
    going = false;
    busy.join();
  }
}

}  // namespace
}  // namespace skein
