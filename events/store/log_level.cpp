#include "events/store/log_level.h"

namespace skein {

std::uint32_t level_of(const Event& event) {
  switch (event.body_case()) {
    case Event::kClockStepped:
    case Event::kSettingChanged:
    case Event::kVolumePlaced:
    case Event::kVolumeLeftBehind:
    case Event::kVolumeForgotten:
      return 2;
    default:
      return kFirstLogLevel;
  }
}

}  // namespace skein
