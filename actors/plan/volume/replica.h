// VolumeReplica: a node's part in one volume, as its owner or with a copy (docs/dev/design/volumes.md). Pure.
//
// After each input, and at ReplicaTime.next_ns, the caller takes a step() and carries out its jobs. Each job's result
// is an input. replica.cpp has orders, notes and answers; replica_pool.cpp the jobs on the pool; replica_owner.cpp
// leases, sending and moves.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/plan/volume/replica_link.h"
#include "actors/plan/volume/replica_silence.h"
#include "actors/plan/volume/replica_standing.h"
#include "actors/plan/volume/replica_time.h"
#include "actors/ports/volume_store.h"
#include "events/domain/spec/volume_options.h"

namespace skein::plan {

struct ReplicaStep {
  template <class What>
  struct Call {
    std::uint64_t ticket = 0;  // comes back with the result
    VolumePeer peer;
    What what;
  };
  std::optional<VolumeNote> save;
  std::optional<PoolJob> pool;
  std::optional<VolumeUsersJob> users;
  std::vector<Call<VolumeGreeting>> greetings;
  std::vector<Call<SnapshotOffered>> sends;
  std::vector<std::pair<std::uint64_t, std::string>> probes;  // ticket and host
  std::int64_t timeout_ns = 0;                                // of greetings and probes
  VolumeReport report;
};

// A request that is refused now. If it may be granted later, the caller asks again after each input for a while.
struct ReplicaObjection {
  Refusal refusal;
  bool may_pass = false;
};

class VolumeReplica {
 public:
  VolumeReplica(std::string node_id, PoolName pool) : me_{std::move(node_id)}, pool_{std::move(pool)} {}

  void resume(const VolumeNote& note, std::int64_t now_ns);  // at the daemon's start
  void set_order(const VolumeOrder& order, std::optional<BackupOrder> fetch, std::int64_t now_ns);
  void end_order(std::int64_t now_ns);
  // The machine shuts down, and its containers have stopped: an owner sends its last changes.
  void shut_down() { shuts_down_ = true; }
  bool has_sent_last_changes(ReplicaTime& time) const;  // or cannot
  ReplicaStep step(ReplicaTime& time);

  void saved(const Result<void>& result, std::int64_t now_ns);
  void pool_job_ended(Result<PoolContents> result, std::int64_t now_ns);
  void users_job_ended(const Result<void>& result, std::int64_t now_ns);
  void answered(std::uint64_t ticket, const Result<VolumeGreetingReply>& reply, std::int64_t now_ns);
  void probed(std::uint64_t ticket, MachineAnswer answer, std::int64_t now_ns);
  void sending(std::uint64_t ticket, std::uint64_t bytes, std::uint64_t total_bytes);
  void sent(std::uint64_t ticket, const Result<void>& result, std::int64_t now_ns);

  VolumeGreetingReply greeted(const std::string& caller, const VolumeGreeting& greeting, std::int64_t now_ns);
  // Without an objection, received() must follow.
  std::optional<ReplicaObjection> begin_receiving(const std::string& caller, const SnapshotOffered& offer);
  void received(Result<PoolContents> result, std::int64_t now_ns);
  std::optional<ReplicaObjection> objection_to_mount(ReplicaTime& time) const;

  const PoolName& pool() const { return pool_; }
  bool has_order() const { return has_order_ && !order_.discard(); }
  const ClusterVolume& volume() const { return order_.volume(); }
  bool needs_port() const;
  bool is_frozen() const { return is_frozen_; }
  bool is_orphan() const { return !has_order_ && ignored_epoch_ == 0 && contents_.exists; }

 private:
  struct Move {
    std::uint64_t index = 0;
    std::int64_t began_ns = 0;
    bool is_checked = false, is_in_round = false, is_copied = false;
    int rounds = 0;
    std::int64_t round_ns = 0;                   // when the one began that `to` has yet to receive
    std::uint64_t round_sequence = 0;            // of its snapshot
    int failed_sends = 0, failed_snapshots = 0;  // in a row
    JobRetry last_snapshot;
    bool is_unused = false;  // the last snapshot is taken
    std::string delivered;   // its name
    std::string error;
  };
  enum class Purpose : unsigned char { other, round, requested, last, seal };  // of a pool job

  // replica.cpp
  void apply(VolumeOrder order, CopyLink::Start start, std::int64_t now_ns);
  void drop_order(std::int64_t now_ns);
  bool owns() const { return has_order() && volume().owner() == me_; }
  bool is_copy() const;
  bool is_open() const;  // this node owns it, and has its writable data
  bool takes_snapshots() const;
  std::string host_of(const std::string& node_id) const;
  bool is_owner_removed() const;  // from the cluster
  std::optional<VolumeNote> next_note(ReplicaTime& time);
  std::optional<VolumeUsersJob> next_users_job(ReplicaTime& time);
  void follow_standing(ReplicaTime& time);
  void report_gap(VolumeReport& report) const;
  std::int64_t data_at_ns(const HeldSnapshot& snapshot) const;
  std::string error() const;
  VolumeReport report(ReplicaTime& time) const;

  // replica_pool.cpp
  const HeldSnapshot* newest() const { return contents_.snapshots.empty() ? nullptr : &contents_.snapshots.back(); }
  const HeldSnapshot* held(const std::string& name) const;
  bool has_old_data() const { return has_order() && contents_.live_epoch != 0 && contents_.live_epoch < epoch_; }
  const VolumeSnapshot* pending_snapshot(bool ends_epoch) const;
  JobRetry& retry_of(PoolJob::Kind kind) { return pool_retries_.at(static_cast<std::size_t>(kind)); }
  PoolJob job_of(PoolJob::Kind kind) const;
  PoolJob round_job() const;
  bool keeps_live() const;
  bool may_take_over(ReplicaTime& time) const;
  std::optional<PoolJob> next_pool_job(ReplicaTime& time);
  std::optional<PoolJob> next_opening_job(ReplicaTime& time);
  std::optional<PoolJob> next_snapshot_job(ReplicaTime& time);
  std::int64_t next_round_ns() const;
  std::vector<std::string> unneeded_snapshots() const;
  void pool_job_failed(const PoolJob& job, const Refusal& why, std::int64_t now_ns);
  void compared(const PoolJob& job, const std::string& newest_before, std::int64_t now_ns);
  void set_contents(PoolContents contents, std::int64_t now_ns);
  void report_pool(VolumeReport& report) const;

  // replica_owner.cpp
  void follow_copies(CopyLink::Start start, std::int64_t now_ns);
  CopyLink* link_of(std::uint64_t ticket);
  SendableSnapshots sendable() const;
  bool is_moving(VolumeMove::Phase phase) const { return move_.index != 0 && volume().move().phase() == phase; }
  void advance_move(ReplicaTime& time);
  bool must_seal() const { return (shuts_down_ || writes_have_stopped_) && !links_.empty(); }
  bool lacks_lease(ReplicaTime& time);
  void follow_seal(ReplicaTime& time);
  VolumeGreeting greeting_for(const std::string& node_id, CopyLink& link, bool has_snapshots, std::int64_t now_ns);
  void call_copies(ReplicaStep& step, ReplicaTime& time);
  std::optional<ReplicaObjection> objection_to_use(ReplicaTime& time) const;
  void report_as_owner(VolumeReport& report, ReplicaTime& time) const;

  std::string me_;
  PoolName pool_;
  bool has_order_ = false;
  VolumeOrder order_;                 // empty without one
  std::optional<BackupOrder> fetch_;  // of the backup that the volume is opened from
  volume::Options options_;
  std::map<std::string, VolumeSnapshot::Kind> listed_;  // the order's snapshots, by name
  std::uint64_t epoch_ = 0;                             // the highest that this node knows
  std::int64_t epoch_ns_ = 0;                           // since when this daemon has its order
  std::uint64_t ignored_epoch_ = 0;                     // of the leader's order, plus one, if it is too low

  std::optional<VolumeNote> saved_, saving_;
  bool may_have_note_ = false;
  bool note_may_differ_ = false;  // from saved_
  JobRetry save_retry_;

  std::optional<VolumeUsersJob> users_job_;
  bool must_kill_ = false;
  bool is_frozen_ = false;            // as in the note
  bool froze_ = false;                // a job has begun since that was set
  bool writes_have_stopped_ = false;  // that job has succeeded, and the cause of the freeze lasts
  std::int64_t freeze_ns_ = 0;        // when it is next due
  std::uint64_t checked_move_ = 0;
  JobRetry users_retry_;

  PoolContents contents_;
  bool is_known_ = false, needs_look_ = true, is_discarded_ = false, is_receiving_ = false;
  bool users_are_killed_ = false;  // since the last attempt on old data
  std::optional<PoolJob> pool_job_;
  Purpose purpose_ = Purpose::other;
  std::int64_t job_ns_ = 0, job_wall_ns_ = 0;  // when it began
  std::array<JobRetry, 6> pool_retries_;
  std::map<std::uint64_t, std::string> failed_snapshots_;  // by number: why
  std::map<std::string, std::int64_t> current_at_ns_;      // by snapshot: it has all that was written before
  std::map<std::string, std::int64_t> compared_ns_;  // the same by the steady clock, of those that this daemon took
  std::int64_t kept_live_at_ns_ = 0;                 // in this epoch
  int failed_receives_ = 0;                          // in a row, in this epoch
  std::string offered_parent_;                       // of the last snapshot that this node began to receive

  std::map<std::string, CopyLink> links_;  // by node id
  std::uint64_t tickets_ = 0;
  std::map<std::uint64_t, SnapshotOffered> sends_;  // by ticket; they may outlast their links
  std::set<std::string> began_with_;
  std::int64_t round_ns_ = kReplicaLongAgo, round_took_ns_ = 0;  // of the last
  std::string round_snapshot_;                                   // empty: it found no change
  bool is_unchanged_ = false;                                    // since the newest snapshot, at the last look
  std::int64_t changed_at_ns_ = 0;
  Move move_;
  bool shuts_down_ = false;
  bool is_sealed_ = false;  // the newest snapshot has all that was written, and nothing writes
  JobRetry seal_retry_;

  OwnerSilence silence_;
  CopyStanding standing_;
  std::uint64_t standby_index_ = 0;
};

}  // namespace skein::plan
