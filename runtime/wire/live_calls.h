// LiveCalls: the calls that a client has in progress. Their owner cancels them and waits for them before it is
// destroyed, so that no reaction uses an object that is gone.
//
// Threads: any; end() not from gRPC's.
#pragma once
#include <grpcpp/client_context.h>

#include <stop_token>

#include "runtime/system/gate.h"

namespace skein {

class LiveCalls {
 public:
  // Exists from before a call starts until the call has done everything else. It must not outlive the LiveCalls or the
  // context. A call that is entered after end() is cancelled at once.
  class Entry {
   public:
    Entry(LiveCalls& calls, grpc::ClientContext& context)
        : pass_{calls.gate_.enter()}, cancel_{calls.stop_.get_token(), Cancel{&context}} {}

   private:
    struct Cancel {
      void operator()() const { context->TryCancel(); }
      grpc::ClientContext* context;
    };
    const Gate::Pass pass_;
    std::stop_callback<Cancel> cancel_;
  };

  void end() {
    stop_.request_stop();
    gate_.close();
  }
  bool ending() const { return stop_.stop_requested(); }

 private:
  std::stop_source stop_;
  Gate gate_;
};

}  // namespace skein
