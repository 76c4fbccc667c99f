// Image derivation: creates an image from another one, for `docker commit` and build steps.
//
// Source: moby daemon/commit.go, image/image.go (the configuration's fields). Threads: any. Errors: Errc::invalid for
// the layer's archive, fault for the disk, not_found for the base.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/images/image_store.h"
#include "runtime/images/store/content.h"

namespace skein::images {

// `names`: normal forms with a tag. Returns the image's id. If `wanted` has `layer_files` but no `layer`, they are a
// directory of ImageStore::layers() that lies on the layers of the base, and the new image shares that layer.
Result<std::string> derive_image(Content& content, const DerivedImage& wanted, const std::vector<std::string>& names,
                                 const std::string& created);

}  // namespace skein::images
