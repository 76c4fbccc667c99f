// Shows ThreadSanitizer how gRPC passes calls between threads. Only programs of the tsan kind link this.
//
// Debian's gRPC and Abseil are not instrumented, and their mutexes are not those of pthreads. These functions replace
// exported ones, and declare the order that the mutexes and the completion queues guarantee.
#include <absl/status/status.h>
#include <absl/synchronization/mutex.h>
#include <grpc/grpc.h>
#include <grpcpp/server.h>
#include <grpcpp/support/server_callback.h>
#include <sanitizer/tsan_interface.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "tests/sanitizers/replaced_function.h"

using skein::replaced_function;

namespace {

// A wait for a condition variable unlocks the mutex, and locks it again.
class Unlocked {
 public:
  explicit Unlocked(void* mutex) : mutex_{mutex} { __tsan_release(mutex_); }
  ~Unlocked() { __tsan_acquire(mutex_); }
  Unlocked(const Unlocked&) = delete;
  Unlocked& operator=(const Unlocked&) = delete;

 private:
  void* mutex_;
};

// Takes the place of a reactor for one OnCancel(). The library counts down the call's callbacks right after it.
class Cancellation final : public grpc::internal::ServerReactor {
 public:
  Cancellation(ServerReactor* reactor, void* count) : reactor_{reactor}, count_{count} {}
  bool InternalInlineable() override { return reactor_->InternalInlineable(); }
  void OnDone() override {}
  void OnCancel() override {
    reactor_->OnCancel();
    __tsan_release(count_);
    delete this;
  }

 private:
  ServerReactor* reactor_;
  void* count_;
};

grpc_event received(grpc_event event) {
  if (event.type == GRPC_OP_COMPLETE) __tsan_acquire(event.tag);
  return event;
}

char own_sockets;  // stands for the connections between a client and a server in this process

bool leads_to_this_process(int fd) {
  const int error = errno;
  ucred peer{};
  socklen_t size = sizeof peer;
  const bool is_own = ::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.pid == ::getpid();
  errno = error;
  return is_own;
}

}  // namespace

// tsan.supp makes the sanitizer ignore calls from gRPC. It must still see the closing of a socket that we gave to gRPC,
// or it takes the next descriptor of that number for the socket. So the call comes from here.
int close(int fd) {
  static const auto real = replaced_function<int(int)>();
  return real(fd);
}

// What a server did before its answer precedes what the client does after it. Only on unix sockets, as tests use them.
// The sanitizer's own versions of these functions would check gRPC's buffers.
ssize_t sendmsg(int fd, const msghdr* message, int flags) {
  if (leads_to_this_process(fd)) __tsan_release(&own_sockets);
  return ::syscall(SYS_sendmsg, fd, message, flags);
}

ssize_t recvmsg(int fd, msghdr* message, int flags) {
  const ssize_t count = ::syscall(SYS_recvmsg, fd, message, flags);
  if (count > 0 && leads_to_this_process(fd)) __tsan_acquire(&own_sockets);
  return count;
}

// gpr_mu and gpr_cv call these.
namespace absl {

void Mutex::Lock() {
  static const auto real = replaced_function<void(Mutex*)>();
  real(this);
  __tsan_acquire(this);
}

bool Mutex::TryLock() {
  static const auto real = replaced_function<bool(Mutex*)>();
  const bool locked = real(this);
  if (locked) __tsan_acquire(this);
  return locked;
}

void Mutex::Unlock() {
  static const auto real = replaced_function<void(Mutex*)>();
  __tsan_release(this);
  real(this);
}

void CondVar::Wait(Mutex* mu) {
  static const auto real = replaced_function<void(CondVar*, Mutex*)>();
  const Unlocked unlocked{mu};
  real(this, mu);
}

bool CondVar::WaitWithTimeout(Mutex* mu, Duration timeout) {
  static const auto real = replaced_function<bool(CondVar*, Mutex*, Duration)>();
  const Unlocked unlocked{mu};
  return real(this, mu, timeout);
}

bool CondVar::WaitWithDeadline(Mutex* mu, Time deadline) {
  static const auto real = replaced_function<bool(CondVar*, Mutex*, Time)>();
  const Unlocked unlocked{mu};
  return real(this, mu, deadline);
}

}  // namespace absl

// The library, too, counts down the callbacks of a call, and then the sanitizer does not see it read the count.
void grpc::internal::ServerCallbackCall::ScheduleOnDone(bool inline_ondone) {
  static const auto real = replaced_function<void(ServerCallbackCall*, bool)>();
  __tsan_acquire(&callbacks_outstanding_);
  real(this, inline_ondone);
}

void grpc::internal::ServerCallbackCall::CallOnCancel(ServerReactor* reactor) {
  static const auto real = replaced_function<void(ServerCallbackCall*, ServerReactor*)>();
  __tsan_acquire(&on_cancel_conditions_remaining_);
  real(this, new Cancellation{reactor, &callbacks_outstanding_});
}

// A server counts its calls, and its shutdown waits for the last one.
void grpc::Server::UnrefWithPossibleNotify() {
  static const auto real = replaced_function<void(Server*)>();
  __tsan_release(&shutdown_refs_outstanding_);
  real(this);
}

void grpc::Server::UnrefAndWaitLocked() {
  static const auto real = replaced_function<void(Server*)>();
  real(this);
  __tsan_acquire(&shutdown_refs_outstanding_);
}

// The queue by which work on a call or a connection goes to the thread that has its turn. It is exported, but in no
// installed header; so are grpc_cq_begin_op and grpc_cq_end_op.
namespace grpc_core {

class MultiProducerSingleConsumerQueue {
 public:
  struct Node;
  bool Push(Node* node);
  Node* PopAndCheckEnd(bool* empty);
};

bool MultiProducerSingleConsumerQueue::Push(Node* node) {
  static const auto real = replaced_function<bool(void*, Node*)>();
  __tsan_release(node);
  return real(this, node);
}

MultiProducerSingleConsumerQueue::Node* MultiProducerSingleConsumerQueue::PopAndCheckEnd(bool* empty) {
  static const auto real = replaced_function<Node*(void*, bool*)>();
  Node* const node = real(this, empty);
  if (node != nullptr) __tsan_acquire(node);
  return node;
}

}  // namespace grpc_core

struct grpc_cq_completion;

void grpc_cq_end_op(grpc_completion_queue* cq, void* tag, absl::Status error, void (*done)(void*, grpc_cq_completion*),
                    void* done_arg, grpc_cq_completion* storage, bool internal) {
  static const auto real = replaced_function<decltype(grpc_cq_end_op)>();
  __tsan_release(tag);
  real(cq, tag, std::move(error), done, done_arg, storage, internal);
}

bool grpc_cq_begin_op(grpc_completion_queue* cq, void* tag) {
  static const auto real = replaced_function<bool(grpc_completion_queue*, void*)>();
  __tsan_release(tag);
  return real(cq, tag);
}

grpc_event grpc_completion_queue_next(grpc_completion_queue* cq, gpr_timespec deadline, void* reserved) {
  static const auto real = replaced_function<decltype(grpc_completion_queue_next)>();
  return received(real(cq, deadline, reserved));
}

grpc_event grpc_completion_queue_pluck(grpc_completion_queue* cq, void* tag, gpr_timespec deadline, void* reserved) {
  static const auto real = replaced_function<decltype(grpc_completion_queue_pluck)>();
  return received(real(cq, tag, deadline, reserved));
}
