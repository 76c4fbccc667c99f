#include "actors/plan/volume/replica_local_move.h"

namespace skein::plan {
namespace {

using LocalJobKind = LocalMoveJob::Kind;
constexpr std::int64_t kLateOrderNs = 10 * kSecondNs;  // `to` refuses until it has its order

}  // namespace

void LocalMover::set_order(const LocalMoveOrder& order) {
  if (order.move().phase() != move().phase()) report_.clear_error();
  order_ = order;
  has_order_ = true;
  is_forgotten_ = false;
  report_.set_index(move().index());
}

bool LocalMover::receives_from(const std::string& caller) const {
  return needs_port() && caller == move().from() &&
         (move().phase() == VolumeMove::COPYING || move().phase() == VolumeMove::STOPPING);
}

// Copying ends with its error. The last two steps are repeated, because the leader may not be able to go back.
std::optional<LocalJobKind> LocalMover::needed_job() const {
  const bool copies = move().from() == me_ && report_.error().empty();
  const VolumeMove::Phase phase = move().phase();
  if (!has_order_) return is_forgotten_ ? std::nullopt : std::optional{LocalJobKind::forget};
  if (phase == VolumeMove::COPYING && copies && !report_.copied()) return LocalJobKind::copy;
  if (phase == VolumeMove::STOPPING && copies && order_.idle() && !report_.delivered()) return LocalJobKind::last_copy;
  if (phase == VolumeMove::INSTALLING && move().to() == me_ && !report_.installed()) return LocalJobKind::install;
  if (phase == VolumeMove::CLEANING && move().from() == me_ && !report_.cleaned()) return LocalJobKind::set_aside;
  return std::nullopt;
}

std::optional<LocalMoveJob> LocalMover::step(ReplicaTime& time) {
  if (running_) return std::nullopt;
  const std::optional<LocalJobKind> kind = needed_job();
  if (kind != last_) retry_ = {};
  if (!kind || !time.reached(retry_.at_ns)) return std::nullopt;
  running_ = last_ = kind;
  job_ns_ = time.now_ns;
  return LocalMoveJob{*kind, order_};
}

void LocalMover::copying(std::uint64_t bytes, std::uint64_t total_bytes) {
  report_.mutable_progress()->set_bytes(bytes);
  report_.mutable_progress()->set_total_bytes(total_bytes);
}

void LocalMover::job_ended(const Result<void>& result, std::int64_t now_ns) {
  const LocalJobKind kind = *std::exchange(running_, std::nullopt);
  if (!result) {
    const bool is_in_use = result.refusal().code == Errc::conflict;
    const bool waits_for_users = is_in_use && kind == LocalJobKind::last_copy;
    const bool copies = kind == LocalJobKind::copy || kind == LocalJobKind::last_copy;
    retry_.failed(result.refusal().text, now_ns, waits_for_users ? kQuickRetryNs : copies ? kSecondNs : kMoveWaitNs);
    const bool may_pass = copies && !is_in_use && result.refusal().code != Errc::exhausted;
    const std::int64_t patience_ns = waits_for_users ? kMoveWaitNs : may_pass ? kLateOrderNs : 0;
    if (retry_.failures >= kMoveFailuresMax && now_ns - retry_.first_ns >= patience_ns) report_.set_error(retry_.error);
    return;
  }
  retry_ = {};
  report_.clear_error();
  switch (kind) {
    case LocalJobKind::copy:
      return report_.set_copied(++passes_ >= kMoveRoundsMax || now_ns - job_ns_ < kShortRoundNs);
    case LocalJobKind::last_copy:
      return report_.set_delivered(true);
    case LocalJobKind::install:
      return report_.set_installed(true);
    case LocalJobKind::set_aside:
      return report_.set_cleaned(true);
    case LocalJobKind::forget:
      is_forgotten_ = true;
      passes_ = 0;
      report_.Clear();
      return report_.set_index(move().index());
  }
}

}  // namespace skein::plan
