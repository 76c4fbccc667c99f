// ImageSearch: lets a manager get images that neither a registry nor a manager has from nodes with the label
// skein.images=share.
//
// The label means that the node is trusted: nothing proves that it sends the right image for a tag. A digest must be
// proved (runtime/images/archive/manifest_proof.h). Archives are sent
// through the leader, like logs (actors/ports/remote_logs.h). A search without a result is not repeated within kPause.
// Threads: any; each search uses one of a pool. The destructor ends all searches.
#pragma once
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "actors/ports/gateway.h"
#include "runtime/images/image_store.h"
#include "runtime/system/gate.h"
#include "runtime/system/work_pool.h"

namespace skein {

// Asks the ready nodes that `is_asked` chooses, one after the other, and blocks meanwhile. Refused: as look_for().
Result<void> take_from_other_nodes(const std::string& reference, const std::function<bool(const Node&)>& is_asked,
                                   Gateway& gateway, ImageStore& images, const Gate& gate);

class ImageSearch {
 public:
  static constexpr std::chrono::seconds kPause{60};
  static constexpr std::size_t kRunningMax = 8;

  explicit ImageSearch(ImageStore& images) : images_{images} {}
  ~ImageSearch() { stop(); }
  ImageSearch(const ImageSearch&) = delete;
  ImageSearch& operator=(const ImageSearch&) = delete;

  // Does not block. exhausted: the search is in progress; ask again. not_found: no node has the image;
  // failed_precondition: one has it, but it was refused. Success: the
  // image is on this node.
  Result<void> look_for(const std::string& reference, const std::shared_ptr<Gateway>& gateway);
  void stop();

 private:
  struct Search {
    std::optional<Result<void>> outcome;  // nullopt: in progress
    std::chrono::steady_clock::time_point ended;
  };
  Result<void> find_or_start(const std::string& reference, const std::shared_ptr<Gateway>& gateway);

  ImageStore& images_;
  Gate gate_;
  std::map<std::string, Search> searches_;  // by reference; used by jobs of owner_ only
  WorkPool owner_{1};
  WorkPool searchers_{kRunningMax};
};

}  // namespace skein
