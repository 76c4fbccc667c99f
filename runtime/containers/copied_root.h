// A data root that was copied while its containers ran. They go on writing to the original, so a daemon that adopted
// them from the copy would start them next with old data. Any thread.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/containers/container.h"

namespace skein {

// Refused: a container of `data_root` runs from another folder. The text says what to do.
Result<void> check_none_runs_elsewhere(const std::string& data_root, const std::vector<Container>& containers);

}  // namespace skein
