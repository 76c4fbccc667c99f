#include "runtime/images/registry/archive_recovery.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "runtime/images/archive/decompressed_stream.h"
#include "runtime/images/digest.h"
#include "runtime/images/store/files.h"

namespace skein::images {

Result<void> record_download(Content& content, RegistryClient& registry, const Descriptor& blob,
                             const LayerName& layer) {
  const ScratchPath file = content.scratch().path("again");
  const auto fd = open_file(file.str(), O_WRONLY | O_CREAT | O_EXCL);
  if (!fd) return fd.refusal();
  const auto write = [&](std::string_view bytes, std::uint64_t at) -> Result<void> {
    if (::lseek(fd->get(), static_cast<off_t>(at), SEEK_SET) < 0) return disk_fault("seek " + file.str(), errno);
    return write_all(fd->get(), bytes, file.str());
  };
  if (auto r = registry.blob(blob, write); !r) return r;
  return content.layers().record(layer.chain, layer.diff_id, [&] { return file_source(file.str()); });
}

Result<void> ArchiveRecovery::have_all(const std::string& image_id) {
  const auto index = content_.index();
  const auto found = index->documents.find(image_id);
  if (found == index->documents.end()) return no_such_image(image_id);
  const ImageDocument& document = *found->second;
  for (std::size_t i = 0; i < document.chains.size(); ++i) {
    if (content_.layers().has_archive(document.chains[i])) continue;
    const std::string& diff_id = document.image.diff_ids[i];
    const KnownBlobs known = known_blobs(content_);
    const auto from = known.find(diff_id);
    if (from == known.end())
      return Refusal{
          Errc::failed_precondition,
          "layer " + short_id(diff_id) + " of image " + short_id(image_id) +
              " was stored by an earlier release, which did not keep its archive: load or build the image again"};
    if (auto fetched = fetch({document.chains[i], diff_id}, from->second); !fetched) return fetched;
  }
  return {};
}

// If all repositories fail, returns the last refusal.
Result<void> ArchiveRecovery::fetch(const LayerName& layer, const KnownBlob& from) {
  Result<void> outcome;
  for (const Reference& repository : from.repositories) {
    const RegistryAccess access = access_(repository);
    RegistryClient registry{access};
    outcome = registry.connect();
    if (!outcome) continue;
    outcome = record_download(content_, registry, from.blob, layer);
    if (outcome) break;
  }
  return outcome;
}

}  // namespace skein::images
