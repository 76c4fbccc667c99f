// VolumeMount: mounts a volume with the options type, device and o, as Docker's local driver does.
//
// Uses mount(2), with the server of an NFS or CIFS share as addr=. mount(8) is used for what the kernel cannot do
// alone: labels, image files, and file systems with a helper program. Passwords in the options never appear in the
// arguments of a process. Blocks until the server answers. Errors: fault with the reason. Source: moby volume/local,
// mount(8).
#pragma once
#include <map>
#include <string>

#include "events/base/result.h"

namespace skein {

using VolumeOptions = std::map<std::string, std::string>;

// The options "ro,nosuid,addr=10.0.0.1" in the form of mount(2): flags, and the rest as text for the file system.
struct MountWords {
  unsigned long flags = 0;
  unsigned long propagation = 0;
  std::string data;
};
MountWords mount_words(const std::string& typed);

// `folder`: a directory that only root can read, for temporary files for mount(8).
Result<void> mount_volume(const VolumeOptions& options, const std::string& target, const std::string& folder);
void unmount_volume(const VolumeOptions& options, const std::string& target);  // leaves the mounts of a bind's source
// The same for _data in a volume's folder, if the volume has options. Otherwise a mount there is the user's.
void unmount_own_volume(const std::string& folder);

// Refused (conflict): something is mounted on or in a volume's folder. Deleting it would empty that file system,
// and after renaming it, the next boot would mount that file system on other data.
Result<void> check_no_mounts(const std::string& folder);

}  // namespace skein
