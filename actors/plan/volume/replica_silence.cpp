#include "actors/plan/volume/replica_silence.h"

#include "events/domain/spec/volume_options.h"

namespace skein::plan {
namespace {

constexpr int kUngreetedPeriods = 2, kProbeGapPeriods = 4;

}  // namespace

void OwnerSilence::watch(const std::string& node_id, std::int64_t period_ns, std::int64_t now_ns) {
  if (node_id == node_id_ && period_ns == period_ns_) return;
  node_id_ = node_id;
  period_ns_ = period_ns;
  greeted(node_id, now_ns);
}

void OwnerSilence::greeted(const std::string& caller, std::int64_t now_ns) {
  if (caller != node_id_) return;
  greeted_ns_ = now_ns;
  since_ns_.reset();
}

bool OwnerSilence::begins_probe(ReplicaTime& time) {
  if (is_probing_ || !misses_greetings(time) || !time.reached(probe_ns_ + period_ns_)) return false;
  is_probing_ = true;
  probe_ns_ = time.now_ns;
  return true;
}

void OwnerSilence::probed(MachineAnswer answer, std::int64_t now_ns) {
  is_probing_ = false;
  if (answer != MachineAnswer::silent) answered_ns_ = now_ns;
  const std::int64_t gap_ns = now_ns - (since_ns_ ? until_ns_ : probe_ns_);
  if (answer != MachineAnswer::silent || probe_ns_ <= greeted_ns_ || gap_ns > kProbeGapPeriods * period_ns_)
    return since_ns_.reset();
  if (!since_ns_) since_ns_ = probe_ns_;
  until_ns_ = now_ns;
}

bool OwnerSilence::misses_greetings(ReplicaTime& time) const {
  return !node_id_.empty() && time.reached(greeted_ns_ + kUngreetedPeriods * period_ns_);
}

bool OwnerSilence::outlasts_lease(ReplicaTime& time) const {
  return since_ns_ && until_ns_ - *since_ns_ >= volume::kSilentPeriods * period_ns_ &&
         !time.reached(until_ns_ + kProbeGapPeriods * period_ns_);
}

}  // namespace skein::plan
