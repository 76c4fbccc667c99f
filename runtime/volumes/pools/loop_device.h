// Loop devices for the files of pools. Two devices on one file would have two caches, and destroy its content, so a
// device holds a lock on its file.
//
// Threads: one at a time for a file; calls block. Source: loop(4).
#pragma once
#include <string>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "runtime/system/gate.h"

namespace skein::pools {

// The kernel releases the device when it is neither open nor mounted.
struct LoopDevice {
  std::string path;
  UniqueFd fd;
};

// Returns the device that the file has, or a new one.
Result<LoopDevice> attach_loop_device(const std::string& file, const Gate& gate);
// After the file has grown.
Result<void> update_loop_size(const std::string& file);

}  // namespace skein::pools
