// UnaryCall: one call that is answered later, from any thread, once.
//
// Owned by gRPC; frees itself when the call is over. An answer after the caller has gone, or a second one, does
// nothing, so whoever was given answer() may keep it as long as it likes, also beyond the server.
#pragma once
#include <grpcpp/support/server_callback.h>

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include "events/base/result.h"
#include "runtime/grpc/status.h"

namespace skein {

template <class Reply>
class UnaryCall final : public grpc::ServerUnaryReactor {
 public:
  using Answer = std::function<void(Result<Reply>)>;

  explicit UnaryCall(Reply* into) : open_{std::make_shared<Open>()} {
    open_->call = this;
    open_->into = into;
  }
  Answer answer() const {
    return [open = open_](Result<Reply> reply) { open->settle(std::move(reply)); };
  }

 private:
  struct Open {
    void settle(Result<Reply> reply) {
      UnaryCall* const unanswered = call.exchange(nullptr);
      if (unanswered == nullptr) return;
      const grpc::Status status = reply ? grpc::Status::OK : to_status(reply.refusal());
      if (reply) *into = *std::move(reply);
      unanswered->Finish(status);
    }
    std::atomic<UnaryCall*> call{nullptr};  // until it is answered
    Reply* into = nullptr;
  };

  void OnCancel() override { open_->settle(Refusal{Errc::outcome_unknown, "the call was cancelled"}); }
  void OnDone() override { delete this; }

  const std::shared_ptr<Open> open_;
};

// A stream that is refused at once. Owned by gRPC, likewise.
template <class In, class Out>
class RefusedStream final : public grpc::ServerBidiReactor<In, Out> {
 public:
  explicit RefusedStream(const Refusal& why) { this->Finish(to_status(why)); }
  void OnDone() override { delete this; }
};

}  // namespace skein
