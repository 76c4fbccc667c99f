// Content: the folder <data-root>/image with blobs, layers and names, and the one way to add an image to it.
//
// Is: what load, import and pull write into and what look-ups read. Is not: formats or networks.
// Invariants: an image is recorded only when its configuration and all its layers are there; one process owns the
// folder (flock). What nobody refers to and nobody leases is collected on open and after a removal. While an image is
// set aside, its layers are not known, so no layer is collected. Threads: any. Errors: fault for the disk, unavailable
// if another process has the folder.
#pragma once
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/attempts/attempts.h"
#include "runtime/images/store/blob_store.h"
#include "runtime/images/store/image_index.h"
#include "runtime/images/store/layer_store.h"
#include "runtime/images/store/leases.h"
#include "runtime/images/store/scratch.h"
#include "runtime/system/mutex.h"
#include "runtime/system/published.h"

namespace skein::images {

struct NewImage {
  std::string config;                // the JSON; its digest is the id
  std::string manifest;              // digest of a blob, or empty
  std::vector<std::string> names;    // normal form with tag; moved here if another image had them
  std::vector<std::string> digests;  // normal form with digest
  std::string parent = {};           // image id; empty: none
  std::string tagged = {};           // RFC 3339: a user gives it its names at this time; empty: they came with it
  bool is_copy = false;              // another node has sent it
};

std::string now_rfc3339();

class Content {
 public:
  static Result<std::unique_ptr<Content>> open(const std::string& root, std::shared_ptr<Attempts> attempts);

  BlobStore& blobs() { return blobs_; }
  LayerStore& layers() { return layers_; }
  const LayerStore& layers() const { return layers_; }
  Scratch& scratch() { return scratch_; }
  Attempts& attempts() { return *attempts_; }

  std::shared_ptr<const ImageIndex> index() const { return index_.get(); }
  // REQUIRES a lease on the id, the manifest and the chain ids, taken before they were looked for.
  Result<std::string> add(const NewImage& image);
  // Runs `edit` on a copy of the names; if it does not refuse, the copy is saved and becomes the truth.
  Result<void> change(const std::function<Result<void>(References&)>& edit);
  void collect();  // removes what is neither referred to nor leased

 private:
  friend class Lease;
  Content(const std::string& root, std::shared_ptr<Attempts> attempts);
  Result<void> start();
  void read_stored(const std::string& id, ImageIndex& into) const;
  void restore(ImageDocument document);
  Result<std::shared_ptr<const ImageDocument>> document(const ImageIndex& before, const std::string& id) const;
  Result<void> save(const References& before, const References& after);
  Result<void> reserve_space(std::size_t bytes) const;
  std::string reserve_path() const { return root_ + "/reserve"; }
  std::string references_path() const { return root_ + "/references.json"; }

  std::string root_;
  std::shared_ptr<Attempts> attempts_;
  UniqueFd owner_;  // flock
  Scratch scratch_;
  BlobStore blobs_;
  LayerStore layers_;
  Published<ImageIndex> index_;
  Mutex mutex_;  // held during a change and a collection; readers of the index do not wait for it
  std::multiset<std::string> leased_ GUARDED_BY(mutex_);  // digests and chain ids
};

}  // namespace skein::images
