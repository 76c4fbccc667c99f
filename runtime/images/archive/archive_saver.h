// ArchiveSaver: `docker save`: writes images as one tar file, which is both a docker-archive and an OCI image layout.
//
// Each layer is written once, uncompressed, with exactly the bytes that were loaded, and named by its diff id. Source:
// moby image/tarexport/save.go (25 and later), OCI image-spec 1.0 "image layout". Threads: one owner. Errors: not_found
// for a name, fault for a damaged layer; later errors cut the stream off.
#pragma once
#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "runtime/images/store/content.h"

namespace skein::images {

// Image id -> the names to save, in normal form: none if it was given by id, all tags if by a name without a tag.
using SavedImages = std::map<std::string, std::vector<std::string>>;
Result<SavedImages> saved_images(const ImageIndex& index, const std::vector<std::string>& typed);

class ArchiveSaver {
 public:
  using Sink = std::function<bool(std::string_view)>;
  // `left_out`: chain ids of layers that the manifests list, but the archive does not contain.
  // `documents`: further blobs (manifest_proof.h).
  ArchiveSaver(Content& content, const Sink& sink, std::set<std::string> left_out = {},
               std::vector<std::string> documents = {})
      : content_{content}, sink_{sink}, left_out_{std::move(left_out)}, documents_{std::move(documents)} {}
  // REQUIRES: all layers have their archives (archive_recovery.h).
  Result<void> save(const SavedImages& images);

 private:
  class Tar;
  struct Lists;  // index.json, manifest.json, repositories
  Result<nlohmann::json> add_layers(const ImageDocument& document, Tar& tar);
  Result<void> add_image(const ImageDocument& document, const std::vector<std::string>& names, Tar& tar, Lists& lists);
  Content& content_;
  const Sink& sink_;
  std::set<std::string> left_out_;
  std::vector<std::string> documents_;
};

}  // namespace skein::images
