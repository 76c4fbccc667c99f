// Images that no registry has, in the repository (docs/dev/design/volumes.md#images-in-a-backup).
//
// Each is a snapshot of its own, stored once and sealed like the manager's backup. A backup of the cluster lists those
// that it needs. Blocks; any thread.
#pragma once
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "events/proto/volume_orders.pb.h"
#include "runtime/volumes/backup/restic.h"

namespace skein {

inline constexpr std::string_view kImageBackupTag = "image";
inline constexpr std::string_view kWithImagesTag = "with-images";  // of a backup of the cluster that has the next file
inline constexpr std::string_view kImageListFile = "images.sealed";

struct BackupImage {
  std::string id;             // "sha256:<hex>"
  std::string name;           // as a service names it
  std::string service = {};   // one that needs it; not stored
  std::string snapshot = {};  // restic's id
};

// Of a manager.
struct BackupImageSource {
  std::function<std::vector<BackupImage>()> list;
  std::function<Result<void>(const std::string& id, const std::string& file)> save;  // as `docker save` does
};

struct StoredImages {
  std::vector<BackupImage> images;
  std::string failure;  // names the others; empty: there are none
};
// Stores those that the repository lacks. If there are any images, `folder` then has kImageListFile.
Result<StoredImages> store_images(const Restic& restic, const BackupOrder& order, const BackupImageSource& source,
                                  const std::string& folder);

// Of a backup of the cluster. `file` must not exist, and is used meanwhile.
Result<std::vector<BackupImage>> images_of_backup(const Restic& restic, const ResticSnapshot& cluster,
                                                  const std::string& file);
Result<void> fetch_image(const Restic& restic, const BackupImage& image, const std::string& file);

}  // namespace skein
