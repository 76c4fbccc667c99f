#include "runtime/grpc/call_queue.h"

#include <utility>

namespace skein {

CallQueue::CallQueue(std::unique_ptr<grpc::ServerCompletionQueue> queue) : queue_{std::move(queue)} {
  for (std::thread& thread : threads_) thread = std::thread{[this] { run(); }};
}

CallQueue::~CallQueue() { stop(); }

void CallQueue::run() {
  void* tag = nullptr;
  for (bool ok = false; queue_->Next(&tag, &ok);) {
    const std::unique_ptr<Then> then{static_cast<Then*>(tag)};
    (*then)(ok);
  }
}

bool CallQueue::start(const Start& operation, Then then) {
  const Gate::Pass pass = starting_.enter();
  if (pass) operation(queue_.get(), new Then{std::move(then)});
  return pass != nullptr;
}

void CallQueue::accept(grpc::ServerContext& context, const Start& request, Then came,
                       const std::function<void()>& over) {
  auto* const ended = new Then{[over](bool) { over(); }};  // gRPC gives it back only if a call comes
  context.AsyncNotifyWhenDone(ended);
  const auto arrived = [ended, came = std::move(came)](bool ok) {
    if (!ok) delete ended;
    came(ok);
  };
  if (!start(request, arrived)) delete ended;
}

void CallQueue::stop() {
  if (starting_.is_closed()) return;
  starting_.close();
  queue_->Shutdown();
  for (std::thread& thread : threads_) thread.join();
}

}  // namespace skein
