// volume.json, in the folder of a local volume: its time of creation, options, labels, and whether it is anonymous.
//
// That of an anonymous volume without options is not flushed. So one that is missing, empty or all zeros, as
// after a power cut, means a volume without options.
// Errors: fault; the text names the file, but not its content, which may have a password.
#pragma once
#include <string>

#include "events/base/result.h"
#include "runtime/containers/drivers/volume_driver.h"

namespace skein {

bool is_flushed_at_creation(const Volume& volume);
Result<void> write_volume_file(const Volume& volume, const std::string& dir);
Result<Volume> read_volume_file(const std::string& dir);  // without name and mount point

}  // namespace skein
