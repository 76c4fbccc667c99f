// Copies the folder of a plain volume as it is at one instant, while programs write to it.
//
// rsync copies the files while the writers run. They are then paused only for the files that have changed since.
// Blocks; any thread. Errors are sentences for users.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "events/base/result.h"
#include "runtime/system/gate.h"

namespace skein {

// A moment by both clocks.
struct ChangeMark {
  static ChangeMark now();
  std::int64_t wall_ns = 0, steady_ns = 0;
};
// Whether anything in `folder` has changed since `margin` before the mark. True also if that cannot be known.
bool has_changed_since(const std::string& folder, ChangeMark mark, std::chrono::nanoseconds margin, const Gate& gate);

struct InstantCopy {
  std::string from, to;  // `from` contains `_data`
  std::string rsync;     // its path
  // Pauses the writers until the result is destroyed, and for `limit` at most.
  std::function<std::shared_ptr<void>(std::chrono::seconds limit)> pause;
  std::chrono::seconds pause_limit{15};
};
// Refused: too much changes for one pause; something writes during each pause.
Result<void> copy_at_one_instant(const InstantCopy& copy, const Gate& gate);

}  // namespace skein
