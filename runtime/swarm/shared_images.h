// SharedImages: images that nodes of a swarm fetch from each other. A manager sends its images to nodes that are to run
// a task with them. If it lacks an image, it searches for it on other nodes (image_search.h). A node asks the managers
// for an image that it could not pull. A manager also tells nodes which other node has an image (image_tracker.h).
//
// References outlive this object. Threads: any at once; calls block while an image is transferred.
#pragma once
#include <functional>
#include <memory>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/wire.pb.h"
#include "runtime/images/image_store.h"
#include "runtime/swarm/image_search.h"
#include "runtime/swarm/image_tracker.h"
#include "runtime/system/gate.h"
#include "runtime/wire/images/image_client.h"
#include "runtime/wire/images/image_provider.h"

namespace skein {

class SharedImages final : public ImageProvider {
 public:
  using GatewaySource = std::function<std::shared_ptr<Gateway>()>;
  SharedImages(ImageStore& images, GatewaySource gateway) : images_{images}, gateway_{std::move(gateway)} {}

  Result<std::string> find_for(const std::string& node_id, const std::string& reference) override;
  Result<void> send(const std::string& reference, const std::set<std::string>& layers_there,
                    const std::function<bool(std::string_view)>& sink) override;
  Result<wire::ImageAdvice> locate(const std::string& node_id, const wire::ImageQuestion& question) override;

  // Fetches the image from one of these managers; a busy one is asked again. If this node is a manager, it then
  // searches itself. Refused: failed_precondition if the task's error is to include the reason.
  Result<void> fetch(const std::vector<wire::ManagerAddress>& managers, const Credentials& mine,
                     const std::string& reference, const std::stop_token& stop);
  void stop();

 private:
  wire::ImageAdvice advise(Gateway& gateway, const std::string& image, const std::string& node_id);
  std::vector<wire::ManagerAddress> last_named_first(std::vector<wire::ManagerAddress> managers,
                                                     const Credentials& mine, const std::string& reference,
                                                     const std::stop_token& stop);
  Result<void> fetch_from(const std::string& addr, const Credentials& mine, const wire::ImageWanted& wanted,
                          const std::stop_token& stop);

  ImageStore& images_;
  const GatewaySource gateway_;
  ImageClient client_;
  ImageSearch search_{images_};
  Gate gate_;
  ImageTracker tracker_;  // used by jobs of tracker_owner_ only
  WorkPool tracker_owner_{1};
};

}  // namespace skein
