#include "runtime/volumes/peers/volume_peer_server.h"

#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/auth_context.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <atomic>
#include <chrono>
#include <exception>
#include <map>
#include <utility>

#include "events/proto/volume_peers.grpc.pb.h"
#include "runtime/containers/system_time.h"
#include "runtime/grpc/status.h"
#include "runtime/system/watcher.h"
#include "runtime/system/work_pool.h"
#include "runtime/volumes/peers/part_stream.h"
#include "runtime/wire/acceptor.h"
#include "runtime/wire/channel.h"
#include "runtime/wire/grpc_log.h"
#include "runtime/wire/unauthenticated_connections.h"

namespace skein {
namespace {

constexpr int kPeerHandshakeMs = 10'000;
constexpr int kPeerIdleMs = 120'000;
constexpr int kPeerStreamsMax = 1024;  // of a connection: a greeting for each volume
constexpr std::chrono::seconds kFirstPartTime{10};

// Ends at the reply, when the reply is dropped, or when the call is cancelled, whichever comes first.
class GreetingCall final : public grpc::ServerUnaryReactor {
 public:
  VolumePeerServer::Reply reply_into(VolumeGreetingReply* out) {
    const auto dropped = [claimed = claimed_](GreetingCall* call) {
      if (!claimed->exchange(true)) call->Finish(to_status({Errc::unavailable, "the node is stopping"}));
    };
    return [claimed = claimed_, call = std::shared_ptr<GreetingCall>{this, dropped},
            out](Result<VolumeGreetingReply> reply) {
      if (claimed->exchange(true)) return;
      if (!reply) return call->Finish(to_status(reply.refusal()));
      *out = *std::move(reply);
      call->Finish(grpc::Status::OK);
    };
  }

 private:
  void OnCancel() override {
    if (!claimed_->exchange(true)) Finish(grpc::Status::CANCELLED);
  }
  void OnDone() override { delete this; }

  // Whoever sets it finishes the call. For the others, this object may be gone.
  const std::shared_ptr<std::atomic<bool>> claimed_ = std::make_shared<std::atomic<bool>>(false);
};

class IncomingParts final : public grpc::ServerBidiReactor<TransferPart, TransferPart>, public PartStream {
  void start_read() override { StartRead(&incoming); }
  void start_write() override { StartWrite(&outgoing); }
  void OnReadDone(bool ok) override { complete(reading, ok); }
  void OnWriteDone(bool ok) override { complete(writing, ok); }
  void OnCancel() override {
    is_cancelled = true;
    changed.signal();
  }
  void OnDone() override { delete this; }
};

Refusal too_many_transfers() { return {Errc::unavailable, "the node receives too many volumes at once"}; }

}  // namespace

struct VolumePeerServer::State final : VolumePeers::CallbackService {
  explicit State(Options given) : options{std::move(given)} {}

  grpc::ServerUnaryReactor* Greet(grpc::CallbackServerContext* context, const VolumeGreeting* greeting,
                                  VolumeGreetingReply* out) override;
  grpc::ServerBidiReactor<TransferPart, TransferPart>* Transfer(grpc::CallbackServerContext* context) override;
  Result<std::string> caller_of(grpc::CallbackServerContext& context);
  Result<void> serve_counted(const std::string& caller, PartStream& stream);
  Result<void> serve(const std::string& caller, PartStream& stream) const;

  const Options options;
  Wakeup stopped;
  UnauthenticatedConnections unauthenticated;
  std::atomic<std::size_t> transfers{0};
  std::map<std::string, std::size_t> transfers_by_node;  // the event loop owns it
  WorkPool threads{kTransfersMax};
  std::shared_ptr<grpc::ServerCredentials> tls;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> in;
  std::unique_ptr<grpc::Server> server;
  std::unique_ptr<Acceptor> acceptor;
};

// TLS has verified the certificate, but a connection can outlast it.
Result<std::string> VolumePeerServer::State::caller_of(grpc::CallbackServerContext& context) {
  const auto shown = context.auth_context()->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME);
  if (shown.empty()) return Refusal{Errc::unauthenticated, "the caller has no certificate"};
  const Result<PeerIdentity> caller = read_identity({shown.front().data(), shown.front().size()});
  if (!caller) return caller.refusal();
  if (caller->cluster_id != options.credentials()->self.cluster_id)
    return Refusal{Errc::unauthenticated, "the caller's certificate is of another swarm"};
  if (caller->valid_until < system_time())
    return Refusal{Errc::unauthenticated, "the caller's certificate has expired"};
  unauthenticated.is_of_node(context.peer());
  return caller->node_id;
}

grpc::ServerUnaryReactor* VolumePeerServer::State::Greet(grpc::CallbackServerContext* context,
                                                         const VolumeGreeting* greeting, VolumeGreetingReply* out) {
  auto* const call = new GreetingCall;
  Reply reply = call->reply_into(out);
  if (const Result<std::string> caller = caller_of(*context))
    options.on_greeting(*caller, *greeting, std::move(reply));
  else
    reply(caller.refusal());
  return call;
}

grpc::ServerBidiReactor<TransferPart, TransferPart>* VolumePeerServer::State::Transfer(
    grpc::CallbackServerContext* context) {
  auto* const stream = new IncomingParts;
  const Result<std::string> caller = caller_of(*context);
  if (!caller) {
    stream->Finish(to_status(caller.refusal()));
  } else if (++transfers > kTransfersMax || stream->changed.fd() < 0) {
    --transfers;
    stream->Finish(to_status(too_many_transfers()));
  } else {
    threads.post([this, stream, node = *caller] {
      const Result<void> served = serve_counted(node, *stream);
      --transfers;
      stream->Finish(served ? grpc::Status::OK : to_status(served.refusal()));
    });
  }
  return stream;
}

Result<void> VolumePeerServer::State::serve_counted(const std::string& caller, PartStream& stream) {
  std::size_t count = 0;
  Watcher::call([&] { count = ++transfers_by_node[caller]; });
  Result<void> served = too_many_transfers();
  try {
    if (count <= kTransfersOfNodeMax) served = serve(caller, stream);
  } catch (const std::exception& error) {
    served = Refusal{Errc::fault, std::string{"the transfer failed: "} + error.what()};
  }
  Watcher::call([&] {
    if (--transfers_by_node[caller] == 0) transfers_by_node.erase(caller);
  });
  return served;
}

Result<void> VolumePeerServer::State::serve(const std::string& caller, PartStream& stream) const {
  const auto deadline = std::chrono::steady_clock::now() + kFirstPartTime;
  stream.read();
  while (stream.reading == PartStream::Step::pending)
    if (!stream.wait(stopped, deadline)) break;
  if (stream.reading != PartStream::Step::done) return Refusal{Errc::unavailable, "the transfer has not begun"};
  if (stream.incoming.has_data() || stream.incoming.body_case() == TransferPart::BODY_NOT_SET)
    return invalid("the transfer does not say what it sends");
  stream.reading = PartStream::Step::idle;
  const auto run_program = [&](const TransferProgram& program) {
    return join_program(stream, program, stopped).result;
  };
  return options.on_transfer({caller, stream.incoming, run_program});
}

VolumePeerServer::VolumePeerServer(std::unique_ptr<State> state) : state_{std::move(state)} {}

Result<std::unique_ptr<VolumePeerServer>> VolumePeerServer::start(Options options) {
  limit_grpc_log();
  auto state = std::make_unique<State>(std::move(options));
  grpc::ServerBuilder builder;
  builder.SetMaxReceiveMessageSize(2 * kPartBytes);
  for (const auto& [name, value] : connection_arguments()) builder.AddChannelArgument(name, value);
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kPeerHandshakeMs);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONNECTION_IDLE_MS, kPeerIdleMs);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kPeerStreamsMax);
  state->tls = server_tls(state->options.credentials, Callers::certified);
  state->in = builder.experimental().AddExternalConnectionAcceptor(
      grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD, state->tls);
  builder.RegisterService(state.get());
  state->server = builder.BuildAndStart();
  if (!state->server || state->stopped.fd() < 0)
    return Refusal{Errc::fault, "the server for volumes could not be started"};
  auto acceptor = Acceptor::listen(state->options.listen, [taker = state.get()](int fd, const std::string&) {
    const int on = 1;
    ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    taker->unauthenticated.add(fd);
    grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
    connection.fd = fd;
    taker->in->HandleNewConnection(&connection);
  });
  if (!acceptor) return acceptor.refusal();
  state->acceptor = *std::move(acceptor);
  return std::unique_ptr<VolumePeerServer>{new VolumePeerServer{std::move(state)}};
}

int VolumePeerServer::port() const { return state_->acceptor->port(); }

void VolumePeerServer::stop() {
  state_->acceptor->stop();
  state_->stopped.signal();
  state_->server->Shutdown(std::chrono::system_clock::now() + std::chrono::milliseconds{100});
  state_->server->Wait();
  state_->threads.close();
}

VolumePeerServer::~VolumePeerServer() { stop(); }

}  // namespace skein
