// ImageClient: fetches images from other nodes with this node's certificate.
//
// Calls block while the image is transferred; stop() ends them from another thread and refuses new ones. Threads: any.
// Errors: the manager's refusal; exhausted: it is busy, try again; unavailable: it does not answer.
#pragma once
#include <functional>
#include <memory>
#include <stop_token>
#include <string>

#include "events/base/result.h"
#include "events/proto/images.pb.h"
#include "runtime/identity/node_identity.h"

namespace skein {

class LiveCalls;

class ImageClient {
 public:
  using Archive = std::function<Result<std::size_t>(char* into, std::size_t size_max)>;  // 0: its end
  using Take = std::function<Result<void>(const std::string& image_id, const Archive& archive)>;

  struct Sender {
    std::string addr;
    std::string node_id = {};  // empty: any manager is right
  };

  ImageClient();
  ~ImageClient();
  Result<void> fetch(const Sender& from, const Credentials& mine, const wire::ImageWanted& wanted, const Take& take,
                     const std::stop_token& stop);
  // Asks a manager, over one connection for all calls of the result. That must not outlive this object.
  using Locate = std::function<Result<wire::ImageAdvice>(const wire::ImageQuestion&)>;
  Locate locator(const std::string& addr, const Credentials& mine);
  void stop();

 private:
  const std::unique_ptr<LiveCalls> calls_;
};

}  // namespace skein
