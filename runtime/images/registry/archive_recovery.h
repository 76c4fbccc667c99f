// ArchiveRecovery: downloads layers again whose archives cannot be rebuilt, because an old release stored them without
// the necessary data (store/layer_record.h). It does not unpack them again.
//
// Threads: any. Errors: failed_precondition, with what to do, for a layer that is not from a registry;
// registry_errors.h.
#pragma once
#include <functional>
#include <string>

#include "events/base/result.h"
#include "runtime/images/registry/known_blobs.h"
#include "runtime/images/registry/registry_client.h"

namespace skein::images {

// Downloads the archive of a layer that is stored, and records it.
Result<void> record_download(Content& content, RegistryClient& registry, const Descriptor& blob,
                             const LayerName& layer);

class ArchiveRecovery {
 public:
  using Access = std::function<RegistryAccess(const Reference& repository)>;
  ArchiveRecovery(Content& content, Access access) : content_{content}, access_{std::move(access)} {}
  Result<void> have_all(const std::string& image_id);

 private:
  Result<void> fetch(const LayerName& layer, const KnownBlob& from);
  Content& content_;
  const Access access_;
};

}  // namespace skein::images
