#include "runtime/wire/images/image_service.h"

#include <atomic>
#include <utility>

#include "runtime/attempts/caught.h"
#include "runtime/grpc/status.h"
#include "runtime/grpc/unary_call.h"
#include "runtime/system/queue.h"

namespace skein {
namespace {

constexpr std::size_t kImagePartBytes = 256 * 1024;

class RefusedImage final : public grpc::ServerWriteReactor<wire::ImagePart> {
 public:
  explicit RefusedImage(const Refusal& why) { Finish(to_status(why)); }
  void OnDone() override { delete this; }
};

struct Transfer {
  std::shared_ptr<ImageProvider> images;
  std::string node_id, reference;
  std::set<std::string> layers_there;
};

// Deletes itself when gRPC reports the end of the call, which follows Finish(), the last call of run().
class ImageStream final : public grpc::ServerWriteReactor<wire::ImagePart> {
 public:
  explicit ImageStream(Transfer transfer) : transfer_{std::move(transfer)} {}
  void OnWriteDone(bool ok) override { static_cast<void>(written_.push(ok)); }
  void OnCancel() override { gone_ = true; }
  void OnDone() override { delete this; }

  void run() {
    const Result<std::string> id =
        caught([&] { return transfer_.images->find_for(transfer_.node_id, transfer_.reference); });
    if (!id) return Finish(to_status(id.refusal()));
    next_.set_image_id(*id);
    const auto take = [this](std::string_view bytes) {
      next_.mutable_archive()->append(bytes);
      return next_.archive().size() < kImagePartBytes || send();
    };
    Result<void> saved =
        caught([&] { return transfer_.images->send(transfer_.reference, transfer_.layers_there, take); });
    if (saved && !send()) saved = Refusal{Errc::unavailable, "the other node has disconnected"};
    wait_until_written();
    Finish(saved ? grpc::Status::OK : to_status(saved.refusal()));
  }

 private:
  bool send() {
    if (!wait_until_written()) return false;
    part_.Swap(&next_);
    next_.Clear();
    writing_ = true;
    StartWrite(&part_);
    return true;
  }
  // False: the reader has gone.
  bool wait_until_written() {
    if (std::exchange(writing_, false) && !written_.pop().value_or(false)) gone_ = true;
    return !gone_;
  }

  const Transfer transfer_;
  Queue<bool> written_{1};  // whether the write has succeeded
  std::atomic<bool> gone_{false};
  bool writing_ = false;
  wire::ImagePart part_, next_;  // being sent; being filled
};

}  // namespace

grpc::ServerWriteReactor<wire::ImagePart>* ImageService::Fetch(grpc::CallbackServerContext* context,
                                                               const wire::ImageWanted* request) {
  const Result<PeerIdentity> caller = authorizer_.admit(*context, WireCall::fetch);
  if (!caller) return new RefusedImage{caller.refusal()};
  if (!images_) return new RefusedImage{{Errc::unavailable, "this node does not share images"}};
  CallSlots::Slot slot = calls_.slots.for_image();
  if (!slot) return new RefusedImage{{Errc::exhausted, "too many nodes fetch images at once; try again"}};
  const std::set<std::string> there{request->layers_there().begin(), request->layers_there().end()};
  auto* const stream = new ImageStream{{images_, caller->node_id, request->reference(), there}};
  calls_.threads.post([stream, slot = std::move(slot)] { stream->run(); });
  return stream;
}

grpc::ServerUnaryReactor* ImageService::Locate(grpc::CallbackServerContext* context,
                                               const wire::ImageQuestion* question, wire::ImageAdvice* advice) {
  auto* const call = new UnaryCall<wire::ImageAdvice>{advice};
  const auto answer = call->answer();
  if (const Result<PeerIdentity> caller = authorizer_.admit(*context, WireCall::fetch); !caller) {
    answer(caller.refusal());
  } else if (!images_) {
    answer(Refusal{Errc::unavailable, "this node does not share images"});
  } else if (CallSlots::Slot slot = calls_.slots.for_image_question()) {
    calls_.threads.post([answer, images = images_, slot = std::move(slot), node = caller->node_id, asked = *question] {
      answer(caught([&] { return images->locate(node, asked); }));
    });
  } else {
    answer(Refusal{Errc::exhausted, "too many nodes ask for images at once; try again"});
  }
  return call;
}

}  // namespace skein
