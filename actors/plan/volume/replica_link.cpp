#include "actors/plan/volume/replica_link.h"

#include <algorithm>
#include <utility>

#include "events/domain/spec/volume_options.h"

namespace skein::plan {
namespace {

constexpr int kUnreachablePeriods = 3, kStartGracePeriods = 3;
constexpr std::int64_t kHurriedGreetingNs = 20'000'000;
constexpr std::int64_t kShutdownPatienceNs = 5 * kSecondNs;

}  // namespace

CopyLink::CopyLink(std::uint64_t ticket, Start start, std::int64_t period_ns, std::int64_t now_ns)
    : ticket_{ticket},
      period_ns_{period_ns},
      began_ns_{now_ns},
      answered_ns_{now_ns},
      lease_ns_{start == Start::resumed_frozen ? now_ns : now_ns + kStartGracePeriods * period_ns},
      has_lapsed_{start == Start::resumed_frozen},
      is_unasked_{start != Start::ordered} {}

void CopyLink::set_order(VolumePeer peer, std::uint64_t standby_index, std::int64_t period_ns) {
  peer_ = std::move(peer);
  if (std::exchange(standby_index_, standby_index) != standby_index) may_be_sealed_ = holds_seal_ = false;
  // A lease is as long as the copy waits, which is shorter with a shorter period.
  if (period_ns < period_ns_) lease_ns_ = std::min(lease_ns_, answered_ns_ + volume::kLeasePeriods * period_ns);
  period_ns_ = period_ns;
}

void CopyLink::hurry() { hurried_wait_ns_ = 0; }

void CopyLink::retry_now() {
  hurry();
  send_retry_ = {};
}

bool CopyLink::begins_greeting(ReplicaTime& time) {
  if (is_greeting_ || !time.reached(greeting_ns_ + std::min(hurried_wait_ns_, period_ns_))) return false;
  is_greeting_ = true;
  greeting_ns_ = time.now_ns;
  hurried_wait_ns_ = is_ready_ ? period_ns_ : std::min(period_ns_, std::max(kHurriedGreetingNs, hurried_wait_ns_ * 2));
  sent_since_greeting_.clear();
  return true;
}

void CopyLink::greets_with(VolumeGreeting& greeting, bool is_sealed) {
  greets_sealed_ = is_sealed;
  may_be_sealed_ = may_be_sealed_ || is_sealed;
  has_confirmed_seal_ = has_confirmed_seal_ && is_sealed;
  greeting.set_sealed(is_sealed);
  greeting.set_serial(++greetings_);
}

void CopyLink::answered(const Result<VolumeGreetingReply>& reply, std::int64_t now_ns) {
  is_greeting_ = is_unasked_ = false;
  has_failed_ = !reply;
  if (!reply) {
    is_ready_ = false;
    error_ = reply.refusal().text;
    needs_probe_ = standby_index_ != 0;
    return;
  }
  answered_ns_ = now_ns;
  error_ = reply->error();
  is_superseded_ = reply->superseded();
  const bool was_ready = std::exchange(is_ready_, reply->ready() && !is_superseded_);
  if (is_superseded_) return;
  lease_ns_ = std::max(lease_ns_, greeting_ns_ + volume::kLeasePeriods * period_ns_);
  has_lapsed_ = false;
  was_heard_ = true;
  holds_seal_ = reply->has_all() && !greets_sealed_;
  may_be_sealed_ = greets_sealed_ || holds_seal_;
  has_confirmed_seal_ = greets_sealed_;
  if (!is_ready_) return;
  if (!was_ready) hurried_wait_ns_ = period_ns_;
  ready_ns_ = now_ns;
  has_ = {reply->snapshots().begin(), reply->snapshots().end()};
  has_.merge(sent_since_greeting_);
}

bool CopyLink::begins_probe(ReplicaTime& time) {
  if (is_probing_ || !std::exchange(needs_probe_, false) || has_lapsed_) return false;
  is_probing_ = true;
  probe_ns_ = time.now_ns;
  return true;
}

void CopyLink::probed(MachineAnswer answer) {
  is_probing_ = false;
  if (answer == MachineAnswer::answers && !has_lapsed_)
    lease_ns_ = std::max(lease_ns_, probe_ns_ + volume::kLeasePeriods * period_ns_);
}

bool CopyLink::forbids_writing(ReplicaTime& time) {
  if (standby_index_ != 0 && time.reached(lease_ns_)) has_lapsed_ = true;
  return is_superseded_ || (has_lapsed_ && (standby_index_ != 0 || is_unasked_));
}

bool CopyLink::forbids_mounting(ReplicaTime& time) const {
  if (is_superseded_ || is_unasked_ || may_be_sealed()) return true;
  return standby_index_ != 0 && (!was_heard_ || time.reached(lease_ns_ - period_ns_));
}

bool CopyLink::seems_lost(ReplicaTime& time) const {
  const bool is_late = !is_ready_ && time.reached(std::max(ready_ns_, began_ns_) + kShutdownPatienceNs);
  return is_late || is_superseded_ || send_retry_.failures > kMoveFailuresMax;
}

bool CopyLink::is_complete(const SendableSnapshots& snapshots, std::uint64_t epoch) const {
  bool has_epoch = false;
  for (const SendableSnapshot& one : snapshots) {
    if (has(one.held->name()))
      has_epoch = has_epoch || one.held->epoch() == epoch;
    else if (one.is_kept)
      return false;
  }
  return has_epoch;
}

// The newest and the kept ones take turns, so that frequent rounds do not hold the kept ones up.
std::optional<SnapshotOffered> CopyLink::begins_send(const SendableSnapshots& snapshots, ReplicaTime& time) {
  if (is_sending_ || !is_ready_ || snapshots.empty()) return std::nullopt;
  const std::size_t count = snapshots.size(), newest = count - 1;
  const auto is_there = [&](std::size_t at) { return at < count && has(snapshots[at].held->name()); };
  std::size_t chosen = count;
  for (std::size_t at = 0; at < newest; ++at)
    if (snapshots[at].is_kept && !is_there(at)) chosen = at;
  if (!is_there(newest) && (chosen == count || !sent_newest_last_)) chosen = newest;
  if (!send_retry_.is_due(chosen != count, time)) return std::nullopt;

  SnapshotOffered offer;
  *offer.mutable_snapshot() = *snapshots[chosen].held;
  // A whole snapshot needs no parent, whatever is wrong with that. It costs more, so differences are tried again.
  const bool is_whole = send_retry_.failures % kSendsPerWholeSend == kSendsPerWholeSend - 1;
  for (std::size_t distance = 1; distance < count && offer.parent().empty() && !is_whole; ++distance) {
    if (distance <= chosen && is_there(chosen - distance))
      offer.set_parent(snapshots[chosen - distance].held->name());
    else if (is_there(chosen + distance))
      offer.set_parent(snapshots[chosen + distance].held->name());
  }
  is_sending_ = true;
  sent_newest_last_ = chosen == newest;
  progress.Clear();
  return offer;
}

void CopyLink::sent(const std::string& snapshot, const Result<void>& result, std::int64_t now_ns) {
  is_sending_ = false;
  if (result) {
    send_retry_ = {};
    has_.insert(snapshot);
    sent_since_greeting_.insert(snapshot);
    return hurry();  // the greeting tells the copy the age of its data
  }
  // The copy may have the snapshot after all, or lack the parent.
  send_retry_.failed(result.refusal().text, now_ns);
  is_ready_ = false;
  hurry();
}

VolumeCopyStatus CopyLink::status(ReplicaTime& time) const {
  VolumeCopyStatus status;
  status.set_node_id(peer_.node_id);
  status.set_data_at_ns(data_at_ns_);
  // The leader ends the role of a standby that is not reachable, and with it the seal.
  status.set_reachable(!(holds_seal_ && standby_index_ != 0) &&
                       !time.reached(answered_ns_ + kUnreachablePeriods * period_ns_));
  // One greeting that fails is no news: a new copy opens its port only when it has its order.
  status.set_error(status.reachable() && has_failed_ ? send_retry_.error : error());
  return status;
}

}  // namespace skein::plan
