// ImagePush: `docker push` for the tags of one repository.
//
// Pushes the layers that the registry lacks (compressed, or copied from another repository there), the configuration,
// and a manifest for each tag. An unchanged image from a registry is pushed with its original manifest, so it keeps its
// digest. Progress: moby's lines (distribution/push_v2.go). Threads: one owner. Errors: registry_errors.h.
#pragma once
#include <map>
#include <string>

#include "events/base/result.h"
#include "runtime/images/image_store.h"
#include "runtime/images/registry/known_blobs.h"
#include "runtime/images/registry/registry_client.h"
#include "runtime/images/registry/registry_upload.h"
#include "runtime/images/store/content.h"

namespace skein::images {

using PushedTags = std::map<std::string, std::string>;  // tag -> image id
// Refused: there is no such tag. `all`: every tag of the name.
Result<PushedTags> pushed_tags(const ImageIndex& index, const Reference& reference, bool all);

class ImagePush {
 public:
  // REQUIRES: all layers have their archives (archive_recovery.h).
  ImagePush(Content& content, RegistryAccess access, const Progress& progress);
  Result<void> run(const PushedTags& tags);

 private:
  Result<void> push(const std::string& tag, const std::string& id);
  Result<Descriptor> push_layer(const std::string& chain, const std::string& diff_id);
  Result<bool> is_there(const std::string& id, const KnownBlob& known);
  Result<Descriptor> compress(const std::string& chain, const std::string& diff_id, const std::string& file);
  Result<void> push_manifest(const std::string& tag, const ImageDocument& image, const std::string& config,
                             const std::vector<Descriptor>& layers);

  Content& content_;
  const RegistryAccess access_;
  const Progress& progress_;
  const KnownBlobs known_;
  RegistryClient registry_;
  RegistryUpload upload_;
  std::map<std::string, Descriptor> pushed_;  // by diff id
};

}  // namespace skein::images
