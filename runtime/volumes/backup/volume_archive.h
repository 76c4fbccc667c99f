// The form that a worker's volume has in the repository: one tar archive of `_data`. Threads: any; calls block.
#pragma once
#include <functional>
#include <string>

#include "events/base/result.h"
#include "runtime/system/process.h"

namespace skein {

inline constexpr const char* kVolumeArchiveSuffix = ".tar";

// GNU tar, which writes `folder`/_data to its output, or creates that from its input. The archive is foreign data: tar
// stays inside a folder that was empty when it began.
ProcessSpec volume_packer(const std::string& folder);
ProcessSpec volume_unpacker(const std::string& folder);

// Runs `tar`, and calls `other_end` with a socket that is joined to its input and output.
Result<void> run_with_tar(ProcessSpec tar, const std::function<Result<void>(int socket)>& other_end);

}  // namespace skein
