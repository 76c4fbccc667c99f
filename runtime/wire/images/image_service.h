// ImageService: Images in events/proto/images.proto: sends this node's images to nodes that need them for a task.
//
// Each transfer needs a slot of BlockingCalls (exhausted: try again), and reads the image no faster than the other node
// receives it. Threads: gRPC's.
#pragma once
#include <memory>

#include "events/proto/images.grpc.pb.h"
#include "runtime/wire/blocking_calls.h"
#include "runtime/wire/call_authorizer.h"
#include "runtime/wire/images/image_provider.h"

namespace skein {

class ImageService final : public wire::Images::CallbackService {
 public:
  // `images` null: this node sends no images.
  ImageService(const CallAuthorizer& authorizer, std::shared_ptr<ImageProvider> images, BlockingCalls& calls)
      : authorizer_{authorizer}, images_{std::move(images)}, calls_{calls} {}
  grpc::ServerWriteReactor<wire::ImagePart>* Fetch(grpc::CallbackServerContext* context,
                                                   const wire::ImageWanted* request) override;
  grpc::ServerUnaryReactor* Locate(grpc::CallbackServerContext* context, const wire::ImageQuestion* question,
                                   wire::ImageAdvice* advice) override;

 private:
  const CallAuthorizer& authorizer_;
  const std::shared_ptr<ImageProvider> images_;
  BlockingCalls& calls_;
};

}  // namespace skein
