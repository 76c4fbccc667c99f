// Whether a waiting task may start as far as volumes of the driver and moves are concerned, and on which node.
#include <fmt/format.h>

#include <algorithm>

#include "actors/plan/service/slots.h"
#include "actors/plan/volume/plain_restores.h"
#include "actors/plan/volume/planner_parts.h"
#include "events/domain/local_moves.h"
#include "events/views/event_targets.h"

namespace skein::plan {
namespace {

// A snapshot that is taken later than this after a spec was set does not show the data from before that spec.
constexpr std::int64_t kSpecIsNewFor_ns = 60 * kSecondNs;

TaskError under_way(std::string text) { return {std::move(text), TaskStatus::VOLUME_UNDER_WAY}; }
TaskError blocked(std::string text) { return {std::move(text), TaskStatus::VOLUME_BLOCKED}; }

TaskError why_being_moved(const VolumeFacts& facts, const std::string& name, const VolumeMove* move) {
  if (move != nullptr)
    return under_way(
        fmt::format("volume {} is being moved from {} to {}", name, move->from_hostname(), move->to_hostname()));
  const std::string& failure = facts.remembered(name).failure;
  return failure.empty()
             ? under_way(fmt::format("volume {} is about to be moved", name))
             : blocked(fmt::format("volume {} could not be moved, and will be tried again: {}", name, failure));
}

class VolumeGate {
 public:
  VolumeGate(VolumeFacts& facts, const WaitingTask& waiting, std::int64_t now_ns)
      : facts_{facts},
        waiting_{waiting},
        task_{*waiting.task},
        now_ns_{now_ns},
        mounted_{volume::mounted_by(waiting.spec->spec(), task_.slot())} {}

  VolumeVerdict run() {
    for (const auto check : {&VolumeGate::find_volumes, &VolumeGate::check_stack, &VolumeGate::check_plain,
                             &VolumeGate::choose_node, &VolumeGate::check_node})
      if (out_.reason.empty()) (this->*check)();
    if (!out_.reason.empty()) out_.node.clear();
    if (out_.cause.index == 0 && has_waited_here()) out_.cause = next_step(task_.revision());
    return std::move(out_);
  }

 private:
  // Creating a volume and taking a snapshot are steps of the task's start, and no cause of their own.
  bool has_waited_here() const {
    return reasons::of(task_.status()) == TaskStatus::VOLUME_SNAPSHOT ||
           (!own_.empty() && (task_.status().error().empty() || own_.front()->epoch() == 1));
  }
  void wait(TaskError why) {
    if (!out_.reason.empty() || why.text.empty()) return;
    out_.reason = std::move(why.text);
    out_.code = why.reason;
  }
  void block(std::string why) { wait(blocked(std::move(why))); }
  VolumeDemand& demand(const std::string& name) {
    return facts_.demands.try_emplace(name, VolumeDemand{waiting_, {}}).first->second;
  }
  void note_cause(const std::string& name) {
    const std::uint64_t index = facts_.remembered(name).opened_index;
    // The reason of its wait may reach the log after the opening.
    const bool has_waited = index > task_.revision() || (reasons::of(task_.status()) == TaskStatus::VOLUME_OPENING &&
                                                         facts_.remembered(name).opened_at_ns >= task_.created_at_ns());
    if (has_waited && index > out_.cause.index) out_.cause = {Cause::VOLUME_MOVED, {}, index};
  }

  void find_volumes() {
    for (const volume::Mounted& each : mounted_) {
      const ClusterVolume* volume = facts_.volume(each.name);
      if (volume != nullptr && each.mount->volume_driver() == "local") {
        block(fmt::format("volume {} has the driver skein, but the service asks for the driver local", each.name));
      } else if (volume != nullptr) {
        own_.push_back(volume);
      } else if (each.mount->type() == Mount::CLUSTER) {
        block(fmt::format("there is no volume {0}; to create it: docker volume create --driver skein {0}", each.name));
      } else if (volume::names_driver(*each.mount) && facts_.volumes.size() >= volume::kVolumesMax) {
        block(fmt::format("volume {} cannot be created: a cluster has at most {} volumes of the driver skein",
                          each.name, volume::kVolumesMax));
      } else if (volume::names_driver(*each.mount)) {
        create(each.name);
      }
    }
  }

  // A log from a backup does not know the volumes that were created later.
  void create(const std::string& name) {
    for (const auto& [id, nodes] : facts_.reporters)
      for (const std::string& node_id : nodes)
        if (const VolumeReport& report = facts_.nodes.at(node_id).volumes.at(id);
            report.name() == name && (report.live_epoch() != 0 || !report.known()))
          return block(
              fmt::format("volume {0} has data on {1} that the log does not know, as after a restore of the "
                          "cluster; to start without this data: docker volume create --driver skein {0}",
                          name, facts_.hostname(node_id)));
    demand(name);
    const std::string& failure = facts_.remembered(name).failure;
    wait(failure.empty() ? under_way(fmt::format("volume {} is being created", name))
                         : blocked(fmt::format("volume {} cannot be created: {}", name, failure)));
  }

  void check_stack() {
    std::set<std::string> names;
    for (const ClusterVolume* volume : own_) names.insert(volume->spec().name());
    if (const auto found = facts_.of_stack.find(std::string{stack_in(waiting_.spec->spec().labels())});
        found != facts_.of_stack.end())
      names.insert(found->second.begin(), found->second.end());
    const auto service = facts_.services.find(task_.service_id());
    const std::uint64_t version = service == facts_.services.end() ? 0 : service->second.service->spec_version();
    for (const std::string& name : names) {
      const ClusterVolume& volume = *facts_.volume(name);
      if (facts_.restoring_since(volume) != 0) wait(under_way(fmt::format("volume {} is being restored", name)));
      if (task_.spec_version() >= version || version > volume.restored_index()) continue;
      out_.is_outdated = true;  // its spec belongs to the data from before the restore
      out_.cause = {Cause::VOLUME_STOPS, {}, volume.restored_index()};
      wait(under_way(fmt::format("volume {} was restored", name)));
    }
    if (!out_.reason.empty()) return;
    for (const std::string& name : names) check_snapshot(*facts_.volume(name));
  }

  // A spec that is not new is still unused if its task, and those of the stack's other changes, wait for the volume.
  bool is_spec_unused(const ClusterVolume& volume) const {
    const auto service = facts_.services.find(task_.service_id());
    if (service == facts_.services.end()) return false;
    if (now_ns_ - service->second.spec_at_ns < kSpecIsNewFor_ns) return true;
    if (task_.created_at_ns() - service->second.spec_at_ns >= kSpecIsNewFor_ns ||
        std::ranges::count(own_, &volume) == 0)
      return false;
    const std::set<std::string> stacks = facts_.stacks_of(volume);
    const auto waiting = facts_.services_of(volume.spec().name());
    return std::ranges::none_of(facts_.services, [&](const auto& entry) {
      const Service& other = *entry.second.service;
      return other.spec_version() > volume.covered_index() &&
             stacks.contains(std::string{stack_in(other.spec().labels())}) &&
             std::ranges::count(waiting, &entry.second) == 0;
    });
  }

  void check_snapshot(const ClusterVolume& volume) {
    const std::string& name = volume.spec().name();
    const volume::Options options = volume::options_of(volume);
    const VolumeReport* report = facts_.report(volume.owner(), volume);
    const bool keeps = options.keep_hourly_ns + options.keep_daily_ns > 0;
    const bool is_own = std::ranges::count(own_, &volume) > 0;
    const bool can_take = (report == nullptr || report->epoch() == volume.epoch()) && !volume.has_opening() &&
                          !volume.removing() && facts_.is_ready(volume.owner()) &&
                          facts_.keeps_volumes(volume.owner()) && keeps;
    const bool is_asked = std::ranges::any_of(volume.snapshots(), [&](const VolumeSnapshot& each) {
      return each.kind() == VolumeSnapshot::UPDATE && each.at_ns() == 0 &&
             (is_own || each.state_index() < task_.spec_version());
    });
    const bool is_newer = task_.spec_version() > volume.covered_index();
    if (!is_newer && !is_asked) return;
    if (!can_take && keeps && is_own) return;  // it waits for the volume
    std::uint64_t& passed = facts_.memory[name].passed_version;
    if (!can_take) return void(passed = std::max(passed, task_.spec_version()));
    wait({fmt::format("a snapshot of volume {} is being taken", name), TaskStatus::VOLUME_SNAPSHOT});
    if (!is_newer) return;
    const bool is_first = passed <= volume.covered_index() && is_spec_unused(volume);
    const std::uint64_t state_index =
        is_first ? task_.spec_version() - 1
                 : std::max({task_.revision(), volume.revision(), facts_.placer.node(volume.owner())->revision()});
    VolumeDemand& wanted = demand(name);
    if (wanted.snapshot_index == 0 || state_index < wanted.snapshot_index)
      wanted = {waiting_, wanted.node, state_index};
  }

  void check_plain() {
    for (const volume::Mounted& each : mounted_)
      wait(why_being_restored(facts_, each.name, waiting_.spec->spec().name()));
    if (facts_.draining.empty() && facts_.storage->local_moves().empty() && own_.empty()) {
      for (const volume::Mounted& each : mounted_) note_cause(each.name);
      return;
    }
    const auto is_suitable = [&](const Node& node) { return Filters{*waiting_.spec}.suits(node); };
    for (const VolumeHomes::Followed& followed : facts_.plain.followed_by(task_, *waiting_.spec, is_suitable)) {
      const VolumeHome& home = followed.home;
      if (home.node_id().empty()) continue;
      const VolumeMove* move = local_moves::find(*facts_.storage, home.volume());
      if (move != nullptr && move->from() != home.node_id()) move = nullptr;
      const bool stops = move != nullptr && move->phase() != VolumeMove::COPYING;
      if (stops ||
          (facts_.draining.contains(home.node_id()) && moves_with_drain(facts_, home.volume(), home.node_id())))
        wait(why_being_moved(facts_, home.volume(), move));
      note_cause(home.volume());
      plain_homes_.push_back(home);
    }
  }

  // A plain volume of its name is adopted, so a new volume begins on that node.
  std::string first_owner(const std::string& name) const {
    for (const VolumeHome* home : volume_homes::of_volume(*facts_.storage, name))
      if (!home->node_id().empty()) return home->node_id();
    if (!out_.node.empty()) return out_.node;
    if (!plain_homes_.empty()) return plain_homes_.front().node_id();
    return task_.node_id().empty() ? destination_of(facts_, name, false, {}) : task_.node_id();
  }

  void place_first(const ClusterVolume& volume) {
    const std::string& name = volume.spec().name();
    const std::string node_id = first_owner(name);
    const Node* node = facts_.placer.node(node_id);
    std::string obstacle = obstacle_for_volume(facts_, name, false, node_id);
    if (node != nullptr && facts_.is_ready(node_id) && facts_.draining.contains(node_id)) obstacle.clear();
    if (node_id.empty()) return wait_for_node(name);
    if (!obstacle.empty())
      return block(fmt::format("volume {} has to begin on {}, which {}", name, facts_.hostname(node_id), obstacle));
    if (demand(name).node.empty()) demand(name).node = node_id;
    if (out_.node.empty()) out_.node = demand(name).node;
    wait(under_way(fmt::format("volume {} is being created", name)));
  }

  void wait_for_node(const std::string& name) {
    if (!facts_.unheard.empty()) return wait(under_way(fmt::format("volume {} is being created", name)));
    std::map<std::string, std::size_t> obstacles;
    for (const auto& [id, node] : facts_.nodes) ++obstacles[obstacle_for_volume(facts_, name, false, id)];
    std::string text = "no suitable node for volume " + name;
    for (const auto& [obstacle, count] : obstacles)
      text += fmt::format("; {} {} {}", count, count == 1 ? "node" : "nodes each",
                          obstacle.empty() ? "has no room for the task" : obstacle);
    wait({std::move(text), TaskStatus::NO_SUITABLE_NODE});
  }

  void choose_node() {
    std::ranges::sort(own_, {}, [](const ClusterVolume* volume) {
      return std::pair{volume->owner().empty(), volume->spec().name()};
    });
    for (const ClusterVolume* volume : own_) {
      const std::string& name = volume->spec().name();
      if (volume->owner().empty() && !volume->removing() && facts_.later_owner(*volume).empty()) {
        place_first(*volume);
        continue;
      }
      if (out_.node.empty()) out_.node = volume->owner();
      wait(why_unusable(facts_, *volume, now_ns_));
      note_cause(name);
      if (volume->owner() == out_.node || !out_.reason.empty()) continue;
      demand(name).node = out_.node;
      wait(why_being_moved(facts_, name, volume->has_move() ? &volume->move() : nullptr));
    }
  }

  void check_node() {
    if (own_.empty()) return;
    const ClusterVolume& volume = *own_.front();
    const std::string& name = volume.spec().name();
    const std::string where = fmt::format("volume {} is on {}", name, volume.owner_hostname());
    if (!task_.node_id().empty() && task_.node_id() != out_.node) return block(where);
    for (const VolumeHome& home : plain_homes_)
      if (home.node_id() != out_.node && (facts_.plain.waits() || !facts_.is_lost(home.node_id())))
        return block(fmt::format("{0}, but volume {1} is on {2}; to bring them together: skein volume move {1} {3}",
                                 where, home.volume(), home.hostname(), volume.owner_hostname()));
    const std::optional<Filter> failure = facts_.placer.first_failure(*waiting_.spec, out_.node);
    const bool must_leave =
        facts_.draining.contains(out_.node) || failure == Filter::constraint || failure == Filter::platform;
    if (must_leave && (volume.has_move() || !destination_of(facts_, name, false, out_.node).empty()))
      return wait(why_being_moved(facts_, name, volume.has_move() ? &volume.move() : nullptr));
    const bool stops_first = task_.desired() >= TASK_RUNNING && service::owns_volumes(waiting_.spec->spec());
    if ((failure || stops_first) && !must_leave && has_earlier_writer())
      return wait(under_way(where + ", where the previous task has to stop first"));
    if (must_leave) return block(where + ", which cannot take the task, and no other node can");
    if (failure)
      block(fmt::format("{}, which cannot take the task ({}); see skein volume move", where, reason_of(*failure)));
  }

  bool has_earlier_writer() const {
    return std::ranges::any_of(own_, [&](const ClusterVolume* volume) {
      return std::ranges::any_of(facts_.users_on(volume->spec().name(), out_.node), [&](const WaitingTask* user) {
        const Task& other = *user->task;
        const bool is_previous = other.service_id() == task_.service_id() && other.slot() == task_.slot();
        return is_previous || !plan::wanted(other) || !facts_.services.contains(other.service_id());
      });
    });
  }

  VolumeFacts& facts_;
  const WaitingTask& waiting_;
  const Task& task_;
  const std::int64_t now_ns_;
  const std::vector<volume::Mounted> mounted_;
  std::vector<const ClusterVolume*> own_;
  std::vector<VolumeHome> plain_homes_;
  VolumeVerdict out_;
};

}  // namespace

TaskError why_unusable(const VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns) {
  const std::string& name = volume.spec().name();
  const std::string where = fmt::format("volume {} is on {}", name, volume.owner_hostname());
  if (volume.removing()) return blocked(fmt::format("volume {} is being removed", name));
  if (volume.spec().availability() != VolumeSpec::ACTIVE)
    return blocked(fmt::format("volume {} is paused or drained", name));
  if (const std::string later = facts.later_owner(volume); !later.empty())
    return blocked(
        fmt::format("volume {0} has newer data on {1} than the log knows, as after a restore of the cluster; to go "
                    "on with that data: skein volume failover {0}",
                    name, facts.hostname(later)));
  if (volume.owner().empty()) return {};
  if (facts.is_lost(volume.owner())) {
    const Result<std::string> successor = successor_of(facts, volume, now_ns);
    return successor ? under_way(where + ", which is down; a copy takes over")
                     : blocked(where + ", which is down; " + successor.refusal().text);
  }
  if (!facts.is_ready(volume.owner())) return blocked(where + ", which does not answer");
  if (!facts.keeps_volumes(volume.owner())) return blocked(where + ", which does not manage volumes");
  if (volume.move().has_restores()) return under_way(fmt::format("volume {} is being restored", name));
  if (volume.move().phase() == VolumeMove::STOPPING) return why_being_moved(facts, name, &volume.move());
  const VolumeReport* report = facts.report(volume.owner(), volume);
  if (report != nullptr && report->epoch() == volume.epoch() && report->mountable() && !volume.has_opening()) return {};
  if (report != nullptr && report->epoch() > volume.epoch())
    return blocked(
        fmt::format("volume {0} has had a later owner than the log knows, as after a restore of the cluster; wait "
                    "for that node, or go on with a copy: skein volume failover {0}",
                    name));
  if (has_lost_data(volume, report))
    return blocked(fmt::format(
        "{}, which has lost its data; mount its disk and restart skeind there, or see skein volume failover and skein "
        "volume restore",
        where));
  if (report != nullptr && !report->error().empty())
    return blocked(where + ", which cannot open it: " + report->error());
  for (const VolumeCopy& copy : volume.copies())
    if (may_have_taken_over(facts, volume, copy))
      return blocked(
          fmt::format("{0}, but {1} may have taken it over since the cluster's backup; wait for that node, or give "
                      "its data up: docker node rm --force {1}",
                      where, copy.hostname()));
  if (!volume.opening().source().backup().empty() && !facts.repository_problem.empty())
    return blocked(fmt::format("volume {} cannot be restored: {}", name, facts.repository_problem));
  return {where + ", which is opening it", TaskStatus::VOLUME_OPENING};
}

VolumeVerdict verdict_on(VolumeFacts& facts, const WaitingTask& waiting, std::int64_t now_ns) {
  if (facts.volumes.empty() && waiting.spec->spec().task().container().mounts().empty()) return {};
  return VolumeGate{facts, waiting, now_ns}.run();
}

}  // namespace skein::plan
