// Whether a copy takes over from a lost owner, and which writes that loses.
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <tuple>

#include "actors/plan/volume/planner_parts.h"
#include "events/base/duration.h"
#include "events/domain/spec/volume_options.h"
#include "events/domain/volume.h"

namespace skein::plan {
namespace {

// The containers may have run on without their daemon, until a copy has found the machine silent.
std::int64_t owner_down_since(const VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns) {
  const Node* node = facts.placer.node(volume.owner());
  return node != nullptr && node->down_since_ns() != 0 ? node->down_since_ns() : now_ns;
}

// The owner needs this node's lease, and both know it.
bool is_standby(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& node_id) {
  const VolumeCopy* copy = volume::find_copy(volume, node_id);
  const VolumeReport* report = facts.report(node_id, volume);
  return copy != nullptr && report != nullptr && copy->standby_index() != 0 && report->epoch() == volume.epoch() &&
         report->standby_index() == copy->standby_index();
}

bool has_all_writes(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& node_id) {
  return is_standby(facts, volume, node_id) && facts.report(node_id, volume)->has_all();
}

// A machine is asked once in a period, so it may have run for that long after its last answer.
MissingWrites reported_gap(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& node_id) {
  const DataGap& gap = facts.report(node_id, volume)->gap();
  const std::int64_t offset_ns = facts.nodes.at(node_id).steady_offset_ns;
  return {gap.from_ns() + offset_ns, gap.until_ns() + offset_ns + volume::options_of(volume).period_ns()};
}

std::string whole_seconds_up(std::int64_t ns) {
  return go_duration((std::max<std::int64_t>(ns, 1) + kSecondNs - 1) / kSecondNs * kSecondNs);
}

// What speaks for or against one copy. The one with the greatest rank takes over, or else is named in the refusal.
struct Candidate {
  std::string objection;  // empty: it can take over
  std::tuple<bool, bool, bool, bool, std::int64_t> rank = {};
  std::string node_id = {};
};

// An owner that is only cut off writes until its lease ends, which counts against max-loss.
std::int64_t worst_loss_ns(const volume::Options& options, const MissingWrites& missing) {
  return missing.until_ns - missing.from_ns + (volume::kLeasePeriods - 1) * options.period_ns();
}

// Only a standby has given the owner a lease.
std::string lacked_writes(const volume::Options& options, const std::optional<MissingWrites>& missing,
                          bool is_a_standby) {
  if (!missing) return "the writes of an unknown time";
  return fmt::format("up to {} of writes if that node is off, and {} if it is only cut off",
                     whole_seconds_up(missing->until_ns - missing->from_ns),
                     is_a_standby ? "up to " + whole_seconds_up(worst_loss_ns(options, *missing)) : "all later ones");
}

std::string objection_to_loss(const volume::Options& options, const std::optional<MissingWrites>& missing,
                              bool is_a_standby) {
  if (options.failover_ns == 0) return "its failover is manual";
  if (options.max_loss_ns == 0) return "it states no max-loss";
  if (!is_a_standby) return "that copy is no standby";
  return missing && worst_loss_ns(options, *missing) <= options.max_loss_ns ? "" : "max-loss may not cover that";
}

std::string objection_to_copy(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeCopy& copy,
                              const std::optional<MissingWrites>& missing) {
  if (has_all_writes(facts, volume, copy.node_id())) return {};
  const volume::Options options = volume::options_of(volume);
  const std::string command = "skein volume failover " + volume.spec().name();
  const VolumeReport* report = facts.report(copy.node_id(), volume);
  const bool is_a_standby = is_standby(facts, volume, copy.node_id());
  if (is_a_standby && report->sealed())
    return fmt::format("the copy on {} has all writes, and takes over when that machine has been silent for {}",
                       copy.hostname(), go_duration(options.failover_ns));
  // Whoever has removed the owner has given it up, even if its machine still answers.
  const bool is_removed = facts.placer.node(volume.owner()) == nullptr;
  if (report == nullptr || !(report->owner_silent() || is_removed))
    return fmt::format("that machine may still write to it; to go on with the copy on {}, which lacks those writes: {}",
                       copy.hostname(), command);
  const std::string objection = objection_to_loss(options, missing, is_a_standby);
  if (objection.empty()) return {};
  return fmt::format("the copy on {} lacks {} ({}); to go on without them: {}", copy.hostname(),
                     lacked_writes(options, missing, is_a_standby), objection, command);
}

Candidate candidate_of(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeCopy& copy,
                       std::int64_t now_ns) {
  const std::string& name = volume.spec().name();
  const std::optional<MissingWrites> missing = missing_writes(facts, volume, copy.node_id(), now_ns);
  Candidate candidate{objection_to_copy(facts, volume, copy, missing), {}, copy.node_id()};
  const auto is_there = [&](const std::string& other) {
    return facts.volume(other) != nullptr && facts.volume(other)->owner() == copy.node_id();
  };
  const bool can = candidate.objection.empty();
  // A copy that is sealed is waited for, even if another could take over with a loss.
  const bool is_sealed = is_standby(facts, volume, copy.node_id()) && facts.report(copy.node_id(), volume)->sealed();
  candidate.rank = {is_sealed, can, can && std::ranges::any_of(facts.companions(name), is_there),
                    can && obstacle_for_volume(facts, name, false, copy.node_id()).empty(),
                    missing ? missing->from_ns : 0};
  return candidate;
}

}  // namespace

// A copy that is no standby may have been cut off itself, while the owner wrote on.
std::optional<MissingWrites> missing_writes(const VolumeFacts& facts, const ClusterVolume& volume,
                                            const std::string& node_id, std::int64_t now_ns) {
  const VolumeReport* report = facts.report(node_id, volume);
  if (report == nullptr || !report->has_gap()) return std::nullopt;
  MissingWrites missing = reported_gap(facts, volume, node_id);
  if (!is_standby(facts, volume, node_id) && facts.placer.node(volume.owner()) != nullptr)
    missing.until_ns = std::max(missing.until_ns, owner_down_since(facts, volume, now_ns));
  return missing;
}

Result<std::string> successor_of(const VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns) {
  std::optional<Candidate> best;
  for (const VolumeCopy& copy : volume.copies()) {
    if (!facts.is_ready(copy.node_id())) continue;
    Candidate candidate = candidate_of(facts, volume, copy, now_ns);
    if (!best || candidate.rank > best->rank) best = std::move(candidate);
  }
  if (!best) return Refusal{Errc::unavailable, volume.copies().empty() ? "it has no copy" : "no copy is ready"};
  if (!best->objection.empty()) return Refusal{Errc::unavailable, best->objection};
  // The task could not start on the other node.
  if (const std::string plain = plain_companion_on_owner(facts, volume); !plain.empty())
    return Refusal{Errc::unavailable, fmt::format("no copy takes over, because the plain volume {0} is there, too; to "
                                                  "start without that data: skein volume release {0}",
                                                  plain)};
  return best->node_id;
}

std::vector<Event> failover_to(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& to,
                               std::int64_t now_ns) {
  VolumeOpening opening;
  opening.set_reason(VolumeOpening::FAILED_OVER);
  opening.set_from(volume.has_opening() ? volume.opening().from() : volume.owner());
  opening.set_from_hostname(volume.has_opening() ? volume.opening().from_hostname() : volume.owner_hostname());
  const std::optional<MissingWrites> missing = missing_writes(facts, volume, to, now_ns);
  const std::int64_t silent_ns =
      missing ? std::min(missing->until_ns, now_ns) : owner_down_since(facts, volume, now_ns);
  const std::int64_t earlier_ns = volume.opening().silent_since_ns();
  opening.set_silent_since_ns(earlier_ns != 0 ? earlier_ns : silent_ns);
  opening.set_loses_nothing(has_all_writes(facts, volume, to));
  std::vector<Event> events;
  if (volume.opening().reason() == VolumeOpening::RESTORED)
    events = move_given_up(volume, {"a failover has ended the restore"});
  for (Event& event : owner_change(facts, volume, to, opening, VolumeSnapshot::LEFT_BEHIND))
    events.push_back(std::move(event));
  return events;
}

// The time in the snapshot is exact, but counts only if the former owner's clock agrees with the measured age.
void state_loss(const VolumeFacts& facts, const ClusterVolume& volume, VolumeOpened& opened) {
  opened.set_loses_nothing(volume.opening().loses_nothing());
  std::int64_t until_ns = volume.opening().silent_since_ns();
  if (facts.owner_report(volume)->has_gap()) {
    const MissingWrites missing = reported_gap(facts, volume, volume.owner());
    const std::int64_t period_ns = volume::options_of(volume).period_ns();
    if (opened.data_at_ns() > missing.from_ns + period_ns || opened.data_at_ns() < missing.from_ns - period_ns)
      opened.set_data_at_ns(missing.from_ns);
    until_ns = std::max(until_ns, missing.until_ns);
  }
  if (opened.data_at_ns() > 0 && !opened.loses_nothing())
    opened.set_lost_ns(std::max<std::int64_t>(0, until_ns - opened.data_at_ns()));
}

}  // namespace skein::plan
