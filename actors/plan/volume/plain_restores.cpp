#include "actors/plan/volume/plain_restores.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "actors/plan/service/slots.h"
#include "actors/plan/volume/planner_parts.h"
#include "events/domain/backup.h"
#include "events/domain/backup_scope.h"
#include "events/domain/local_moves.h"
#include "events/domain/plain_backups.h"
#include "events/domain/spec/ways_out.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kFirstFetchRetry_ns = 10 * kSecondNs;
constexpr int kFetchRetryDoublingsMax = 5;

using Homes = std::vector<const VolumeHome*>;  // of one volume on one node; never empty

// Why the data of the home cannot be read from its node; empty: it can.
std::string why_home_is_omitted(const VolumeFacts& facts, const VolumeHome& home) {
  if (!facts.logs_plain_backups) return "a manager runs an earlier release";
  if (home.volume().contains("{{")) return "its name has a template other than the slot and the service's name";
  return facts.plain.nodes_mounting(home.volume()).contains(home.node_id()) ? "it has a plugin or mount options" : "";
}

// The node on which a volume is, or is being restored; empty: it has none that works.
std::string present_node_of(const VolumeFacts& facts, const std::string& volume, const std::string& service) {
  const ClusterVolume* of_driver = facts.volume(volume);
  const VolumeHome* home = volume_homes::find(*facts.storage, {volume, service});
  std::string node_id;
  if (home != nullptr) node_id = home->has_restore() ? home->restore().node_id() : home->node_id();
  if (of_driver != nullptr) node_id = of_driver->owner();
  return facts.is_ready(node_id) ? node_id : "";
}

// A node has one volume of a name, and two services may each have had their own.
bool can_take_restore(const VolumeFacts& facts, const Homes& homes, const std::string& node_id) {
  const std::string& name = homes.front()->volume();
  const auto is_in_the_way = [&](const VolumeHome* other) {
    return !std::ranges::contains(homes, other) && other->restore().node_id() == node_id;
  };
  if (std::ranges::any_of(volume_homes::of_volume(*facts.storage, name), is_in_the_way)) return false;
  if (node_id != homes.front()->node_id()) return obstacle_for_volume(facts, name, true, node_id).empty();
  return facts.is_ready(node_id) && facts.placer.node(node_id)->spec().availability() == NodeSpec::ACTIVE &&
         suits_volume(facts, name, true, *facts.placer.node(node_id));
}

// Beside the volumes that are mounted with it, or else where it was, or else on the node with the fewest tasks.
// Empty: no service mounts it, or no node suits.
std::string node_for_restore(const VolumeFacts& facts, const Homes& homes) {
  const VolumeHome& home = *homes.front();
  if (facts.services_of(home.volume()).empty()) return {};
  for (const std::string& other : facts.companions(home.volume()))
    for (const VolumeHome* each : homes)
      if (std::string there = present_node_of(facts, other, each->service()); !there.empty())
        return can_take_restore(facts, homes, there) ? there : "";
  std::optional<std::tuple<bool, std::size_t, std::string>> best;
  for (const auto& [id, node] : facts.nodes) {
    const std::tuple rank{id != home.node_id(), facts.placer.active_tasks(id), id};
    if ((!best || rank < *best) && can_take_restore(facts, homes, id)) best = rank;
  }
  return best ? std::get<2>(*best) : "";
}

Event plain_restore_begun(const VolumeFacts& facts, const Homes& homes, PlainRestore restore,
                          const std::string& node_id) {
  Event event = event_for(facts.storage->id());
  PlainRestoreBegun& begun = *event.mutable_plain_restore_begun();
  begun.set_volume(homes.front()->volume());
  for (const VolumeHome* home : homes) begun.add_services(home->service());
  restore.set_node_id(node_id);
  restore.set_hostname(node_id.empty() ? "" : facts.hostname(node_id));
  *begun.mutable_restore() = std::move(restore);
  return event;
}

// With those of other services that share the volume on the same node.
Result<Homes> homes_to_restore(const VolumeFacts& facts, const RestorePlainVolume& command) {
  Homes homes = volume_homes::of_volume(*facts.storage, command.volume());
  std::set<std::string> nodes;
  for (const VolumeHome* home : homes)
    if (command.service().empty() || command.service() == home->service()) nodes.insert(home->node_id());
  if (nodes.size() > 1) nodes.erase("");
  if (nodes.empty() || facts.volume(command.volume()) != nullptr)
    return Refusal{Errc::not_found,
                   "no such service owns a volume " + command.volume() + "; see \"skein volume owners\""};
  if (nodes.size() > 1)
    return invalid("several services have a volume " + command.volume() + ": choose one with --service");
  std::erase_if(homes, [&](const VolumeHome* home) {
    const bool is_of_other = !command.service().empty() && command.service() != home->service();
    return !nodes.contains(home->node_id()) || (home->node_id().empty() && is_of_other);
  });
  return homes;
}

// One restore, in one pass of the planner.
class PlainRestoreStep {
 public:
  PlainRestoreStep(VolumeFacts& facts, const Homes& homes, std::int64_t now_ns, VolumeDecision& out)
      : facts_{facts}, homes_{homes}, now_ns_{now_ns}, out_{out} {}

  void take(BackupPlan& backups) {
    const bool is_unused = stop_users();
    if (restore_.node_id().empty()) return choose_node();
    if (facts_.is_lost(restore_.node_id())) return end("its node " + restore_.hostname() + " is down");
    if (!backups.repository_problem.empty()) return end(backups.repository_problem);
    if (!is_unused || backups.repository.empty()) return;
    BackupOrder order;
    order.set_key(fmt::format("fetch/{}/{}", restore_.index(), name_));
    order.set_kind(BackupOrder::FETCH);
    order.set_volume(facts_.is_drill ? name_ + service::kDrillSuffix : name_);
    order.set_snapshot(restore_.backup());
    order.mutable_environment()->Assign(backups.repository.begin(), backups.repository.end());
    if (const auto node = facts_.nodes.find(restore_.node_id()); node != facts_.nodes.end())
      for (const BackupReport& report : node->second.backups)
        if (report.key() == order.key()) end(report.error());
    backups.orders.emplace(restore_.node_id(), std::move(order));
  }

 private:
  // Returns whether those that can be heard of have ended.
  bool stop_users() {
    bool have_ended = true;
    for (const std::string& node_id : std::set{homes_.front()->node_id(), restore_.node_id()})
      for (const WaitingTask* user :
           node_id.empty() ? std::vector<const WaitingTask*>{} : facts_.users_on(name_, node_id)) {
        if (plain_backups::restore_of(*facts_.storage, name_, user->spec->spec().name()) == nullptr) continue;
        if (live(*user->task)) out_.stops.push_back({user->task, {Cause::VOLUME_STOPS, {}, restore_.index()}});
        have_ended = have_ended && node_id != restore_.node_id() && !facts_.is_ready(node_id);
      }
    return have_ended;
  }

  // One in a record, so that the next choice sees it.
  void choose_node() {
    if (const std::int64_t retry_ns = facts_.remembered(name_).retry_at_ns; now_ns_ < retry_ns)
      return out_.look_again(retry_ns);
    const std::string node_id = out_.events.empty() ? node_for_restore(facts_, homes_) : "";
    if (node_id.empty()) return;
    out_.events.push_back(plain_restore_begun(facts_, homes_, restore_, node_id));
    out_.cause_index = restore_.index();
  }

  // A node that was taken for lost may return with newer data.
  void note_data_left_behind() {
    const auto describe = [this](auto& event, const VolumeHome& home, const auto& node) {
      event.set_volume(name_);
      event.set_service(home.service());
      event.set_node_id(node.node_id());
      event.set_hostname(node.hostname());
    };
    for (const VolumeHome* home : homes_) {
      if (home->node_id() == restore_.node_id() || facts_.placer.node(home->node_id()) == nullptr) continue;
      describe(*out_.events.emplace_back(event_for(facts_.storage->id())).mutable_volume_left_behind(), *home, *home);
      describe(*out_.events.emplace_back(event_for(facts_.storage->id())).mutable_volume_placed(), *home, restore_);
    }
  }

  void end(const std::string& failure) {
    if (!out_.events.empty()) return;
    PlainRestoreEnded& ended = *out_.events.emplace_back(event_for(facts_.storage->id())).mutable_plain_restore_ended();
    ended.set_volume(name_);
    ended.set_index(restore_.index());
    ended.set_failure(backup::shortened(failure));
    out_.cause_index = restore_.index();
    if (failure.empty()) note_data_left_behind();
    if (failure.empty() || !restore_.is_only_copy()) return void(facts_.memory.erase(name_));
    PlainRestore again = restore_;
    again.clear_index();
    out_.events.push_back(plain_restore_begun(facts_, homes_, again, {}));
    VolumeMemory& memory = facts_.memory[name_];
    if (std::exchange(memory.failed_index, restore_.index()) == restore_.index()) return;
    memory.failure = ended.failure();
    memory.failed_by_companion = false;
    memory.retry_at_ns = now_ns_ + (kFirstFetchRetry_ns << std::min(memory.failures++, kFetchRetryDoublingsMax));
  }

  VolumeFacts& facts_;
  const Homes& homes_;
  const std::string& name_ = homes_.front()->volume();
  const PlainRestore& restore_ = homes_.front()->restore();
  const std::int64_t now_ns_;
  VolumeDecision& out_;
};

}  // namespace

void add_plain_volumes(const VolumeFacts& facts, BackupInput& input) {
  std::map<std::string, const ServiceSpec*> specs;
  for (const auto& [id, known] : facts.services) specs[known.service->spec().name()] = &known.service->spec();
  std::set<std::string> names;  // of those that are stored, or are left out already
  std::set<std::pair<std::string, std::string>> seen;
  for (const VolumeHome& home : facts.storage->volumes()) {
    const std::string& name = home.volume();
    const auto spec = specs.find(home.service());
    if (home.has_restore()) names.insert(name);
    if (home.node_id().empty() || home.restore().is_only_copy() || facts.volume(name) != nullptr ||
        (spec != specs.end() && backup::skips_volume(*spec->second, name)) ||
        !seen.emplace(name, home.node_id()).second)
      continue;
    names.insert(name);
    const VolumeMove* move = local_moves::find(*facts.storage, name);
    const bool is_mounted = !facts.services_of(name).empty();
    if (std::string why = why_home_is_omitted(facts, home); why.empty())
      input.plain.push_back({&home, facts.is_ready(home.node_id()),
                             home.has_restore() || (move != nullptr && move->phase() != VolumeMove::COPYING),
                             is_mounted});
    else if (is_mounted)
      input.omitted.push_back({"volume " + name + " of " + home.service(), std::move(why)});
  }
  const auto is_backed_up = [&](const std::string& name) {
    return names.contains(name) || facts.volume(name) != nullptr;
  };
  for (const auto& [name, spec] : specs) input.omitted.append_range(backup::omissions(*spec, is_backed_up));
}

Result<std::vector<Event>> decide_plain_restore(const VolumeFacts& facts, const RestorePlainVolume& command) {
  const Result<Homes> homes = homes_to_restore(facts, command);
  if (!homes) return homes.refusal();
  const VolumeHome& home =
      **std::ranges::max_element(*homes, {}, [](auto* each) { return each->backup().data_at_ns(); });
  const Result<std::string> id =
      backup::id_to_restore(*facts.cluster, home.volume(), home.backup(),
                            command.backup().empty() ? home.restore().backup() : command.backup());
  if (!id) return id.refusal();
  const bool is_moving = local_moves::find(*facts.storage, home.volume()) != nullptr;
  if (!command.owner_is_lost() && (is_moving || !home.restore().node_id().empty()))
    return Refusal{Errc::failed_precondition, "volume " + home.volume() + " is being moved or restored"};
  PlainRestore restore;
  restore.set_backup(*id);
  restore.set_is_only_copy(command.owner_is_lost() || home.has_restore() ||
                           facts.placer.node(home.node_id()) == nullptr);
  if (!restore.is_only_copy() && !facts.is_ready(home.node_id()))
    return Refusal{
        Errc::failed_precondition,
        fmt::format("{}, which has volume {}, is not ready; to restore it on another node, add --owner-is-lost",
                    home.hostname(), home.volume())};
  const std::string node_id = restore.is_only_copy() ? node_for_restore(facts, *homes) : home.node_id();
  std::vector<Event> events;
  if (is_moving) events.push_back(local_move_ended(facts, home.volume(), {"the volume is being restored"}));
  events.push_back(plain_restore_begun(facts, *homes, restore, node_id));
  return events;
}

VolumeDecision continue_plain_restores(VolumeFacts& facts, BackupPlan& backups, std::int64_t now_ns) {
  std::map<std::pair<std::uint64_t, std::string>, Homes> restores;
  for (const VolumeHome& home : facts.storage->volumes())
    if (home.has_restore()) restores[{home.restore().index(), home.volume()}].push_back(&home);
  VolumeDecision out;
  for (const auto& [key, homes] : restores) PlainRestoreStep{facts, homes, now_ns, out}.take(backups);
  return out;
}

TaskError why_being_restored(const VolumeFacts& facts, const std::string& volume, const std::string& service) {
  const PlainRestore* restore = plain_backups::restore_of(*facts.storage, volume, service);
  if (restore == nullptr) return {};
  if (!restore->node_id().empty())
    return {fmt::format("volume {} is being restored on {}", volume, restore->hostname()),
            TaskStatus::VOLUME_UNDER_WAY};
  const std::string& failure = facts.remembered(volume).failure;
  return {fmt::format("volume {} is only in backup {:.8}, {}; to start without this data: skein volume release {}",
                      volume, restore->backup(),
                      failure.empty() ? "and no node suits it yet" : "which will be tried again: " + failure, volume),
          TaskStatus::VOLUME_BLOCKED};
}

}  // namespace skein::plan
