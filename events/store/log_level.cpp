#include "events/store/log_level.h"

namespace skein {

std::uint32_t level_of(const Event& event) {
  switch (event.body_case()) {
    case Event::kSettingChanged:
    case Event::kVolumePlaced:
    case Event::kVolumeLeftBehind:
    case Event::kVolumeForgotten:
      return 2;
    case Event::kNetworkCreated: {  // an earlier leader would not tell nodes about a network that is not an overlay
      const std::string& driver = event.network_created().spec().driver();
      return driver == "macvlan" || driver == "ipvlan" || driver == "bridge" ? 2 : kFirstLogLevel;
    }
    default:
      return kFirstLogLevel;
  }
}

}  // namespace skein
