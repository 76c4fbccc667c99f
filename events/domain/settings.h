// Settings of the cluster: where Skein can do better than Swarm, but only by behaving differently.
//
//   ChangeSetting -> SettingChanged
//
// A new cluster is founded with the recommended values. A cluster from before a setting existed has no entry for it,
// and behaves as it did until all managers are upgraded; the leader then logs complete(). An "off" that a user sets is
// an entry too. To add a setting, add a row in settings.cpp and one in docs/user/settings.md. Pure.
#pragma once
#include <cstdint>
#include <span>
#include <string_view>

#include "events/domain/decision.h"
#include "events/proto/state.pb.h"

namespace skein::settings {

// What a value can be besides "off": "on", "7d", "10GiB", "/srv/archive", the name of an object, "10.0.0.0/8,::1",
// an https URL, an email address, a file name without a folder, "example.com,example.org", "1400".
enum class Kind : std::uint8_t { toggle, duration, size, folder, name, addresses, url, email, program, zones, mtu };

struct Setting {
  std::string_view name;
  Kind kind;
  std::string_view recommended;    // the value of new clusters; empty: off
  std::string_view effect;         // when it is not off
  std::string_view risk;           // when it is off, although another value is recommended
  std::string_view unset = "off";  // the value without an entry. If it is another, new clusters get the entry "off"
};

inline constexpr std::string_view kAcmeAgreeTos = "acme.agree-tos";
inline constexpr std::string_view kAcmeBinding = "acme.binding";
inline constexpr std::string_view kAcmeDirectory = "acme.directory";
inline constexpr std::string_view kAcmeDns = "acme.dns";
inline constexpr std::string_view kAcmeDnsZones = "acme.dns-zones";
inline constexpr std::string_view kAcmeEmail = "acme.email";
inline constexpr std::string_view kAcmeRoots = "acme.roots";
inline constexpr std::string_view kBackupEvery = "backup.every";
inline constexpr std::string_view kBackupKeep = "backup.keep";
inline constexpr std::string_view kBackupSecret = "backup.secret";
inline constexpr std::string_view kHttpManagersOnly = "http.managers-only";
inline constexpr std::string_view kHttpProxyProtocol = "http.proxy-protocol";
inline constexpr std::string_view kHttpTrustedProxies = "http.trusted-proxies";
inline constexpr std::string_view kImagesKeep = "images.keep";
inline constexpr std::string_view kLogArchive = "log.archive";
inline constexpr std::string_view kLogKeepAge = "log.keep-age";
inline constexpr std::string_view kLogKeepSize = "log.keep-size";
inline constexpr std::string_view kNetworkMtu = "network.mtu";
inline constexpr std::string_view kTrustedLan = "network.trusted-lan";  // see tunnel.h
inline constexpr std::string_view kSecretsKeep = "secrets.keep";
inline constexpr std::string_view kSecretsVersions = "secrets.versions";
inline constexpr std::string_view kValuesHide = "values.hide";
inline constexpr std::string_view kVolumesMove = "volumes.move";
inline constexpr std::string_view kVolumesWait = "volumes.wait";

inline constexpr std::string_view kOff = "off";

std::span<const Setting> all();                                             // sorted by name
bool is_set(const ClusterSpec& spec, std::string_view name);                // also to off
std::string_view value_of(const ClusterSpec& spec, std::string_view name);  // as it was typed; points into `spec`
bool is_on(const ClusterSpec& spec, std::string_view name);                 // it is not off
std::int64_t duration_ns(const ClusterSpec& spec, std::string_view name);   // 0: off
std::int64_t size_bytes(const ClusterSpec& spec, std::string_view name);    // 0: off
void set_recommended(ClusterSpec& spec);

// Refused: there is no such setting; the value is not of its kind.
Result<Decision> decide(const Cluster& state, const ChangeSetting& command);
Decision complete(const Cluster& state,
                  bool has_had_backup);  // gives each setting without an entry its recommended value
void evolve(ClusterSpec& spec, const SettingChanged& changed);

}  // namespace skein::settings
