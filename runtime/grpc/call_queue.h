// CallQueue: calls of a gRPC server that are answered later, from any thread, while no thread waits for them.
//
// gRPC's callbacks do the same, but the threads that release 1.51 has for them sleep for 0.1 s after each second
// without work, and other answers of the same server wait for them.
// Owns the completion queue and two threads. Threads: any.
#pragma once
#include <grpcpp/completion_queue.h>
#include <grpcpp/server_context.h>

#include <array>
#include <functional>
#include <memory>
#include <thread>

#include "runtime/system/gate.h"

namespace skein {

class CallQueue {
 public:
  using Then = std::function<void(bool ok)>;  // ok: gRPC did what it was asked for
  using Start = std::function<void(grpc::ServerCompletionQueue* queue, void* tag)>;

  explicit CallQueue(std::unique_ptr<grpc::ServerCompletionQueue> queue);
  ~CallQueue();
  CallQueue(const CallQueue&) = delete;
  CallQueue& operator=(const CallQueue&) = delete;

  // Waits for one call of a method. `over`: the call has ended or was cancelled; only if it had come.
  void accept(grpc::ServerContext& context, const Start& request, Then came, const std::function<void()>& over);
  // Starts an operation of a call; `then` is called when it has ended. After stop() it does nothing.
  bool start(const Start& operation, Then then);
  // REQUIRES: the server is shut down. Returns when all operations have ended. Not from two threads at once.
  void stop();

 private:
  void run();

  const std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  Gate starting_;  // no operation may start after the queue is shut down
  std::array<std::thread, 2> threads_;
};

}  // namespace skein
