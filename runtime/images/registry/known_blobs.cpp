#include "runtime/images/registry/known_blobs.h"

namespace skein::images {
namespace {

std::vector<Reference> repositories_of(const References& references, const std::string& id) {
  std::vector<Reference> out;
  for (const std::string& name : references.digests_of(id)) {
    auto reference = parse_reference(name);
    if (!reference) continue;
    reference->tag.clear();
    reference->digest.clear();
    out.push_back(*std::move(reference));
  }
  return out;
}

}  // namespace

KnownBlobs known_blobs(Content& content) {
  KnownBlobs known;
  const auto index = content.index();
  for (const auto& [id, digest] : index->references.images) {
    if (digest.empty()) continue;
    const std::vector<Reference> repositories = repositories_of(index->references, id);
    const auto text = content.blobs().read(digest);
    const auto manifest = text ? parse_manifest(*text, "") : Result<Manifest>{text.refusal()};
    const std::vector<std::string>& diff_ids = index->documents.at(id)->image.diff_ids;
    if (repositories.empty() || !manifest || manifest->parts.size() != diff_ids.size()) continue;
    for (std::size_t i = 0; i < diff_ids.size(); ++i) {
      KnownBlob& blob = known[diff_ids[i]];
      if (blob.blob.digest.empty()) blob.blob = manifest->parts[i];
      if (blob.blob.digest == manifest->parts[i].digest)
        blob.repositories.insert(blob.repositories.end(), repositories.begin(), repositories.end());
    }
  }
  return known;
}

}  // namespace skein::images
