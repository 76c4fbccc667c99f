#include "runtime/containers/files/volume_disks.h"

#include <sys/stat.h>
#include <unistd.h>

#include <fcntl.h>
#include <algorithm>
#include <array>

#include "runtime/containers/processes/mount_namespace.h"

namespace skein {
namespace {

struct DiskLocation {
  std::string point, note;
};

std::array<DiskLocation, 3> disk_locations(const std::string& root, const std::string& name) {
  return {{{root, root + ".disks/root-" + name},
           {root + "/" + name, root + ".disks/folder-" + name},
           {root + "/" + name + "/_data", root + ".disks/data-" + name}}};
}

}  // namespace

void note_volume_disks(const std::string& root, const std::string& name) {
  for (const DiskLocation& place : disk_locations(root, name)) {
    struct statx info = {};  // is_mount_point() is also true after an error
    if (!is_mount_point(place.point) || ::statx(AT_FDCWD, place.point.c_str(), AT_STATX_DONT_SYNC, 0, &info) != 0)
      continue;
    (void)::mkdir((root + ".disks").c_str(), S_IRWXU);
    (void)::mknod(place.note.c_str(), S_IFREG | S_IRUSR, 0);
  }
}

void forget_volume_disks(const std::string& root, const std::string& name) {
  for (const DiskLocation& place : disk_locations(root, name)) ::unlink(place.note.c_str());
}

bool lacks_volume_disk(const std::string& root, const std::string& name) {
  return std::ranges::any_of(disk_locations(root, name), [](const DiskLocation& place) {
    return ::access(place.note.c_str(), F_OK) == 0 && !is_mount_point(place.point);
  });
}

}  // namespace skein
