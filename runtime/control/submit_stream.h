// SubmitStream: one call of SubmitMany: commands come in batches, outcomes go out as they are known, each named by its
// command's id; those that are known while a message is being written share the next.
//
// At most kUnderWayMax commands wait for their outcomes; then the next batch is not read until half of them have one.
// Owned by its operations in the queue and by whoever owes an outcome. Threads: the queue's and those that answer.
#pragma once
#include <grpcpp/support/async_stream.h>

#include <cstddef>
#include <memory>

#include "runtime/control/control_service.h"
#include "runtime/grpc/call_queue.h"
#include "runtime/system/mutex.h"

namespace skein {

class SubmitStream final : public std::enable_shared_from_this<SubmitStream> {
 public:
  static constexpr std::size_t kUnderWayMax = 8192;
  // Answers every call that comes, until the server is shut down. REQUIRES: the service outlives the queue's threads.
  static void serve(ControlService& service, const std::shared_ptr<CallQueue>& queue);

  SubmitStream(ControlService& service, std::shared_ptr<CallQueue> queue)
      : service_{service}, queue_{std::move(queue)} {}

 private:
  void begin();
  void was_read(bool ok);
  void was_written(bool ok);
  void was_answered(const Outcome& outcome);
  void is_over();

  void resume() REQUIRES(mutex_);
  void read() REQUIRES(mutex_);
  void write() REQUIRES(mutex_);
  void finish(const grpc::Status& status) REQUIRES(mutex_);

  ControlService& service_;
  const std::shared_ptr<CallQueue> queue_;
  grpc::ServerContext context_;
  grpc::ServerAsyncReaderWriter<control::Outcomes, control::SubmitBatch> stream_{&context_};
  ControlService::Submit submit_;

  Mutex mutex_;
  control::SubmitBatch batch_ GUARDED_BY(mutex_);
  control::Outcomes waiting_ GUARDED_BY(mutex_);
  control::Outcomes going_ GUARDED_BY(mutex_);
  std::size_t under_way_ GUARDED_BY(mutex_) = 0;
  bool reading_ GUARDED_BY(mutex_) = false;
  bool writing_ GUARDED_BY(mutex_) = false;
  bool over_ GUARDED_BY(mutex_) = false;  // nothing more will be read
  bool broken_ GUARDED_BY(mutex_) = false;
  bool finished_ GUARDED_BY(mutex_) = false;
};

}  // namespace skein
