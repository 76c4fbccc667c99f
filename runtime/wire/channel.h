// Channel: how this node connects to another: one TLS connection, made when it is first needed and made anew, after a
// few hundred milliseconds at most, when it is lost. A dead one is noticed within seconds.
//
// No proxy, no DNS records but addresses, no connection shared with another channel. Threads: any.
#pragma once
#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "runtime/wire/tls.h"

namespace skein {

inline constexpr int kMessageBytesMax = 64 * 1024 * 1024;
inline constexpr int kConnectMs = 3000;  // one attempt, handshake included
// Names that every manager's certificate has. Whoever asks for the second one shows a certificate itself; the first one
// is for those who have none yet (wire_server.h).
inline constexpr const char* kAnyManager = "swarm-manager";
inline constexpr const char* kManagerForNodes = "swarm-ca";

// The name is what the other end's certificate must hold: a node's id, or one of the above.
std::shared_ptr<grpc::Channel> open_channel(const std::string& addr, const std::string& name,
                                            const std::shared_ptr<grpc::ChannelCredentials>& tls,
                                            int connect_ms = kConnectMs);

// What holds for a connection at both ends, as gRPC's arguments.
std::vector<std::pair<std::string, int>> connection_arguments();

// To be done to the context of every call.
void say_versions(grpc::ClientContext& context);

// True if the status is a refusal that the peer has sent, and not an error of the connection.
inline bool is_refused_by_peer(const grpc::Status& status) { return !status.error_details().empty(); }

// Why a call to `addr` ended. What did not come from the other end's own refusal is unavailable.
Refusal refusal_of(const grpc::Status& status, const std::string& addr);

}  // namespace skein
