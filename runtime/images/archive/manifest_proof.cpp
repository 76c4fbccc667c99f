#include "runtime/images/archive/manifest_proof.h"

#include <set>

#include "runtime/images/digest.h"
#include "runtime/images/manifest.h"

namespace skein::images {
namespace {

struct CheckedManifest {
  std::string bytes;
  Manifest manifest;
};

std::optional<CheckedManifest> checked_manifest(const std::string& digest, const ReadDocument& read) {
  auto bytes = read(digest);
  if (!bytes || sha256_of(*bytes) != digest) return std::nullopt;
  auto manifest = parse_manifest(*bytes, "");
  if (!manifest) return std::nullopt;
  return CheckedManifest{*std::move(bytes), *std::move(manifest)};
}

}  // namespace

std::optional<ManifestProof> manifest_proof(const std::string& digest, const std::string& image_id,
                                            const ReadDocument& read) {
  const auto top = checked_manifest(digest, read);
  if (!top) return std::nullopt;
  const auto names_image = [&](const Manifest& each) { return !each.is_index && each.config.digest == image_id; };
  if (names_image(top->manifest)) return ManifestProof{digest, {top->bytes}};
  if (!top->manifest.is_index) return std::nullopt;
  std::set<std::string> seen;
  for (const Descriptor& part : top->manifest.parts) {
    if (!seen.insert(part.digest).second) continue;
    const auto below = checked_manifest(part.digest, read);
    if (below && names_image(below->manifest)) return ManifestProof{part.digest, {top->bytes, below->bytes}};
  }
  return std::nullopt;
}

}  // namespace skein::images
