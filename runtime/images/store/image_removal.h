// Image removal: which names go and whether the image itself goes, for `docker rmi`; a pure change of References.
//
// Source: moby daemon/images/image_delete.go. A departure: `in_use` cannot tell running from ended containers, so an
// image that a container uses is never deleted: with force its names go, and it stays without a name until nobody uses
// it. Errors: not_found, conflict with Docker's texts.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/images/image_store.h"
#include "runtime/images/store/image_index.h"

namespace skein::images {

struct Removal {
  std::string typed;
  bool force = false;
  std::function<std::string(const std::string& image_id)> in_use;
};

// Any number of removals in one change. After the constructor, none costs time in proportion to the other images.
class RemovalPlan {
 public:
  // `references` is a copy of those of `index`, which the removals edit. Both must outlive the plan.
  RemovalPlan(const ImageIndex& index, References& references);

  // `deleted` has the images that go, and then the layers that only they had. A refusal changes nothing.
  Result<RemovedImage> remove(const Removal& removal);
  std::vector<std::string> tags_of(const std::string& id);  // in normal form

 private:
  Result<RemovedImage> remove_by_id(const Removal& removal, const std::string& id);
  Result<RemovedImage> remove_by_name(const Removal& removal, const std::string& id);
  void untag(const std::string& id, const std::function<bool(const std::string& name)>& goes, RemovedImage& removed);
  void delete_image(const Removal& removal, std::string id, RemovedImage& removed);

  const ImageIndex& index_;
  References& references_;
  std::map<std::string, std::vector<std::string>> names_;  // by image: its tags, then its digests
  std::map<std::string, std::size_t> children_;            // by image: how many are built on it
  std::map<std::string, std::size_t> layer_users_;         // by chain id: how many images have it
};

}  // namespace skein::images
