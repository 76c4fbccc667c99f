#include "actors/plan/volume/replica_standing.h"

#include <algorithm>
#include <cstdlib>

namespace skein::plan {
namespace {

constexpr std::int64_t kNoteDataEveryNs = 60 * kSecondNs;  // at most, and only after new data

}  // namespace

void CopyStanding::resume(const VolumeNote& note) {
  is_sealed_ = has_all_ = note.has_all();
  noted_wall_ns_ = note.data_at_ns();
}

void CopyStanding::greeted(const VolumeGreeting& greeting, bool has_newest, std::int64_t now_ns) {
  if (!greeting.sealed()) unsealed_serial_ = greeting.serial();
  is_sealed_ = has_all_ || (greeting.sealed() && greeting.serial() > unsealed_serial_ && has_newest);
  if (!greeting.has_age_ns()) return;
  const std::int64_t at_ns = now_ns - std::clamp<std::int64_t>(greeting.age_ns(), 0, -kReplicaLongAgo / 2);
  data_at_ns_ = std::max(data_at_ns_.value_or(at_ns), at_ns);
}

bool CopyStanding::hold_seal() {
  const bool begins = is_sealed_ && !has_all_;
  has_all_ = is_sealed_;
  return begins;
}

bool CopyStanding::follow_clock(const std::string& newest, const ReplicaTime& time) {
  if (!data_at_ns_ && noted_wall_ns_ > 0 && noted_wall_ns_ <= time.wall_ns)
    data_at_ns_ = time.now_ns - (time.wall_ns - noted_wall_ns_);
  if (!data_at_ns_ || newest == noted_snapshot_) return false;
  const std::int64_t wall_ns = time.wall_ns - (time.now_ns - *data_at_ns_);
  if (std::abs(wall_ns - noted_wall_ns_) < kNoteDataEveryNs) return false;
  noted_wall_ns_ = wall_ns;
  noted_snapshot_ = newest;
  return true;
}

void CopyStanding::add_to(VolumeNote& note) const {
  note.set_has_all(has_all_);
  note.set_data_at_ns(noted_wall_ns_);
}

}  // namespace skein::plan
