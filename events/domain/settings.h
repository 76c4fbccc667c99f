// Settings of the cluster: where Skein can do better than Swarm, but only by behaving differently.
//
//   ChangeSetting -> SettingChanged
//
// A new cluster is founded with the recommended values. A cluster from before a setting existed has no entry for it,
// and behaves as it did. To add a setting, add a row in settings.cpp and one in docs/user/settings.md. Pure.
#pragma once
#include <span>
#include <string_view>

#include "events/domain/decision.h"
#include "events/proto/state.pb.h"

namespace skein::settings {

// Every setting is "on" or "off". "on" is recommended, and the value of new clusters.
struct Setting {
  std::string_view name;
  std::string_view effect;  // when it is on
  std::string_view risk;    // when it is off
};

inline constexpr std::string_view kValuesHide = "values.hide";
inline constexpr std::string_view kVolumesWait = "volumes.wait";

std::span<const Setting> all();  // sorted by name
bool is_on(const ClusterSpec& spec, std::string_view name);
void set_recommended(ClusterSpec& spec);

// Refused: there is no such setting; the value is neither on nor off.
Result<Decision> decide(const Cluster& state, const ChangeSetting& command);
void evolve(ClusterSpec& spec, const SettingChanged& changed);

}  // namespace skein::settings
