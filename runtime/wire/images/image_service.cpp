#include "runtime/wire/images/image_service.h"

#include <atomic>
#include <utility>

#include "runtime/attempts/caught.h"
#include "runtime/grpc/status.h"
#include "runtime/system/queue.h"

namespace skein {
namespace {

constexpr std::size_t kPartBytes = 256 * 1024;

class RefusedImage final : public grpc::ServerWriteReactor<wire::ImagePart> {
 public:
  explicit RefusedImage(const Refusal& why) { Finish(to_status(why)); }
  void OnDone() override { delete this; }
};

struct Transfer {
  std::shared_ptr<ImageProvider> images;
  std::string reference, id;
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
    next_.set_image_id(transfer_.id);
    const auto take = [this](std::string_view bytes) {
      next_.mutable_archive()->append(bytes);
      return next_.archive().size() < kPartBytes || send();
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
  const Result<std::string> id = images_->find_for(caller->node_id, request->reference());
  if (!id) return new RefusedImage{id.refusal()};
  CallSlots::Slot slot = calls_.slots.for_image();
  if (!slot) return new RefusedImage{{Errc::exhausted, "too many nodes fetch images at once; try again"}};
  const std::set<std::string> there{request->layers_there().begin(), request->layers_there().end()};
  auto* const stream = new ImageStream{{images_, request->reference(), *id, there}};
  calls_.threads.post([stream, slot = std::move(slot)] { stream->run(); });
  return stream;
}

}  // namespace skein
