#include "runtime/wire/channel.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/support/channel_arguments.h>

#include <chrono>

#include "events/proto/wire.grpc.pb.h"
#include "runtime/grpc/status.h"
#include "runtime/wire/version.h"

namespace skein {
namespace {

constexpr int kFirstPauseMs = 50;
constexpr int kLongestPauseMs = 300;
constexpr int kPingEveryMs = 6000;  // longer than a heartbeat period: where heartbeats pass, nothing is asked
constexpr int kPingPatienceMs = 5000;
constexpr int kAheadBytes = 4 * 1024 * 1024;  // a large message in few round trips

// gRPC 1.51 answers all calls on one queue, which it ends with the last channel that used it; now and then that takes
// the process with it (one reference too many is dropped). So a channel that goes nowhere keeps the queue for good.
void keep_queue() {
  struct UnsentCall {
    std::unique_ptr<wire::Enroll::Stub> stub =
        wire::Enroll::NewStub(grpc::CreateChannel("unix:/nowhere", grpc::InsecureChannelCredentials()));
    grpc::ClientContext context;
    wire::TrustRequest request;
    wire::TrustReply reply;
  };
  [[maybe_unused]] static UnsentCall* const kept = [] {
    auto* call = new UnsentCall;
    call->context.set_deadline(std::chrono::system_clock::now());
    call->stub->async()->Trust(&call->context, &call->request, &call->reply, [](const grpc::Status&) {});
    return call;
  }();
}

}  // namespace

std::vector<std::pair<std::string, int>> connection_arguments() {
  return {{GRPC_ARG_KEEPALIVE_TIME_MS, kPingEveryMs},
          {GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kPingPatienceMs},
          {GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0},
          {GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, kPingEveryMs / 5},
          {GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0},
          {GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kAheadBytes},
          {GRPC_ARG_HTTP2_BDP_PROBE, 0}};  // else a ping of its own with every heartbeat
}

std::shared_ptr<grpc::Channel> open_channel(const std::string& addr, const std::string& name,
                                            const std::shared_ptr<grpc::ChannelCredentials>& tls, int connect_ms) {
  keep_queue();
  grpc::ChannelArguments arguments;
  for (const auto& [key, value] : connection_arguments()) arguments.SetInt(key, value);
  arguments.SetSslTargetNameOverride(name);
  arguments.SetMaxReceiveMessageSize(kMessageBytesMax);
  arguments.SetMaxSendMessageSize(kMessageBytesMax);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, connect_ms);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, kFirstPauseMs);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, kLongestPauseMs);
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  return grpc::CreateCustomChannel(addr, tls, arguments);
}

void say_versions(grpc::ClientContext& context) { context.AddMetadata(kVersionsKey, to_text(kWireVersions)); }

Refusal refusal_of(const grpc::Status& status, const std::string& addr) {
  if (is_refused_by_peer(status)) return to_refusal(status);
  return {Errc::unavailable,
          addr + " cannot be reached: " + (status.ok() ? "it closed the connection" : status.error_message())};
}

}  // namespace skein
