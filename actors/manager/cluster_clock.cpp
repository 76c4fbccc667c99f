#include "actors/manager/cluster_clock.h"

#include <spdlog/spdlog.h>

#include <cstdlib>
#include <string>
#include <utility>

#include "actors/plan/node/term_times.h"
#include "events/store/log_level.h"

namespace skein {
namespace {

std::vector<std::string> other_voters(const raft::Raft& raft) {
  std::vector<std::string> voters = raft.membership().voters();
  std::erase(voters, raft.id());
  return voters;
}

}  // namespace

ClusterClock::ClusterClock(const Clock& machine, std::optional<WallTime> trusted)
    : machine_{machine},
      time_{read()},
      offset_ns_{time_.offset_ns()},
      jumps_{std::make_shared<const plan::JumpWatch>(
          plan::ClockReading{trusted.value_or(machine.now()).ns, machine.steady_ns()})} {
  note_jump();
}

// The log actor may make a step between the caller's reading and this call.
ClockJump ClusterClock::jump_before(WallTime reading) const {
  plan::JumpWatch jumps = *jumps_.load();
  jumps.note({reading.ns, steady_ns()});
  return jumps.jump();
}

void ClusterClock::publish() {
  if (offset_ns_.exchange(time_.offset_ns(), std::memory_order_relaxed) != time_.offset_ns()) note_jump();
}

void ClusterClock::note_jump() {
  plan::JumpWatch jumps = *jumps_.load();
  const std::int64_t steady = machine_.steady_ns();
  if (jumps.note({steady + time_.offset_ns(), steady})) jumps_ = std::make_shared<const plan::JumpWatch>(jumps);
}

std::vector<raft::Message> ClusterClock::stamp(std::vector<raft::Message> outgoing) const {
  const WallTime wall = machine_.now();
  for (raft::Message& message : outgoing) {
    message.head.set_wall_ns(wall.ns);
    if (message.head.has_heartbeat()) message.head.mutable_heartbeat()->set_cluster_time_ns(now().ns);
  }
  return outgoing;
}

void ClusterClock::on_message(const RaftMessage& message, raft::Raft& raft) {
  const bool leads = raft.role() == raft::Role::leader;
  if (leads && !message.has_heartbeat_reply()) return;  // these come often enough, and appends are many
  const plan::ClockReading reading = read();
  time_.heard(message.from(), message.wall_ns(), reading);
  if (leads) return;
  if (message.has_heartbeat() && Term{message.term()} >= raft.term())
    time_.follow(message.heartbeat().cluster_time_ns(), reading);
  else if (raft.leader().empty())
    time_.without_leader(other_voters(raft), reading);
  publish();
  raft.set_time(now().ns);
}

void ClusterClock::begin_leading(const raft::Raft& raft) {
  const Result<RecordPtr> last = raft.record_at(raft.last());
  if (last) time_.begin_leading((*last)->at_ns(), read());
  step_back_.reset();
  publish();
}

void ClusterClock::tick(raft::Raft& raft, const ReachLevel& reach_level) {
  if (raft.role() != raft::Role::leader) return;
  const std::optional<std::int64_t> due = time_.lead(other_voters(raft), read());
  publish();
  if (due && !must_wait(raft, *due)) step(raft, *due, reach_level);
  if (time_.is_agreed()) step_back_.reset();
}

// A step back changes the dates of objects and records for good.
bool ClusterClock::must_wait(const raft::Raft& raft, std::int64_t by_ns) {
  if (by_ns > 0) return false;
  if (!step_back_ || std::abs(step_back_->by_ns - by_ns) > plan::kClockTolerance_ns) {
    const auto record_at = [&raft](LogIndex index) {
      const Result<RecordPtr> record = raft.record_at(index);
      return record ? *record : nullptr;
    };
    const WallTime from = now(), to{from.ns + by_ns};
    const std::int64_t delay_ns = plan::delay_of_step_ns({from, to, raft.last(), record_at});
    step_back_ = {by_ns, steady_ns() + delay_ns};
    if (delay_ns > 0)
      spdlog::warn(
          "clock: the managers' clocks are behind the log; unless they are corrected, the cluster's time is set back "
          "after a delay from={} to={} delay_seconds={}",
          rfc3339(from), rfc3339(to), delay_ns / kSecondNs);
  }
  return steady_ns() < step_back_->due_ns;
}

void ClusterClock::step(raft::Raft& raft, std::int64_t by_ns, const ReachLevel& reach_level) {
  const WallTime from = now();
  std::vector<Record> drafts(1);
  drafts[0].set_at_ns(from.ns + by_ns);
  drafts[0].mutable_origin()->set_principal("skein");
  drafts[0].mutable_origin()->set_via("clock");
  drafts[0].add_events()->mutable_clock_stepped()->set_from_ns(from.ns);
  if (!reach_level(level_of(drafts[0].events(0))) || !raft.propose(std::move(drafts))) return;  // tried again next tick
  time_.step(by_ns);
  publish();
  spdlog::warn("clock: the cluster's time follows the managers' clocks from={} to={}", rfc3339(from), rfc3339(now()));
  raft.set_time(now().ns);
  raft.open_next_term();
}

}  // namespace skein
