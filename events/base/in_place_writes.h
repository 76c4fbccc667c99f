// Turns btrfs's copy-on-write off. With it, an overwrite needs free space and leaves the old bytes on the disk.
#pragma once
#include <linux/fs.h>
#include <sys/ioctl.h>

namespace skein {

// For an empty file, or for a directory, whose new files inherit it. Other file systems refuse the flag.
inline void forbid_copy_on_write(int file) {
  int flags = 0;
  if (::ioctl(file, FS_IOC_GETFLAGS, &flags) != 0) return;
  flags |= FS_NOCOW_FL;
  ::ioctl(file, FS_IOC_SETFLAGS, &flags);
}

}  // namespace skein
