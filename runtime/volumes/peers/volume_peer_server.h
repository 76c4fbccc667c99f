// VolumePeerServer: the port on which other nodes greet this one and send it volumes (volume_peers.proto).
//
// It exists only while the port is needed. Callers must show a valid certificate of this cluster; the handlers decide
// what each node may do. New connections use the newest credentials. Greetings need no thread, so no transfer delays
// them. Threads: any but gRPC's and the handlers'.
#pragma once
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "events/base/result.h"
#include "events/proto/volume_peers.pb.h"
#include "runtime/volumes/peers/transfer_program.h"
#include "runtime/wire/tls.h"

namespace skein {

struct IncomingTransfer {
  std::string caller;  // the node id in its certificate
  TransferPart first;  // has anything but `data`
  // Runs the program on the rest of the stream; at most once. Succeeds if the programs of both nodes have succeeded.
  std::function<Result<void>(const TransferProgram&)> run;
};

class VolumePeerServer {
 public:
  static constexpr std::size_t kTransfersMax = 64, kTransfersOfNodeMax = 32;  // at a time; more are refused

  using Reply = std::function<void(Result<VolumeGreetingReply>)>;
  struct Options {
    std::string listen;  // "0.0.0.0:2378"; port 0: one that is free
    CredentialsSource credentials;
    // Must not block. `reply` may be called from any thread, also after stop(); if it is dropped, the call is refused.
    std::function<void(std::string caller, VolumeGreeting greeting, Reply reply)> on_greeting;
    // May block, on a thread of the server. Success tells the caller that the data is on the disk.
    std::function<Result<void>(const IncomingTransfer&)> on_transfer;
  };
  // fault: the address is in use, or not one of this machine.
  static Result<std::unique_ptr<VolumePeerServer>> start(Options options);
  ~VolumePeerServer();

  int port() const;
  // Closes the port, kills the programs, and waits for the handlers. May be called repeatedly.
  void stop();

 private:
  struct State;
  explicit VolumePeerServer(std::unique_ptr<State> state);
  const std::unique_ptr<State> state_;
};

}  // namespace skein
