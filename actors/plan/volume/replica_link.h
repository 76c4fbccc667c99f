// CopyLink: what the owner of a volume knows of one copy in one epoch: its answers, its lease and its snapshots. Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/plan/volume/replica_time.h"
#include "actors/ports/volume_store.h"

namespace skein::plan {

// The owner's snapshots that may be sent, oldest first.
struct SendableSnapshot {
  const HeldSnapshot* held = nullptr;
  bool is_kept = false;  // every copy needs it
};
using SendableSnapshots = std::vector<SendableSnapshot>;

class CopyLink {
 public:
  // `resumed`: the order is from the note, so the copy may have taken over while the daemon did not run.
  enum class Start : unsigned char { ordered, resumed, resumed_frozen };
  CopyLink(std::uint64_t ticket, Start start, std::int64_t period_ns, std::int64_t now_ns);

  std::uint64_t ticket() const { return ticket_; }
  void set_order(VolumePeer peer, std::uint64_t standby_index, std::int64_t period_ns);
  const VolumePeer& peer() const { return peer_; }
  std::uint64_t standby_index() const { return standby_index_; }

  // ---- greetings and the lease ----
  void hurry();      // greets at once, and again soon while the copy is not ready
  void retry_now();  // the same, and a failed send is repeated at once
  bool begins_greeting(ReplicaTime& time);
  void answered(const Result<VolumeGreetingReply>& reply, std::int64_t now_ns);
  bool begins_probe(ReplicaTime& time);
  void probed(MachineAnswer answer);
  bool forbids_writing(ReplicaTime& time);
  bool forbids_mounting(ReplicaTime& time) const;
  bool is_superseded() const { return is_superseded_; }
  std::int64_t ready_ns() const { return ready_ns_; }  // when it last said so

  // ---- the seal ----
  void greets_with(VolumeGreeting& greeting, bool is_sealed);
  // The copy may believe that it has all data, so nothing may be written.
  bool may_be_sealed() const { return standby_index_ != 0 && may_be_sealed_; }
  bool has_confirmed_seal() const { return has_confirmed_seal_; }
  bool seems_lost(ReplicaTime& time) const;  // so that a shutdown does not wait for it

  // ---- snapshots ----
  bool has(const std::string& snapshot) const { return has_.contains(snapshot); }
  bool is_complete(const SendableSnapshots& snapshots, std::uint64_t epoch) const;
  // Without the volume's id and epoch. sent() must follow.
  std::optional<SnapshotOffered> begins_send(const SendableSnapshots& snapshots, ReplicaTime& time);
  void sent(const std::string& snapshot, const Result<void>& result, std::int64_t now_ns);
  void has_data_until(std::int64_t wall_ns) { data_at_ns_ = std::max(data_at_ns_, wall_ns); }

  std::string error() const { return error_.empty() ? send_retry_.error : error_; }
  VolumeCopyStatus status(ReplicaTime& time) const;  // without `current` and `complete`

  VolumeProgress progress;          // of the last send
  std::uint64_t greeted_index = 0;  // the standby index in the last greeting

 private:
  std::uint64_t ticket_;
  VolumePeer peer_;
  std::uint64_t standby_index_ = 0;
  std::int64_t period_ns_;

  bool is_greeting_ = false, needs_probe_ = false, is_probing_ = false;
  std::int64_t greeting_ns_ = kReplicaLongAgo, probe_ns_ = 0;  // when the last ones began
  std::int64_t hurried_wait_ns_ = 0;
  std::int64_t began_ns_, answered_ns_, ready_ns_ = kReplicaLongAgo;
  std::int64_t lease_ns_;  // its end
  bool has_lapsed_;        // the copy may have taken over, so only its daemon can renew the lease
  bool is_unasked_;        // since the daemon's start
  bool was_heard_ = false, is_superseded_ = false, is_ready_ = false;
  bool has_failed_ = false;  // the last greeting
  std::string error_;
  std::uint64_t greetings_ = 0;
  bool greets_sealed_ = false;  // in the last greeting
  bool may_be_sealed_ = false, has_confirmed_seal_ = false;
  bool holds_seal_ = false;  // its last reply has refused to release the owner

  std::set<std::string> has_;
  std::set<std::string> sent_since_greeting_;  // the reply may lack them
  bool is_sending_ = false, sent_newest_last_ = false;
  JobRetry send_retry_;
  std::int64_t data_at_ns_ = 0;
};

}  // namespace skein::plan
