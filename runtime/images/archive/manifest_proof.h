// The documents that lead from the digest of a reference to an image: its manifest, and the index above it, if any.
//
// A node sends them with an image, so that the receiver need not trust it: the digest names the index or manifest, the
// manifest names the configuration, and the configuration names the layers. Pure; any thread.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein::images {

struct ManifestProof {
  std::string manifest;                // its digest
  std::vector<std::string> documents;  // their bytes, the one with the reference's digest first
};

// `read` returns what is kept under a digest, which need not be right. nullopt: the documents are missing, or do not
// lead to that image.
using ReadDocument = std::function<Result<std::string>(const std::string& digest)>;
std::optional<ManifestProof> manifest_proof(const std::string& digest, const std::string& image_id,
                                            const ReadDocument& read);

}  // namespace skein::images
