// VolumePeerClient: calls the VolumePeerServer of other nodes, which must show a certificate with the peer's node id.
//
// Greetings to a node share one connection, which is kept while it is used and works. Each transfer has its own.
// Threads: any but the event loop; calls block. Errors: the peer's refusal; unavailable if it cannot be reached.
#pragma once
#include <chrono>
#include <memory>

#include "actors/ports/volume_store.h"
#include "events/base/result.h"
#include "runtime/volumes/peers/transfer_program.h"
#include "runtime/wire/tls.h"

namespace skein {

class VolumePeerClient {
 public:
  // `credentials` may return null while the node is in no cluster.
  explicit VolumePeerClient(CredentialsSource credentials, int port = kVolumePort);
  ~VolumePeerClient();

  Result<VolumeGreetingReply> greet(const VolumePeer& peer, const VolumeGreeting& greeting,
                                    std::chrono::nanoseconds timeout);
  // Succeeds if the program has, and the peer has the data on its disk. A peer that stops answering ends it within the
  // keepalive times of runtime/wire/channel.cpp.
  Result<void> transfer(const VolumePeer& peer, const TransferPart& first, const TransferProgram& program);
  // Ends all calls and their programs, waits for them, and refuses later ones. May be called repeatedly.
  void stop();

 private:
  struct State;
  const std::unique_ptr<State> state_;
};

}  // namespace skein
