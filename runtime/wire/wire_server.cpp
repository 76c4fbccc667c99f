#include "runtime/wire/wire_server.h"

#include <grpcpp/resource_quota.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <chrono>
#include <optional>
#include <utility>

#include "runtime/wire/acceptor.h"
#include "runtime/wire/channel.h"
#include "runtime/wire/enroll/enroll_service.h"
#include "runtime/wire/grpc_log.h"
#include "runtime/wire/handshake_queue.h"
#include "runtime/wire/heads/head_service.h"
#include "runtime/wire/images/image_service.h"
#include "runtime/wire/unauthenticated_connections.h"

namespace skein {
namespace {

using grpc::experimental::ExternalConnectionAcceptor;

constexpr std::chrono::milliseconds kGrace{200};
constexpr int kHandshakeMs = 10'000;

// What one of the two servers lets its callers do.
struct Limits {
  Callers callers;
  int message_bytes;
  int streams;        // of one connection; 0: any number
  int idle_ms;        // without a call; 0: for ever
  std::size_t bytes;  // of memory, for all its connections; 0: any number
};
constexpr Limits kForNodes{Callers::certified, kMessageBytesMax, 0, 0, 0};
constexpr Limits kForImages{Callers::certified, 4 * 1024 * 1024, 16, 30'000, 0};
constexpr Limits kForUnauthenticated{Callers::all, 4 * 1024 * 1024, 16, 30'000, 128 * 1024 * 1024};

void set_limits(grpc::ServerBuilder& builder, const Limits& limits) {
  builder.SetMaxReceiveMessageSize(limits.message_bytes);
  builder.SetMaxSendMessageSize(kMessageBytesMax);
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeMs);
  for (const auto& [name, value] : connection_arguments()) builder.AddChannelArgument(name, value);
  if (limits.streams > 0) builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, limits.streams);
  if (limits.idle_ms > 0) builder.AddChannelArgument(GRPC_ARG_MAX_CONNECTION_IDLE_MS, limits.idle_ms);
  if (limits.bytes > 0) builder.SetResourceQuota(grpc::ResourceQuota{"strangers"}.Resize(limits.bytes));
}

// All services, for one kind of callers.
class Face {
 public:
  Face(const WireServer::Options& options, const CallAuthorizer& authorizer, BlockingCalls& calls, DirectServer& direct,
       const Limits& limits)
      : tls_{server_tls(options.credentials, limits.callers)},
        raft_{authorizer, options.endpoint, options.heard, direct},
        leader_{authorizer, options.endpoint},
        session_{authorizer, options.endpoint, options.credentials},
        enroll_{authorizer, options.enroller, calls, options.on_refused},
        images_{authorizer, options.images, calls},
        heads_{authorizer, options.heads, calls} {
    grpc::ServerBuilder builder;
    set_limits(builder, limits);
    in_ = builder.experimental().AddExternalConnectionAcceptor(
        grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD, tls_);
    for (grpc::Service* service :
         std::initializer_list<grpc::Service*>{&raft_, &leader_, &session_, &enroll_, &images_, &heads_})
      if (!options.only_images || service == &images_) builder.RegisterService(service);
    server_ = builder.BuildAndStart();
  }
  bool started() const { return server_ != nullptr; }
  void take(int fd) {
    ExternalConnectionAcceptor::NewConnectionParameters connection;
    connection.fd = fd;
    in_->HandleNewConnection(&connection);
  }
  void stop() {
    server_->Shutdown(std::chrono::system_clock::now() + kGrace);
    server_->Wait();
  }

 private:
  const std::shared_ptr<grpc::ServerCredentials> tls_;
  RaftService raft_;
  LeaderService leader_;
  SessionService session_;
  EnrollService enroll_;
  ImageService images_;
  HeadService heads_;
  std::unique_ptr<ExternalConnectionAcceptor> in_;
  std::unique_ptr<grpc::Server> server_;
};

}  // namespace

struct WireServer::State {
  explicit State(const Options& options)
      : credentials{options.credentials},
        authorizer{{options.credentials, options.revocations, options.clock, options.versions, options.filter,
                    [this](const std::string& peer) { unauthenticated.is_of_node(peer); }}},
        for_nodes{options, authorizer, calls, direct, options.only_images ? kForImages : kForNodes} {
    if (!options.only_images) for_unauthenticated.emplace(options, authorizer, calls, direct, kForUnauthenticated);
  }

  void take(int fd, const std::string& server_name) {
    if (DirectTicket::is_name(server_name)) return direct.take(UniqueFd{fd}, server_name);
    const int on = 1;
    ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    const bool names_this_node = server_name == credentials()->self.node_id;
    Face& face =
        names_this_node || server_name == kManagerForNodes || !for_unauthenticated ? for_nodes : *for_unauthenticated;
    const auto start = [this, &face, arrival = unauthenticated.next_arrival()](UniqueFd socket) {
      unauthenticated.add(socket.get(), arrival);
      face.take(socket.release());
    };
    if (names_this_node) return start(UniqueFd{fd});  // other managers do, and an election must not wait
    handshakes.add(UniqueFd{fd}, UnauthenticatedConnections::address_of(fd), start);
  }

  const CredentialsSource credentials;
  UnauthenticatedConnections unauthenticated;
  const CallAuthorizer authorizer;
  BlockingCalls calls;
  DirectServer direct;
  Face for_nodes;
  std::optional<Face> for_unauthenticated;
  HandshakeQueue handshakes{[this] { return unauthenticated.count_unread(); }};
  std::unique_ptr<Acceptor> acceptor;
};

WireServer::WireServer(std::unique_ptr<State> state) : state_{std::move(state)} {}

Result<std::unique_ptr<WireServer>> WireServer::start(Options options) {
  limit_grpc_log();
  auto state = std::make_unique<State>(options);
  if (!state->for_nodes.started() || (state->for_unauthenticated && !state->for_unauthenticated->started()))
    return Refusal{Errc::fault, "the server for other nodes could not be started"};
  auto acceptor = Acceptor::listen(options.listen,
                                   [taker = state.get()](int fd, const std::string& name) { taker->take(fd, name); });
  if (!acceptor) return acceptor.refusal();
  state->acceptor = *std::move(acceptor);
  return std::unique_ptr<WireServer>{new WireServer{std::move(state)}};
}

int WireServer::port() const { return state_->acceptor->port(); }

void WireServer::stop() {
  state_->acceptor->stop();
  state_->handshakes.stop();
  if (state_->for_unauthenticated) state_->for_unauthenticated->stop();
  state_->for_nodes.stop();
  state_->direct.stop();
}

WireServer::~WireServer() { stop(); }

}  // namespace skein
