#include "actors/plan/volume/planner.h"

#include <algorithm>
#include <utility>

#include "actors/plan/volume/plain_restores.h"
#include "events/domain/backup.h"
#include "events/domain/stamp.h"

namespace skein::plan {

void VolumePlanner::index_stacks() {
  if (!std::exchange(stacks_changed_, false)) return;
  facts_.of_stack.clear();
  for (const auto& [name, volume] : facts_.volumes)
    for (const std::string& stack : facts_.stacks_of(*volume)) facts_.of_stack[stack].insert(name);
}

VolumeVerdict VolumePlanner::verdict(const WaitingTask& waiting, std::int64_t now_ns) {
  index_stacks();
  VolumeVerdict verdict = verdict_on(facts_, waiting, now_ns);
  for (const auto& [name, demand] : facts_.demands) changed_.insert(name);
  return verdict;
}

void VolumePlanner::propose(const std::string& name, VolumeDecision decision, VolumePlan& plan) {
  for (VolumeStop& stop : std::exchange(decision.stops, {}))
    if (stopping_.insert(stop.task->id()).second) plan.stops.push_back(std::move(stop));
  if (decision.look_again_at_ns != 0) {
    std::int64_t& due_ns = due_.try_emplace(name, decision.look_again_at_ns).first->second;
    due_ns = std::min(due_ns, decision.look_again_at_ns);
  }
  if (decision.events.empty() || refused_until_.contains(name) || !proposing_.insert(name).second) return;
  const Event& first = decision.events.front();
  if (first.has_volume_move_begun()) facts_.memory[name].heading_for = first.volume_move_begun().move().to();
  if (const VolumeMove& move = first.local_move_begun().move(); first.has_local_move_begun())
    facts_.memory[move.volume()].heading_for = move.to();
  if (const LocalMoveEnded& ended = first.local_move_ended(); !ended.failure().empty()) {
    facts_.memory[ended.volume()].failure = ended.failure();
    facts_.memory[ended.volume()].failed_by_companion = ended.reason() == VolumeMoveFailed::COMPANION_STAYS;
  }
  const ClusterVolume* volume = facts_.volume(name);
  plan.proposals.push_back({name, volume != nullptr ? volume->id() : facts_.storage->id(),
                            volume != nullptr ? volume->revision() : facts_.storage->revision(), std::move(decision)});
}

void VolumePlanner::plan_creation(const std::string& name, VolumePlan& plan) {
  const auto demand = facts_.demands.find(name);
  if (demand == facts_.demands.end() || refused_until_.contains(name)) return;
  const WaitingTask& by = demand->second.by;
  for (const volume::Mounted& each : volume::mounted_by(by.spec->spec(), by.task->slot())) {
    if (each.name != name || !volume::names_driver(*each.mount) || !proposing_.insert(name).second) continue;
    VolumeCreation& creation = plan.creations.emplace_back();
    creation.spec.set_name(name);
    *creation.spec.mutable_labels() = each.mount->volume_labels();
    *creation.spec.mutable_options() = each.mount->volume_options();
    creation.cause_index = by.task->spec_version();
  }
}

void VolumePlanner::set_orders(const std::string& name, const std::map<std::string, VolumeOrder>& orders) {
  for (const std::string& node_id : std::exchange(ordered_[name], {})) {
    if (orders.contains(node_id)) continue;
    if (orders_[node_id].erase(name); orders_[node_id].empty()) orders_.erase(node_id);
    resend_.insert(node_id);
  }
  for (const auto& [node_id, order] : orders) {
    VolumeOrder& known = orders_[node_id][name];
    if (!same(known, order)) resend_.insert(node_id);
    known = order;
    ordered_[name].insert(node_id);
  }
  if (orders.empty()) ordered_.erase(name);
}

void VolumePlanner::plan_volume(const std::string& name, std::int64_t now_ns, VolumePlan& plan) {
  const ClusterVolume* volume = facts_.volume(name);
  set_orders(name, volume != nullptr ? orders_for(facts_, *volume) : std::map<std::string, VolumeOrder>{});
  if (volume == nullptr) return plan_creation(name, plan);
  if (facts_.restoring_since(*volume) != 0 && !volume->has_opening()) {
    plan.reads.push_back({name, facts_.stacks_of(*volume)});
  } else if (const auto memory = facts_.memory.find(name); memory != facts_.memory.end()) {
    memory->second.stack_tasks.clear();
  }
  propose(name, decide_volume(facts_, *volume, now_ns), plan);
}

void VolumePlanner::plan_backups(std::int64_t now_ns, VolumePlan& plan) {
  BackupInput input{*facts_.cluster, *facts_.storage, {}, leader_node_, secret_, {}, WallTime{now_ns}};
  for (const auto& [name, volume] : facts_.volumes)
    input.volumes.push_back({volume.get(), facts_.owner_report(*volume), facts_.is_ready(volume->owner())});
  for (const auto& [node_id, order] : backup_plan_.orders)  // a node answers only for its own jobs
    if (const auto node = facts_.nodes.find(node_id); node != facts_.nodes.end())
      for (const BackupReport& report : node->second.backups)
        if (report.key() == order.key()) input.reports[report.key()] = report;
  if (backup::is_running(facts_.storage->backup())) add_plain_volumes(facts_, input);
  const std::vector<std::string> repository = backup_plan_.repository;
  backup_plan_ = backups_.plan(input);
  if (std::exchange(facts_.repository_problem, backup_plan_.repository_problem) != backup_plan_.repository_problem)
    touch_all();
  if (repository != backup_plan_.repository)
    for (const auto& [node_id, orders] : orders_) resend_.insert(node_id);
  const std::uint64_t run = facts_.storage->backup().ended_at_ns() == 0 ? facts_.storage->backup().run() : 0;
  propose({}, continue_plain_restores(facts_, backup_plan_, now_ns), plan);
  propose({}, {std::move(backup_plan_.storage_events), run}, plan);
  for (auto& [id, events] : backup_plan_.volume_events) propose(names_.at(id), {std::move(events), run}, plan);
}

// Also those of nodes that have not reported yet, which do not call before they have their own order.
std::vector<BackupOrder> VolumePlanner::backups_of_workers() const {
  std::vector<BackupOrder> relayed;
  for (const auto& [node_id, order] : backup_plan_.orders)
    if (!facts_.is_manager(node_id) && node_id != leader_node_) relayed.emplace_back(order).set_worker(node_id);
  if (backup_plan_.repository.empty()) return relayed;
  for (const auto& [name, volume] : facts_.volumes) {
    const std::string& backup = volume->opening().source().backup();
    if (backup.empty() || volume->owner().empty() || facts_.is_manager(volume->owner())) continue;
    BackupOrder& fetch = relayed.emplace_back();
    fetch.set_key("open/" + volume->id());
    fetch.set_kind(BackupOrder::FETCH);
    fetch.set_snapshot(backup);
    fetch.mutable_environment()->Assign(backup_plan_.repository.begin(), backup_plan_.repository.end());
    fetch.set_worker(volume->owner());
  }
  return relayed;
}

// Only managers get the repository's secret. The leader's node runs restic for workers.
void VolumePlanner::restrict_repository(const std::string& node_id, VolumeOrders& orders) const {
  if (node_id == leader_node_) {
    for (BackupOrder& order : backups_of_workers()) *orders.add_relayed() = std::move(order);
    return;
  }
  if (facts_.is_manager(node_id)) return;
  VolumeAddress manager;
  manager.set_node_id(leader_node_);
  manager.set_host(facts_.host_of(leader_node_));
  if (!orders.repository().empty()) *orders.mutable_repository_manager() = manager;
  orders.clear_repository();
  for (BackupOrder& order : *orders.mutable_backups()) {
    order.clear_environment();
    *order.mutable_manager() = manager;
  }
}

void VolumePlanner::gather_orders(VolumePlan& plan) {
  std::set<std::string> with_others;
  for (const VolumeMove& move : facts_.storage->local_moves()) with_others.insert({move.from(), move.to()});
  for (const auto& [node_id, order] : backup_plan_.orders) with_others.insert(node_id);
  if (!backup_plan_.orders.empty() || !backup_plan_.repository.empty()) with_others.insert(leader_node_);
  resend_.insert(with_others.begin(), with_others.end());
  resend_.merge(std::exchange(with_other_orders_, std::move(with_others)));
  for (const std::string& node_id : std::exchange(resend_, {})) {
    const auto node = facts_.nodes.find(node_id);
    if (node == facts_.nodes.end() || !node->second.reported) continue;
    VolumeOrders orders;
    if (const auto own = orders_.find(node_id); own != orders_.end())
      for (const auto& [name, order] : own->second) {
        *orders.add_volumes() = order;
        if (order.volume().owner() == node_id && !order.volume().opening().source().backup().empty())
          orders.mutable_repository()->Assign(backup_plan_.repository.begin(), backup_plan_.repository.end());
      }
    for (const VolumeMove& move : facts_.storage->local_moves())
      if (move.from() == node_id || move.to() == node_id) *orders.add_local_moves() = order_for(facts_, move);
    for (auto [at, end] = backup_plan_.orders.equal_range(node_id); at != end; ++at) *orders.add_backups() = at->second;
    restrict_repository(node_id, orders);
    std::string bytes = orders.SerializeAsString();
    const auto [sent, is_first] = sent_.try_emplace(node_id);
    const bool is_needed = is_first ? !bytes.empty() || !node->second.volumes.empty() ||
                                          !node->second.local_moves.empty() || !node->second.backups.empty()
                                    : bytes != sent->second;
    sent->second = std::move(bytes);
    if (is_needed) plan.orders[node_id] = std::move(orders);
  }
}

VolumePlan VolumePlanner::plan(std::int64_t now_ns) {
  for (auto* times : {&due_, &refused_until_})
    std::erase_if(*times, [&](const auto& entry) {
      if (entry.second > now_ns) return false;
      entry.first.empty() ? void(local_changed_ = true) : void(changed_.insert(entry.first));
      backup_changed_ = backup_changed_ || knows_secret_;
      return true;
    });
  VolumePlan plan;
  for (const std::string& name : std::exchange(changed_, {})) plan_volume(name, now_ns, plan);
  facts_.demands.clear();
  if (std::exchange(local_changed_, false)) propose({}, decide_local_moves(facts_, now_ns), plan);
  const bool is_backup_due = backup_plan_.look_again_at_ns != 0 && backup_plan_.look_again_at_ns <= now_ns;
  if ((std::exchange(backup_changed_, false) || is_backup_due) && knows_secret_) plan_backups(now_ns, plan);
  gather_orders(plan);
  VolumeDecision next;
  if (backup_plan_.look_again_at_ns != 0) next.look_again(backup_plan_.look_again_at_ns);
  for (const auto* times : {&due_, &refused_until_})
    for (const auto& [name, at_ns] : *times) next.look_again(at_ns);
  plan.look_again_at_ns = next.look_again_at_ns;
  return plan;
}

}  // namespace skein::plan
