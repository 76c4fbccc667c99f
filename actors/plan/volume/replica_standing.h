// CopyStanding: what a copy knows of the writes that it lacks (docs/dev/design/volumes.md#what-a-copy-lacks). Pure.
//
// Times are those of this node's steady clock; the owner sends only durations.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "actors/plan/volume/replica_time.h"
#include "events/proto/volume_peers.pb.h"

namespace skein::plan {

class CopyStanding {
 public:
  void resume(const VolumeNote& note);
  void greeted(const VolumeGreeting& greeting, bool has_newest, std::int64_t now_ns);
  // The owner's seal counts only for one standby of one epoch.
  void end_seal() { is_sealed_ = has_all_ = false; }
  void forget_data() { *this = {}; }  // this node writes itself

  // These two return true if the note has to change.
  bool hold_seal();
  bool follow_clock(const std::string& newest, const ReplicaTime& time);
  void add_to(VolumeNote& note) const;

  bool is_sealed() const { return is_sealed_; }
  bool has_all() const { return has_all_; }
  std::optional<std::int64_t> data_at_ns() const { return data_at_ns_; }  // it has all that was written before

 private:
  bool is_sealed_ = false, has_all_ = false;
  std::uint64_t unsealed_serial_ = 0;  // of the last greeting without the seal; an earlier one may arrive later
  std::optional<std::int64_t> data_at_ns_;
  std::int64_t noted_wall_ns_ = 0;  // an earlier data_at_ns_, for the next daemon
  std::string noted_snapshot_;      // the newest at that time
};

}  // namespace skein::plan
