// ImageTracker: tells the nodes that need an image where to get it, so that its registry sends it about once.
//
// The first node pulls, the others wait, and then fetch it from those that have it. A source that fails is forgotten;
// if none is left, all go to the registry for a while. What it knows is only a hint: nodes verify what they get, and a
// manager that has forgotten everything causes one more pull. Pure; one owner.
#pragma once
#include <chrono>
#include <cstddef>
#include <map>
#include <string>

#include "events/proto/images.pb.h"

namespace skein {

class ImageTracker {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::minutes kOfferTime{10};  // for which a node sends an image that it has got
  static constexpr std::chrono::seconds kPatience{30};   // with a node that does not report; and after a failure
  static constexpr std::size_t kReceiversMax = 4;        // of one node at a time

  // `image`: the same for all nodes that can use the same bytes.
  wire::ImageAdvice ask(const std::string& image, const std::string& node_id, Time now);
  // `addr`: where it offers the image.
  void has(const std::string& image, const std::string& node_id, const std::string& addr, Time now);
  // `source`: a node, which another manager may have named; empty: the registry.
  void failed(const std::string& image, const std::string& node_id, const std::string& source, Time now);
  std::string puller(const std::string& image, Time now);                       // empty: no node is pulling it
  void forget(const std::string& image, const std::string& node_id, Time now);  // for an unreachable node
  std::size_t images() const { return images_.size(); }

 private:
  struct Holder {
    std::string addr;
    Time until;
  };
  struct Receiver {
    std::string source;  // a node; empty: the registry
    Time until;
  };
  struct Known {
    std::map<std::string, Holder> holders;
    std::map<std::string, Receiver> receivers;
    Time registry_until;
  };
  Known& known(const std::string& image, Time now);

  std::map<std::string, Known> images_;
  Time tidied_at_;
};

}  // namespace skein
