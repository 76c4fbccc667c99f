// OwnerSilence: how long the machine of a volume's owner has not answered a copy. Pure.
//
// Only an unbroken series of probes counts, because the owner renews its lease whenever it reaches this machine, also
// while this daemon does not run.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "actors/plan/volume/replica_time.h"
#include "actors/ports/volume_store.h"

namespace skein::plan {

class OwnerSilence {
 public:
  void watch(const std::string& node_id, std::int64_t period_ns, std::int64_t now_ns);  // empty: none
  const std::string& watched() const { return node_id_; }
  void greeted(const std::string& caller, std::int64_t now_ns);
  bool begins_probe(ReplicaTime& time);  // true: probed() must follow
  void probed(MachineAnswer answer, std::int64_t now_ns);

  bool misses_greetings(ReplicaTime& time) const;
  bool outlasts_lease(ReplicaTime& time) const;
  std::int64_t seen_ns() const { return std::max(greeted_ns_, answered_ns_); }  // when the machine last was not silent

 private:
  std::string node_id_;
  std::int64_t period_ns_ = 0;
  std::int64_t greeted_ns_ = 0;              // or when the watch began
  std::int64_t probe_ns_ = kReplicaLongAgo;  // when the last one began
  std::int64_t answered_ns_ = kReplicaLongAgo;
  bool is_probing_ = false;
  std::optional<std::int64_t> since_ns_;  // of the series
  std::int64_t until_ns_ = 0;
};

}  // namespace skein::plan
