#include "runtime/control/submit_stream.h"

#include <utility>

#include "runtime/grpc/status.h"

namespace skein {

void SubmitStream::serve(ControlService& service, const std::shared_ptr<CallQueue>& queue) {
  const auto call = std::make_shared<SubmitStream>(service, queue);
  queue->accept(
      call->context_,
      [&](grpc::ServerCompletionQueue* events, void* tag) {
        service.RequestSubmitMany(&call->context_, &call->stream_, events, events, tag);
      },
      [call](bool ok) {
        if (!ok) return;
        serve(call->service_, call->queue_);
        call->begin();
      },
      [call] { call->is_over(); });
}

void SubmitStream::begin() {
  auto submit = service_.submitter(context_);
  const MutexLock lock{mutex_};
  if (!submit) return finish(to_status(submit.refusal()));
  submit_ = *std::move(submit);
  resume();
}

void SubmitStream::was_read(bool ok) {
  control::SubmitBatch batch;
  {
    const MutexLock lock{mutex_};
    reading_ = false;
    over_ |= !ok;
    batch.Swap(&batch_);
    under_way_ += static_cast<std::size_t>(batch.commands_size());
  }
  for (Command& command : *batch.mutable_commands())
    submit_(std::move(command), [self = shared_from_this()](const Outcome& outcome) { self->was_answered(outcome); });
  const MutexLock lock{mutex_};
  resume();
}

void SubmitStream::was_answered(const Outcome& outcome) {
  const MutexLock lock{mutex_};
  --under_way_;
  *waiting_.add_outcomes() = outcome;
  resume();
}

void SubmitStream::was_written(bool ok) {
  const MutexLock lock{mutex_};
  writing_ = false;
  broken_ |= !ok;
  resume();
}

void SubmitStream::is_over() {
  const MutexLock lock{mutex_};
  broken_ = over_ = true;
  resume();
}

void SubmitStream::resume() {
  if (finished_) return;
  if (!writing_ && !broken_ && !waiting_.outcomes().empty()) write();
  if (!reading_ && !over_ && under_way_ < kUnderWayMax / 2) read();
  if (writing_ || reading_ || !over_ || (under_way_ > 0 && !broken_)) return;
  finish(grpc::Status::OK);
}

void SubmitStream::read() {
  reading_ = true;
  queue_->start([this, into = &batch_](grpc::ServerCompletionQueue* /*events*/, void* tag) { stream_.Read(into, tag); },
                [self = shared_from_this()](bool ok) { self->was_read(ok); });
}

void SubmitStream::write() {
  going_.Clear();
  going_.Swap(&waiting_);
  writing_ = true;
  queue_->start(
      [this, from = &going_](grpc::ServerCompletionQueue* /*events*/, void* tag) { stream_.Write(*from, tag); },
      [self = shared_from_this()](bool ok) { self->was_written(ok); });
}

void SubmitStream::finish(const grpc::Status& status) {
  if (std::exchange(finished_, true)) return;
  queue_->start([&](grpc::ServerCompletionQueue* /*events*/, void* tag) { stream_.Finish(status, tag); },
                [self = shared_from_this()](bool) {});
}

}  // namespace skein
