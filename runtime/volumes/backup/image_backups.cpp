#include "runtime/volumes/backup/image_backups.h"

#include <fmt/format.h>
#include <unistd.h>

#include <map>
#include <sstream>
#include <utility>

#include "events/base/files.h"
#include "events/base/fnv.h"
#include "events/domain/backup.h"
#include "events/domain/backup_scope.h"
#include "runtime/volumes/backup/cluster_backup.h"

namespace skein {
namespace {

constexpr const char* kImageBackupFile = "image.sealed";

// The tag changes with the secret, because another password does not open what is stored.
std::string image_tag(const BackupOrder& order, const std::string& id) {
  return fmt::format("id={}/{:x}", id, fnv1a(order.secret_mark()));
}

Result<std::string> store_one_image(const Restic& restic, const BackupOrder& order, const BackupImageSource& source,
                                    const std::string& id, const std::string& folder) {
  const std::string sealed = folder + "/" + kImageBackupFile;
  const auto save = [&](const std::string& file) { return source.save(id, file); };
  if (Result<void> written = write_sealed(restic, sealed, save); !written) return written.refusal();
  Result<std::string> stored = restic.store(
      folder, {kImageBackupFile}, fmt::format("{},{}", kImageBackupTag, image_tag(order, id)), {order.at_ns()});
  ::unlink(sealed.c_str());
  return stored;
}

}  // namespace

Result<StoredImages> store_images(const Restic& restic, const BackupOrder& order, const BackupImageSource& source,
                                  const std::string& folder) {
  std::vector<BackupImage> wanted = source.list();
  if (wanted.empty()) return StoredImages{};
  const auto listed =
      restic.snapshots({"--host", restic.variable(backup::kHostVariable), "--tag", std::string{kImageBackupTag}});
  if (!listed) return listed.refusal();
  std::map<std::string, Result<std::string>> by_tag;
  for (const ResticSnapshot& each : *listed)
    for (const std::string& tag : each.tags) by_tag.insert_or_assign(tag, each.id);
  StoredImages stored;
  std::vector<backup::Omission> missing;
  std::string lines;
  for (BackupImage& image : wanted) {
    auto found = by_tag.find(image_tag(order, image.id));
    if (found == by_tag.end())
      found =
          by_tag.emplace(image_tag(order, image.id), store_one_image(restic, order, source, image.id, folder)).first;
    if (!found->second) {
      missing.push_back({"image " + image.name + " of " + image.service, found->second.refusal().text});
      continue;
    }
    image.snapshot = *found->second;
    lines += fmt::format("{} {} {}\n", image.snapshot, image.id, image.name);
    stored.images.push_back(std::move(image));
  }
  stored.failure = backup::omissions_text(missing);
  if (lines.empty()) return stored;
  const auto write = [&lines](const std::string& file) { return replace_file(file, lines, Flush::none); };
  if (auto written = write_sealed(restic, folder + "/" + std::string{kImageListFile}, write); !written)
    return written.refusal();
  return stored;
}

Result<std::vector<BackupImage>> images_of_backup(const Restic& restic, const ResticSnapshot& cluster,
                                                  const std::string& file) {
  std::vector<BackupImage> images;
  if (!cluster.tags.contains(std::string{kWithImagesTag})) return images;
  if (auto fetched = fetch_sealed(restic, cluster.id, kImageListFile, file); !fetched) return fetched.refusal();
  std::istringstream lines{read_text(file)};
  ::unlink(file.c_str());
  for (BackupImage image; lines >> image.snapshot >> image.id >> image.name;) images.push_back(image);
  return images;
}

Result<void> fetch_image(const Restic& restic, const BackupImage& image, const std::string& file) {
  return fetch_sealed(restic, image.snapshot, kImageBackupFile, file);
}

}  // namespace skein
