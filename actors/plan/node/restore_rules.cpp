#include "actors/plan/node/restore_rules.h"

#include <algorithm>
#include <cstdint>

#include "events/base/epoch.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kRestoreClockStart_ns = 1'767'225'600'000'000'000;  // 2026; a later start keeps terms short
constexpr std::uint64_t kTermsSinceBackupMax = 1U << 16;
constexpr std::uint64_t kTermsPerMinuteMax = 256;
constexpr std::uint64_t kHalfEpoch = std::uint64_t{1} << (kEpochShift - 1);

std::uint64_t restore_minutes(WallTime now) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(0, now.ns - kRestoreClockStart_ns) / (60 * kSecondNs));
}

}  // namespace

std::string_view name_of(RestoreMode mode) {
  if (mode == RestoreMode::drill) return "drill";
  return mode == RestoreMode::replace ? "replace" : "unconfirmed";
}

Term term_after_restore(Term of_backup, WallTime now) {
  const std::uint64_t by_clock = std::min(restore_minutes(now) * kTermsPerMinuteMax, kHalfEpoch);
  return Term{std::max(of_backup.value() + kTermsSinceBackupMax, (epoch_of(of_backup) << kEpochShift) + by_clock)};
}

bool is_term_of_restore(Term term) { return term.value() - (epoch_of(term) << kEpochShift) >= kTermsSinceBackupMax; }

Term term_after_all_epochs(Term of_backup, WallTime now) {
  return std::max(of_backup, Term{restore_minutes(now) << kEpochShift});
}

Result<void> may_call_restored(const RestoreStatus& status, bool is_manager, Term issued) {
  const bool later_epoch = epoch_of(issued) > epoch_of(status.since);
  if (status.mode == RestoreMode::replace || (issued >= status.since && !later_epoch)) return {};
  if (status.mode == RestoreMode::drill)
    return Refusal{Errc::unavailable, "this manager is a drill of a backup, and serves no node of the real swarm"};
  if (!is_manager && !later_epoch) return {};
  return Refusal{Errc::unavailable,
                 "this manager was restored from a backup, and serves this node only after \"docker swarm init "
                 "--force-new-cluster\" has confirmed there that the old swarm is lost"};
}

}  // namespace skein::plan
