#include "actors/plan/placement/place_with_volumes.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "events/domain/reasons.h"
#include "events/domain/spec/skein_labels.h"

namespace skein::plan {
namespace {

// Why the node of a volume cannot take the task.
struct Obstacle {
  enum class Kind : unsigned char {
    lasting,
    short_so_far,  // Swarm would not have moved the task yet
    passing,       // soon, and without anybody's help
  };
  std::string why;
  Kind kind = Kind::lasting;
};

std::optional<Obstacle> obstacle_of_status(const Node* node, const VolumeHome& home, const ServiceSpec& spec) {
  if (node == nullptr || reasons::of(node->status()) == NodeStatus::HAS_LEFT)
    return Obstacle{fmt::format("which {}; if it has joined again: skein volume release --node {} {}",
                                node == nullptr ? "was removed" : "has left", home.hostname(), home.volume())};
  const NodeStatus& status = node->status();
  const NodeSpec::Availability availability = node->spec().availability();
  if (availability == NodeSpec::DRAIN) return Obstacle{"which is drained"};
  if (availability == NodeSpec::PAUSE) return Obstacle{"which is paused"};
  if (status.state() == NodeStatus::READY) return std::nullopt;
  if (status.state() != NodeStatus::DOWN) return Obstacle{"which does not answer", Obstacle::Kind::short_so_far};
  const bool early = status.early() && !service::failover_after_ns(spec);
  return Obstacle{"which is down", early ? Obstacle::Kind::short_so_far : Obstacle::Kind::lasting};
}

class VolumePlacement {
 public:
  VolumePlacement(const WaitingTask& waiting, VolumeHomes& volumes, Placer& placer, Placements& out)
      : waiting_{waiting}, volumes_{volumes}, placer_{placer}, out_{out} {
    followed_ = volumes.followed_by(*waiting.task, *waiting.spec, [&](const Node& node) {
      return Constraints{waiting.spec->spec().task().placement()}.satisfied_by(node);
    });
  }

  bool place(WallTime now) { return !followed_.empty() && (place_at_home() || place_without_home(now)); }

 private:
  bool place_at_home() {
    const VolumeHome* first = nullptr;
    for (const auto& [volume, home] : followed_) {
      if (home.node_id().empty()) continue;
      if (first == nullptr) first = &home;
      if (home.node_id() != first->node_id()) {
        if (!volumes_.waits()) continue;
        const auto& [older, newer] = std::ranges::minmax(home, *first, {}, &VolumeHome::index);
        return hold_back(home, {fmt::format("but volume {} is on {}; to bring them together: skein volume move {} {}",
                                            first->volume(), first->hostname(), older.volume(), newer.hostname())});
      }
      const std::optional<Obstacle> obstacle = obstacle_at(volume, home);
      if (!obstacle) continue;
      const bool lasts = obstacle->kind == Obstacle::Kind::lasting;
      if (lasts && is_mounted_by(home) && place_where_all_are_mounted()) return true;
      return (volumes_.waits() || !lasts) && hold_back(home, *obstacle);
    }
    return first != nullptr && place_on(first->node_id());
  }

  // No node is required, but some are better than others.
  bool place_without_home(WallTime now) {
    if (place_where_all_are_mounted()) return true;
    const Task* previous = nullptr;
    bool others_wait = false;
    for (const VolumeHomes::Followed& followed : followed_) {
      for (const VolumeHomes::Use& use : volumes_.uses_of(followed.volume.name)) {
        const Task& other = *use.task;
        if (other.service_id() == waiting_.task->service_id()) {
          if (other.running_since_ns() > (previous == nullptr ? 0 : previous->running_since_ns())) previous = &other;
        } else if (use.follows && live(other) && other.running_since_ns() == 0) {
          const Node* node = placer_.node_of(other.id());
          if (node != nullptr && place_on(node->id())) return true;
          others_wait = others_wait || node == nullptr;
        }
      }
    }
    if (previous != nullptr && place_on(previous->node_id())) return true;
    if (!others_wait) return false;
    Placements alone = placer_.place({&waiting_, 1}, now);  // at once, so that those tasks find its node
    std::ranges::move(alone.placed, std::back_inserter(out_.placed));
    std::ranges::move(alone.held_back, std::back_inserter(out_.held_back));
    return true;
  }

  // A node that is gone cannot tell any more.
  bool is_mounted_by(const VolumeHome& home) const {
    return placer_.node(home.node_id()) == nullptr || volumes_.nodes_mounting(home.volume()).contains(home.node_id());
  }

  // On the one with the fewest tasks.
  bool place_where_all_are_mounted() {
    const std::string* best = nullptr;
    for (const std::string& node : volumes_.nodes_mounting(followed_.front().volume.name)) {
      const auto is_there = [&](const auto& one) { return volumes_.nodes_mounting(one.volume.name).contains(node); };
      const bool is_better = best == nullptr || placer_.active_tasks(node) < placer_.active_tasks(*best);
      if (is_better && std::ranges::all_of(followed_, is_there) && !placer_.first_failure(*waiting_.spec, node))
        best = &node;
    }
    return best != nullptr && place_on(*best);
  }

  std::optional<Obstacle> obstacle_at(const service::LocalVolume& volume, const VolumeHome& home) const {
    const Node* node = placer_.node(home.node_id());
    if (auto obstacle = obstacle_of_status(node, home, waiting_.spec->spec())) return obstacle;
    const std::optional<Filter> failure = placer_.first_failure(*waiting_.spec, node->id());
    const bool lacks_room = failure && Filters{*waiting_.spec}.suits(*node);
    const bool writes_at_once = volume.writable && waiting_.task->desired() >= TASK_RUNNING;
    for (const VolumeHomes::Use& use : volumes_.uses_of(volume.name)) {
      if (use.task->node_id() != node->id() || ended(*use.task)) continue;
      const bool is_previous = use.is_stopping || use.task->service_id() == waiting_.task->service_id();
      if ((lacks_room && is_previous) || (writes_at_once && use.is_stopping))
        return Obstacle{"where the previous task has to stop first", Obstacle::Kind::passing};
    }
    if (!failure) return std::nullopt;
    const bool by_disk = *failure == Filter::disk;
    return Obstacle{fmt::format("which cannot take the task ({})",
                                by_disk ? node->description().disk_trouble() : reason_of(*failure)),
                    by_disk ? Obstacle::Kind::short_so_far : Obstacle::Kind::lasting};
  }

  // False: that node cannot take it.
  bool place_on(const std::string& node_id) {
    if (placer_.first_failure(*waiting_.spec, node_id)) return false;
    placer_.place_on(waiting_, node_id, out_);
    return true;
  }

  bool hold_back(const VolumeHome& home, const Obstacle& obstacle) {
    std::string reason = fmt::format("volume {} is on {}, {}", home.volume(), home.hostname(), obstacle.why);
    const std::string& service = waiting_.spec->spec().name();
    const std::string whose = home.service() == service ? "" : "--service " + service + " ";
    const bool passes = obstacle.kind == Obstacle::Kind::passing;
    if (!passes)
      reason += placer_.fits_anywhere(*waiting_.spec)
                    ? "; to start without this data: skein volume release " + whose + home.volume()
                    : "; no other node can take the task";
    out_.held_back.push_back(
        {waiting_.task->id(), std::move(reason), passes ? TaskStatus::VOLUME_UNDER_WAY : TaskStatus::VOLUME_BLOCKED});
    return true;
  }

  const WaitingTask& waiting_;
  VolumeHomes& volumes_;
  Placer& placer_;
  Placements& out_;
  std::vector<VolumeHomes::Followed> followed_;
};

}  // namespace

bool place_with_volumes(const WaitingTask& waiting, VolumeHomes& volumes, Placer& placer, WallTime now,
                        Placements& out) {
  return !placer.has_placed(waiting.task->id()) && VolumePlacement{waiting, volumes, placer, out}.place(now);
}

}  // namespace skein::plan
