// ControlCalls: the gRPC server of the control socket. It starts with its first connection, because gRPC runs ten
// threads, and a node that is in no swarm and is used only through the Engine API needs none of them.
//
// Threads: admit() and stop() from one thread at a time.
#pragma once
#include <grpcpp/server.h>

#include <memory>

#include "runtime/control/control_service.h"
#include "runtime/control/principals.h"
#include "runtime/grpc/call_queue.h"

namespace skein {

class ControlCalls {
 public:
  // Both outlive this object.
  ControlCalls(ControlService& service, Principals& principals) : service_{service}, principals_{principals} {}
  ~ControlCalls() { stop(); }
  ControlCalls(const ControlCalls&) = delete;
  ControlCalls& operator=(const ControlCalls&) = delete;

  void admit(int fd, const Principal& principal);  // takes the connection over
  // Waits two seconds for calls, then cancels them. May be called repeatedly; admit() must not follow.
  void stop();

 private:
  bool start();

  ControlService& service_;
  Principals& principals_;
  std::unique_ptr<grpc::Server> server_;  // null: not started
  std::shared_ptr<CallQueue> commands_;   // waiting calls refer to it, so that it needs stop()
};

}  // namespace skein
