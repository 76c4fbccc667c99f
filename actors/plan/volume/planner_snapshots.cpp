// When snapshots are asked for, logged as taken, and dropped. Those of backups: backup_planner.h.
#include <algorithm>
#include <optional>

#include "actors/plan/node/cluster_time.h"
#include "actors/plan/volume/planner_parts.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kSnapshotDay_ns = 24 * volume::kHourNs;
constexpr std::int64_t kUpdateSnapshotWait_ns = 600 * kSecondNs;
constexpr std::int64_t kSnapshotMinute_ns = 60 * kSecondNs;
constexpr std::int64_t kMinutelyKept_ns = 30 * kSnapshotMinute_ns, kTenMinutelyKept_ns = 3 * volume::kHourNs;
constexpr std::int64_t kBetweenPeriodic_ns = kSnapshotMinute_ns / 100;  // of all volumes; each is two records
constexpr int kRecentKeptAtLeast = 10, kAutomaticKeptAtLeast = 2;       // if snapshots take too much space
constexpr std::uint64_t kSnapshotBytesAllowedMin = std::uint64_t{2} << 30;
constexpr std::int64_t kBeforeRestoreKeptAtLeast_ns = 7 * kSnapshotDay_ns;
constexpr std::int64_t kPauseAfterFreeing_ns = 20 * kSecondNs;  // btrfs frees the space of a snapshot in the background
constexpr int kSnapshotsReserved = 20;                          // below the limit, for those that users ask for

bool is_automatic(const VolumeSnapshot& snapshot) {
  return snapshot.kind() == VolumeSnapshot::PERIODIC || snapshot.kind() == VolumeSnapshot::UPDATE;
}

void add_dropped(const ClusterVolume& volume, std::uint64_t number, const std::string& failure, VolumeDecision& out) {
  VolumeSnapshotsDropped& dropped = *out.events.emplace_back(event_for(volume.id())).mutable_volume_snapshots_dropped();
  dropped.add_numbers(number);
  dropped.set_failure(failure);
}

// The owner could not report while there was no leader.
std::int64_t deadline_of(const VolumeFacts& facts, const VolumeSnapshot& asked) {
  return std::max(asked.asked_at_ns(), facts.began_ns) + kUpdateSnapshotWait_ns;
}

// Why it will not be taken; empty: it may still be.
std::string why_not_taken(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeSnapshot& asked,
                          std::int64_t now_ns) {
  const VolumeReport* report = facts.report(asked.node_id(), volume);
  if (facts.placer.node(asked.node_id()) == nullptr) return "its node was removed";
  if (volume::ends_epoch(asked)) {
    const bool has_seen_end = report != nullptr && report->known() && report->epoch() > asked.epoch();
    return has_seen_end && report->live_epoch() != asked.epoch() ? "its node has no data of that time" : "";
  }
  if (asked.kind() == VolumeSnapshot::BACKUP) return {};
  if (report != nullptr && report->failed_snapshot() == asked.number())
    return report->error().empty() ? "its node could not take it" : report->error();
  if (facts.is_lost(asked.node_id())) return "its node is down";
  const bool is_late = asked.kind() == VolumeSnapshot::UPDATE && now_ns >= deadline_of(facts, asked);
  return is_late ? "its node did not take it within ten minutes" : "";
}

// A revert compares this with times of the log, so an implausible time of the node is replaced. LEFT_BEHIND keeps
// it, because that is the time of its last write.
std::int64_t taken_at_ns(const VolumeSnapshot& asked, const HeldSnapshot& held, std::int64_t now_ns) {
  const bool is_plausible =
      held.at_ns() >= asked.asked_at_ns() - kClockTolerance_ns && held.at_ns() <= now_ns + kClockTolerance_ns;
  const bool is_of_node = asked.kind() == VolumeSnapshot::LEFT_BEHIND;
  return std::max<std::int64_t>(is_plausible || is_of_node ? held.at_ns() : now_ns, 1);
}

void settle_requests(const VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns, VolumeDecision& out) {
  for (const VolumeSnapshot& asked : volume.snapshots()) {
    if (asked.at_ns() != 0) continue;
    const VolumeReport* found = facts.report(asked.node_id(), volume);
    const auto& held = (found != nullptr ? *found : VolumeReport::default_instance()).snapshots();
    if (const auto taken = std::ranges::find(held, volume::snapshot_name(asked), &HeldSnapshot::name);
        taken != held.end()) {
      VolumeSnapshotTaken& event = *out.events.emplace_back(event_for(volume.id())).mutable_volume_snapshot_taken();
      event.set_number(asked.number());
      event.set_at_ns(taken_at_ns(asked, *taken, now_ns));
      out.cause_index = asked.index();
    } else if (const std::string why = why_not_taken(facts, volume, asked, now_ns); !why.empty()) {
      const bool asks_again = asked.kind() == VolumeSnapshot::UPDATE && !facts.is_ready(asked.node_id());
      add_dropped(volume, asked.number(), asks_again ? "" : why, out);
      out.cause_index = asked.index();
    } else if (asked.kind() == VolumeSnapshot::UPDATE) {
      out.look_again(deadline_of(facts, asked));
    }
  }
}

// A periodic snapshot has the data of all moments until `next_ns`. It stays longer if a unit begins among them.
bool spans(const VolumeSnapshot& snapshot, std::int64_t next_ns, std::int64_t unit_ns) {
  return snapshot.kind() != VolumeSnapshot::PERIODIC || snapshot.asked_at_ns() / unit_ns != next_ns / unit_ns;
}

// 0: it stays until a user removes it.
std::int64_t lifetime_of(const VolumeSnapshot& snapshot, const volume::Options& options, std::int64_t next_ns) {
  const std::int64_t longest = std::max({options.keep_hourly_ns, options.keep_daily_ns, std::int64_t{1}});
  if (snapshot.kind() == VolumeSnapshot::BEFORE_RESTORE) return std::max(longest, kBeforeRestoreKeptAtLeast_ns);
  if (!is_automatic(snapshot)) return 0;
  if (spans(snapshot, next_ns, kSnapshotDay_ns)) return longest;
  const std::int64_t hourly = std::max<std::int64_t>(options.keep_hourly_ns, 1);
  if (spans(snapshot, next_ns, volume::kHourNs)) return hourly;
  return std::min(hourly, spans(snapshot, next_ns, 10 * kSnapshotMinute_ns) ? kTenMinutelyKept_ns : kMinutelyKept_ns);
}

bool is_in_history(const VolumeSnapshot& snapshot) {
  return !volume::ends_epoch(snapshot) && snapshot.kind() != VolumeSnapshot::BACKUP;
}

const VolumeSnapshot* newest_kept(const ClusterVolume& volume) {
  const VolumeSnapshot* newest = nullptr;
  for (const VolumeSnapshot& each : volume.snapshots())
    if (is_in_history(each)) newest = &each;
  return newest;
}

bool is_before_last_update(const ClusterVolume& volume, const VolumeSnapshot& snapshot) {
  return snapshot.kind() == VolumeSnapshot::UPDATE && std::ranges::none_of(volume.snapshots(), [&](const auto& other) {
           return other.kind() == VolumeSnapshot::UPDATE && other.at_ns() != 0 && other.number() > snapshot.number();
         });
}

// When its lifetime begins; nullopt: not yet. A snapshot has the data of all moments until the next one, which an idle
// volume gets only after its next write.
std::optional<std::int64_t> outdated_at(const ClusterVolume& volume, const volume::Options& options,
                                        const VolumeSnapshot& snapshot, std::int64_t now_ns) {
  if (options.keep_hourly_ns + options.keep_daily_ns == 0 || !is_in_history(snapshot)) return snapshot.asked_at_ns();
  std::optional<std::int64_t> next_ns;
  for (const VolumeSnapshot& later : volume.snapshots()) {
    if (later.number() <= snapshot.number() || later.at_ns() == 0 || !is_in_history(later)) continue;
    next_ns = later.asked_at_ns();
    if (*next_ns <= now_ns) break;  // a date in the future is from a wrong clock
  }
  return next_ns;
}

// Snapshots may hold twice the volume's size or data.
bool hold_too_much(const volume::Options& options, const VolumeReport& report) {
  const std::uint64_t allowed = options.size_bytes != 0 ? 2 * static_cast<std::uint64_t>(options.size_bytes)
                                                        : std::max(2 * report.data_bytes(), kSnapshotBytesAllowedMin);
  return report.data_bytes() != 0 && report.used_bytes() > report.data_bytes() + allowed;
}

// Those that could go before their time, oldest first.
struct SpareSnapshots {
  std::vector<const VolumeSnapshot*> automatic, recent;  // the latter: kept for less than hourly ones
};

void drop_for_space(VolumeFacts& facts, const ClusterVolume& volume, const SpareSnapshots& spare, std::int64_t now_ns,
                    VolumeDecision& out) {
  if (spare.automatic.empty()) return;
  if (volume.snapshots_size() > volume::kSnapshotsMax - kSnapshotsReserved)
    return add_dropped(volume, spare.automatic.front()->number(), "the volume has too many snapshots", out);
  const VolumeReport* report = facts.owner_report(volume);
  if (report == nullptr) return;
  const volume::Options options = volume::options_of(volume);
  const bool is_large = hold_too_much(options, *report);
  const bool thins = (is_large || report->short_of_space()) && std::ssize(spare.recent) >= kRecentKeptAtLeast;
  const bool exceeds_size = is_large && options.size_bytes != 0 && std::ssize(spare.automatic) >= kAutomaticKeptAtLeast;
  if (!thins && !exceeds_size && !report->short_of_space()) return;
  std::int64_t& freed_at_ns = facts.memory[volume.spec().name()].freed_at_ns;
  if (now_ns < freed_at_ns + kPauseAfterFreeing_ns) return out.look_again(freed_at_ns + kPauseAfterFreeing_ns);
  freed_at_ns = now_ns;
  add_dropped(volume, (thins ? spare.recent : spare.automatic).front()->number(),
              report->short_of_space() ? "the pool is nearly full" : "the snapshots take too much space", out);
}

// A recent snapshot waits a little for the request of the next one, so that both need one record.
void drop_expired(VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns, VolumeDecision& out) {
  const volume::Options options = volume::options_of(volume);
  SpareSnapshots spare;
  for (const VolumeSnapshot& each : volume.snapshots()) {
    if (each.at_ns() == 0 || is_snapshot_needed(facts, volume, each)) continue;
    if (each.kind() == VolumeSnapshot::LEFT_BEHIND && facts.placer.node(each.node_id()) == nullptr)
      return add_dropped(volume, each.number(), "its node was removed", out);
    const std::optional<std::int64_t> since_ns = outdated_at(volume, options, each, now_ns);
    const std::int64_t lifetime = since_ns ? lifetime_of(each, options, *since_ns) : 0;
    if (!since_ns || lifetime == 0) continue;
    const bool is_recent = lifetime < options.keep_hourly_ns;
    const std::int64_t wait_ns = is_recent && out.events.empty() ? 2 * kSnapshotMinute_ns : 0;
    const std::int64_t end_ns = facts.clock_jump.expiry_ns(*since_ns, lifetime + wait_ns);
    if (now_ns >= end_ns) {
      if (!out.events.empty() && out.events.back().has_volume_snapshots_dropped())
        out.events.back().mutable_volume_snapshots_dropped()->add_numbers(each.number());
      else
        add_dropped(volume, each.number(), {}, out);
      continue;
    }
    out.look_again(end_ns);
    if (is_automatic(each) && !is_before_last_update(volume, each)) spare.automatic.push_back(&each);
    if (is_recent) spare.recent.push_back(&each);
  }
  if (out.events.empty()) drop_for_space(facts, volume, spare, now_ns, out);
}

// Tests the times of change for equality, not for order: the owner's clock may have been set back.
bool has_changed_since(const VolumeSnapshot& snapshot, const VolumeReport& report) {
  if (report.changed_at_ns() == 0) return false;
  const auto held = std::ranges::find(report.snapshots(), volume::snapshot_name(snapshot), &HeldSnapshot::name);
  return held == report.snapshots().end() || held->changed_at_ns() != report.changed_at_ns();
}

// Volumes take turns, so that many of them do not flood the log. A turn after `latest_ns` is from before a step of the
// clock.
std::int64_t turn_for_periodic(VolumeFacts& facts, VolumeMemory& memory, std::int64_t now_ns) {
  const std::int64_t latest_ns = now_ns + std::ssize(facts.volumes) * kBetweenPeriodic_ns;
  if (memory.periodic_turn_ns == 0 || memory.periodic_turn_ns > latest_ns)
    memory.periodic_turn_ns = facts.last_periodic_turn_ns =
        std::clamp(facts.last_periodic_turn_ns + kBetweenPeriodic_ns, now_ns, latest_ns);
  return memory.periodic_turn_ns;
}

void request_due(VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns, VolumeDecision& out) {
  const VolumeReport* report = facts.owner_report(volume);
  if (report == nullptr || volume.has_opening() || !facts.is_ready(volume.owner())) return;
  const auto demand = facts.demands.find(volume.spec().name());
  if (demand != facts.demands.end() && demand->second.snapshot_index != 0 &&
      demand->second.by.task->spec_version() > volume.covered_index()) {
    out.cause_index = demand->second.by.task->spec_version();
    return out.events.push_back(
        volume::snapshot_request(volume, VolumeSnapshot::UPDATE, demand->second.snapshot_index));
  }
  const volume::Options options = volume::options_of(volume);
  const VolumeSnapshot* newest = newest_kept(volume);
  if (options.keep_hourly_ns + options.keep_daily_ns == 0 || !report->error().empty() || report->short_of_space())
    return;
  if (newest != nullptr && (newest->at_ns() == 0 || !has_changed_since(*newest, *report))) return;
  VolumeMemory& memory = facts.memory[volume.spec().name()];
  std::int64_t last_ns = volume.created_at_ns();
  for (const VolumeSnapshot& each : volume.snapshots())
    if (each.kind() == VolumeSnapshot::PERIODIC && each.asked_at_ns() <= now_ns) last_ns = each.asked_at_ns();
  // The last request also counts if its snapshot was not taken.
  const std::int64_t due_ns = std::max(last_ns + (options.keep_hourly_ns > 0 ? kSnapshotMinute_ns : kSnapshotDay_ns),
                                       std::min(memory.periodic_asked_ns, now_ns) + kSnapshotMinute_ns);
  if (now_ns < due_ns) return out.look_again(due_ns);
  if (const std::int64_t turn_ns = turn_for_periodic(facts, memory, now_ns); now_ns < turn_ns)
    return out.look_again(turn_ns);
  memory.periodic_turn_ns = 0;
  memory.periodic_asked_ns = now_ns;
  out.events.push_back(volume::snapshot_request(volume, VolumeSnapshot::PERIODIC, 0));
}

}  // namespace

std::set<std::string> with_snapshot(const VolumeFacts& facts, const ClusterVolume& volume, std::set<std::string> nodes,
                                    const std::string& name) {
  std::erase_if(nodes, [&](const std::string& node_id) {
    const VolumeReport* report = facts.report(node_id, volume);
    return report == nullptr || !facts.is_ready(node_id) ||
           std::ranges::count(report->snapshots(), name, &HeldSnapshot::name) == 0;
  });
  return nodes;
}

std::set<std::string> nodes_with_snapshot(const VolumeFacts& facts, const ClusterVolume& volume,
                                          const std::string& name) {
  const std::set<std::string> holders = with_snapshot(facts, volume, holders_of(volume), name);
  return holders.empty() ? with_snapshot(facts, volume, facts.reporters_of(volume), name) : holders;
}

bool is_snapshot_needed(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeSnapshot& snapshot) {
  if (facts.restoring_since(volume) != 0) return true;
  const std::string name = volume::snapshot_name(snapshot);
  return std::ranges::any_of(facts.opening_from_snapshot, [&](const std::string& other) {
    const VolumeSource& source = facts.volume(other)->opening().source();
    return source.snapshot() == name && (source.volume_id() == volume.id() || other == volume.spec().name());
  });
}

void decide_snapshots(VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns, VolumeDecision& decision) {
  settle_requests(facts, volume, now_ns, decision);
  if (decision.events.empty()) decide_unlisted_snapshots(facts, volume, decision);
  if (decision.events.empty()) request_due(facts, volume, now_ns, decision);
  if (decision.events.empty()) decide_missing_snapshots(facts, volume, decision);
  const auto is_periodic = [](const Event& event) {
    return event.volume_snapshot_requested().snapshot().kind() == VolumeSnapshot::PERIODIC;
  };
  if (std::ranges::all_of(decision.events, is_periodic)) drop_expired(facts, volume, now_ns, decision);
}

}  // namespace skein::plan
