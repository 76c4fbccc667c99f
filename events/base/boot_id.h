// The kernel's id of this boot. It shows whether stored process ids and settings of the kernel are from an earlier one.
#pragma once
#include <string>

#include "events/base/files.h"

namespace skein {

// With its line end; empty if it cannot be read. Any thread.
inline const std::string& boot_id() {
  static const std::string id = read_text("/proc/sys/kernel/random/boot_id");
  return id;
}

}  // namespace skein
