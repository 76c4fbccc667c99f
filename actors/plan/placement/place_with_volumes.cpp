#include "actors/plan/placement/place_with_volumes.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "events/domain/spec/skein_labels.h"

namespace skein::plan {
namespace {

// Why the node of a volume cannot take the task.
struct Obstacle {
  std::string why;
  bool passes = false;    // soon, and without anybody's help
  bool is_short = false;  // Swarm would not have moved the task yet
};

std::optional<Obstacle> obstacle_of_status(const Node* node, const ServiceSpec& spec) {
  if (node == nullptr) return Obstacle{"which was removed from the cluster"};
  const NodeStatus& status = node->status();
  const NodeSpec::Availability availability = node->spec().availability();
  if (availability == NodeSpec::DRAIN) return Obstacle{"which is drained"};
  if (availability == NodeSpec::PAUSE) return Obstacle{"which is paused"};
  if (status.state() == NodeStatus::DOWN)
    return Obstacle{"which is down", false, status.early() && !service::failover_after_ns(spec)};
  if (status.state() != NodeStatus::READY) return Obstacle{"which does not answer", false, true};
  return std::nullopt;
}

std::optional<Obstacle> obstacle_at(const VolumeHome& home, const WaitingTask& waiting, const VolumeLedger& volumes,
                                    const Placer& placer) {
  const Node* node = placer.node(home.node_id());
  if (auto obstacle = obstacle_of_status(node, waiting.spec->spec())) return obstacle;
  const std::vector<const Task*> users = volumes.users_of({home.volume(), waiting.spec->spec().name()}, node->id());
  const bool one_stops = std::ranges::any_of(users, [](const Task* task) { return !wanted(*task); });
  const std::optional<Filter> failure = placer.first_failure(*waiting.spec, home.node_id());
  const bool lacks_room = failure && Filters{*waiting.spec}.suits(*node);
  if ((lacks_room && !users.empty()) || (one_stops && waiting.task->desired() >= TASK_RUNNING))
    return Obstacle{"where the previous task has to stop first", true, true};
  if (!failure) return std::nullopt;
  const std::string& disk = node->description().disk_trouble();
  return Obstacle{fmt::format("which cannot take the task ({})", disk.empty() ? reason_of(*failure) : disk), false,
                  *failure == Filter::disk};
}

std::string reason_for(const VolumeHome& home, const Obstacle& obstacle) {
  const std::string reason = fmt::format("volume {} is on {}, {}", home.volume(), home.hostname(), obstacle.why);
  if (obstacle.passes) return reason;
  return fmt::format("{}; to start without this data: skein volume release {}", reason, home.volume());
}

}  // namespace

bool place_with_volumes(const WaitingTask& waiting, VolumeLedger& volumes, Placer& placer, Placements& out) {
  if (placer.has_placed(waiting.task->id())) return false;
  const auto suitable = [&](const Node& node) {
    return Constraints{waiting.spec->spec().task().placement()}.satisfied_by(node);
  };
  const std::vector<VolumeHome> homes = volumes.homes_of(*waiting.task, *waiting.spec, suitable);
  if (homes.empty()) return false;
  const auto hold_back = [&](const VolumeHome& home, const Obstacle& obstacle) {
    out.held_back.push_back({waiting.task->id(), reason_for(home, obstacle)});
    return true;
  };
  const VolumeHome& first = homes.front();
  for (const VolumeHome& home : homes) {
    if (home.node_id() != first.node_id()) {
      if (!volumes.waits()) continue;
      return hold_back(home, {fmt::format("but volume {} is on {}", first.volume(), first.hostname())});
    }
    if (const auto obstacle = obstacle_at(home, waiting, volumes, placer))
      return (volumes.waits() || obstacle->is_short) && hold_back(home, *obstacle);
  }
  placer.place_on(waiting, first.node_id(), out);
  return true;
}

}  // namespace skein::plan
