// Which nodes have copies of a volume, and which of them are standbys.
#include <algorithm>
#include <tuple>

#include "actors/plan/volume/planner_parts.h"

namespace skein::plan {
namespace {

// A reboot is shorter, and a new copy costs all the data.
constexpr std::int64_t kReplaceCopyAfter_ns = 600 * kSecondNs;

bool is_lasting_copy(const VolumeFacts& facts, const ClusterVolume& volume, const Node& node, std::int64_t now_ns,
                     VolumeDecision& decision) {
  if (node.spec().availability() == NodeSpec::DRAIN || !suits_volume(facts, volume.spec().name(), false, node))
    return false;
  if (node.status().state() != NodeStatus::DOWN) return true;
  const std::int64_t until_ns = node.down_since_ns() + kReplaceCopyAfter_ns;
  if (now_ns < until_ns) decision.look_again(until_ns);
  return now_ns < until_ns;
}

// A former owner gives up its writable data only while it has an order, and no pool with such data is discarded.
bool may_have_writable_data(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& node_id,
                            std::int64_t now_ns, VolumeDecision& decision) {
  const VolumeReport* report = facts.report(node_id, volume);
  if (report != nullptr && report->known() && report->epoch() == volume.epoch() && report->live_epoch() == 0)
    return false;
  if (!facts.is_lost(node_id)) return true;
  const std::int64_t until_ns = facts.placer.node(node_id)->down_since_ns() + kReplaceCopyAfter_ns;
  if (now_ns < until_ns) decision.look_again(until_ns);
  return now_ns < until_ns;
}

// Beside the copies of the volumes that are mounted with it, or else where the fewest pools are.
std::string node_for_copy(const VolumeFacts& facts, const ClusterVolume& volume, const std::vector<VolumeCopy>& has) {
  const std::string& name = volume.spec().name();
  const std::set<std::string> others = facts.companions(name);
  std::optional<std::tuple<bool, std::size_t, std::string>> best;
  for (const auto& entry : facts.nodes) {
    const std::string& id = entry.first;
    if (id == volume.owner() || std::ranges::find(has, id, &VolumeCopy::node_id) != has.end() ||
        !obstacle_for_volume(facts, name, false, id).empty())
      continue;
    const auto has_copy = [&](const std::string& other) {
      const ClusterVolume* its = facts.volume(other);
      return its != nullptr && volume::find_copy(*its, id) != nullptr;
    };
    const std::tuple rank{std::ranges::none_of(others, has_copy), entry.second.volumes.size(), id};
    if (!best || rank < *best) best = rank;
  }
  return best ? std::get<2>(*best) : "";
}

void set_standby(const VolumeFacts& facts, const ClusterVolume& volume, VolumeCopy& copy) {
  if (may_have_taken_over(facts, volume, copy)) return;  // so the owner needs its lease
  if (copy.standby_index() < facts.restored_at) copy.clear_standby_index();
  const VolumeCopyStatus* status = status_of_copy(facts.owner_report(volume), copy.node_id());
  const bool is_unreachable = facts.is_lost(copy.node_id()) || (status != nullptr && !status->reachable());
  if (volume::options_of(volume).failover_ns == 0 || is_unreachable) return copy.clear_standby_index();
  if (copy.standby_index() == 0 && status != nullptr && status->complete()) copy.set_standby_index(1);
}

}  // namespace

const VolumeCopyStatus* status_of_copy(const VolumeReport* owner_report, const std::string& node_id) {
  if (owner_report == nullptr) return nullptr;
  const auto found = std::ranges::find(owner_report->copies(), node_id, &VolumeCopyStatus::node_id);
  return found == owner_report->copies().end() ? nullptr : &*found;
}

bool may_have_taken_over(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeCopy& copy) {
  if (copy.standby_index() <= 1 || copy.standby_index() >= facts.restored_at) return false;
  const VolumeReport* report = facts.report(copy.node_id(), volume);
  return facts.placer.node(copy.node_id()) != nullptr &&
         (report == nullptr || !report->known() || report->epoch() > volume.epoch());
}

// A copy that is not wanted any more stays until enough others are complete.
std::vector<VolumeCopy> wanted_copies(const VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns,
                                      VolumeDecision& decision) {
  const std::size_t wanted = volume::options_of(volume).copies - 1;
  const auto is_complete = [&](const VolumeCopy& copy) {
    const VolumeCopyStatus* status = status_of_copy(facts.owner_report(volume), copy.node_id());
    return status != nullptr && status->complete() && status->reachable();
  };
  std::vector<VolumeCopy> copies;
  std::vector<const VolumeCopy*> lasting;
  for (const VolumeCopy& copy : volume.copies()) {
    const Node* node = facts.placer.node(copy.node_id());
    if (node == nullptr) continue;
    set_standby(facts, volume, copies.emplace_back(copy));
    if (is_lasting_copy(facts, volume, *node, now_ns, decision)) lasting.push_back(&copy);
  }
  if (volume.has_move()) return copies;
  if (lasting.size() < wanted) {
    const std::string node_id = node_for_copy(facts, volume, copies);
    if (node_id.empty()) return copies;
    copies.emplace_back().set_node_id(node_id);
    copies.back().set_hostname(facts.hostname(node_id));
    return copies;
  }
  std::erase_if(lasting, [&](const VolumeCopy* copy) { return !is_complete(*copy); });
  if (lasting.size() < wanted) return copies;
  lasting.resize(wanted);
  std::erase_if(copies, [&](const VolumeCopy& copy) {
    const VolumeReport* report = facts.report(copy.node_id(), volume);
    const bool has_to_retire = facts.is_ready(copy.node_id()) && (report == nullptr || report->live_epoch() != 0);
    return !has_to_retire && !may_have_taken_over(facts, volume, copy) &&
           std::ranges::none_of(lasting, [&](const VolumeCopy* kept) { return kept->node_id() == copy.node_id(); }) &&
           !may_have_writable_data(facts, volume, copy.node_id(), now_ns, decision);
  });
  return copies;
}

}  // namespace skein::plan
