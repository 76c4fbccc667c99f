// LocalMover: a node's part in the move of a plain volume, as `from` or as `to`. Pure, and driven like a VolumeReplica.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "actors/plan/volume/replica_time.h"
#include "actors/ports/volume_store.h"

namespace skein::plan {

class LocalMover {
 public:
  explicit LocalMover(std::string node_id) : me_{std::move(node_id)} {}

  void set_order(const LocalMoveOrder& order);
  void end_order() { has_order_ = false; }
  std::optional<LocalMoveJob> step(ReplicaTime& time);
  void copying(std::uint64_t bytes, std::uint64_t total_bytes);
  void job_ended(const Result<void>& result, std::int64_t now_ns);

  bool has_order() const { return has_order_; }
  bool is_over() const { return is_forgotten_ && !has_order_; }
  bool needs_port() const { return has_order_ && move().to() == me_; }
  bool receives_from(const std::string& caller) const;
  const VolumeMove& move() const { return order_.move(); }
  const MoveReport& report() const { return report_; }

 private:
  std::optional<LocalMoveJob::Kind> needed_job() const;

  std::string me_;
  LocalMoveOrder order_;
  bool has_order_ = false, is_forgotten_ = false;
  std::optional<LocalMoveJob::Kind> running_, last_;
  std::int64_t job_ns_ = 0;  // when it began
  int passes_ = 0;
  JobRetry retry_;
  MoveReport report_;
};

}  // namespace skein::plan
