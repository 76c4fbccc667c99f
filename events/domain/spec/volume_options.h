// The options of the driver `skein` (docs/user/volumes.md), and the mounts of a service that name its volumes. Pure.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "events/domain/spec/object_limits.h"

namespace skein::volume {

inline constexpr std::string_view kDriver = "skein";
// The label of a marker volume of `skein migrate`. Its value is the name of a volume whose copy is incomplete.
inline constexpr const char* kUnfinishedLabel = "skein.migrate.volume";
inline constexpr std::size_t kNameBytesMax = 200;
inline constexpr std::uint64_t kCopiesMax = 7;
inline constexpr std::int64_t kSizeBytesMin = std::int64_t{256} << 20;
inline constexpr std::int64_t kHourNs = 3600 * kSecondNs;

struct Options {
  std::uint64_t copies = 2;  // with the owner's
  std::int64_t interval_ns = 10 * kSecondNs;
  std::int64_t failover_ns = 30 * kSecondNs;  // after the owner fell silent; 0: manual
  std::int64_t max_loss_ns = 0;               // of an automatic failover
  std::int64_t keep_hourly_ns = 24 * kHourNs, keep_daily_ns = 7 * 24 * kHourNs;
  std::int64_t size_bytes = 0;  // 0: the pool grows
  std::string from_volume;      // from=VOLUME@NUMBER: the first content
  std::uint64_t from_snapshot = 0;
  bool operator==(const Options&) const = default;

  // The owner calls its copies once in a period. A lease lasts 10 periods, and a copy takes over after 12 silent ones.
  std::int64_t period_ns() const { return (failover_ns != 0 ? failover_ns : Options{}.failover_ns) / 15; }
};
inline constexpr int kLeasePeriods = 10, kSilentPeriods = 12;

Result<Options> parse_options(const LabelList& typed);
Options options_of(const LabelList& typed);  // of a valid spec
// Whether the wanted options have keep=off, and the present ones do not.
bool ends_snapshots(const LabelList& present, const LabelList& wanted);
Result<void> check_name(const std::string& name);

bool names_driver(const Mount& mount);       // it has the driver `skein`, or the type `cluster`
bool names_driver(const ServiceSpec& spec);  // one of its mounts does
// Refused: such a mount has no name, a template other than the slot and the service's name, or bad options.
Result<void> check_mount(const Mount& mount);

// A mount that is, or by its name may be, of a volume of the driver.
struct Mounted {
  std::string name;  // with the slot and the service's name filled in
  const Mount* mount = nullptr;
};
std::vector<Mounted> mounted_by(const ServiceSpec& spec, std::uint64_t slot);  // points into `spec`

}  // namespace skein::volume
