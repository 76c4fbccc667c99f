#include "tools/skein/commands/node_drain.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <ranges>
#include <set>
#include <utility>

#include "events/base/text.h"
#include "events/domain/maintenance.h"
#include "events/domain/reasons.h"
#include "events/domain/task_state.h"
#include "tools/skein/client/cluster_access.h"
#include "tools/skein/client/interrupt.h"
#include "tools/skein/flags/labels.h"
#include "tools/skein/format/rows.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kDrainLook{300};
constexpr std::int64_t kDrainPatience_ns = 30 * kSecondNs, kDrainSilence_ns = 3600 * kSecondNs;
constexpr int kObstaclesNamed = 8;

struct DrainObstacle {
  std::string text;
  bool ends_by_itself = true;
};
using DrainObstacles = std::vector<DrainObstacle>;

class NodeDrain {
 public:
  NodeDrain(Session& session, Node node) : session_{session}, node_{std::move(node)} {}

  int run() {
    const auto nodes = all_of(access_of(session_), control::NODES);
    if (!nodes) return session_.fail(nodes.refusal());
    if (const std::string lack = lack_of_managers(*nodes); !lack.empty())
      return session_.complain(fmt::format("{} is not safe to switch off: {}. Nothing was changed", name(), lack));
    if (const Result<void> begun = begin(); !begun) return session_.fail(begun.refusal());
    const InterruptNoted interrupt;
    std::set<std::string> told;
    for (WallTime got_on = session_.console.now(); !interrupt.came(); session_.console.pause(kDrainLook)) {
      const Result<DrainObstacles> left = obstacles();
      if (!left) return session_.fail(left.refusal());
      if (left->empty()) return finish();
      for (const DrainObstacle& one : *left)
        if (told.insert(one.text).second) session_.console.out << "waiting: " << one.text << std::endl;
      if (std::ranges::any_of(*left, &DrainObstacle::ends_by_itself)) got_on = session_.console.now();
      if (session_.console.now().ns - got_on.ns > kDrainPatience_ns)
        return give_up(join_text(*left | std::views::take(kObstaclesNamed), "; ", &DrainObstacle::text));
    }
    return give_up("the wait was interrupted");
  }

 private:
  const std::string& name() const { return node_.description().hostname(); }
  bool is_down() const { return node_.status().state() == NodeStatus::DOWN; }
  std::string way_back() const { return "skein node update --availability active " + name(); }

  Result<control::Answer> tasks(const std::vector<std::string>& of_services) const {
    control::Question question;
    question.set_kind(control::TASKS);
    if (of_services.empty()) question.add_of_node(node_.id());
    for (const std::string& id : of_services) question.add_of_service(id);
    return session_.ask(question);
  }

  // An earlier call may have drained it, so the services of its ended tasks count, too.
  Result<void> begin() {
    const auto own = tasks({});
    const auto services = own ? all_of(access_of(session_), control::SERVICES) : own.refusal();
    const auto time = services ? session_.client->survey(control::SurveyRequest::TIME) : services.refusal();
    if (!time) return time.refusal();
    const bool is_drained = node_.spec().availability() == NodeSpec::DRAIN;
    for (const control::ServiceCounts& counts : services->counts())
      if (std::ranges::contains(own->tasks(), counts.service_id(), &Task::service_id))
        needed_[counts.service_id()] = is_drained ? counts.desired() : counts.running();
    Command command;
    UpdateNode& update = *command.mutable_update_node();
    update.set_node_id(node_.id());
    update.set_expected_revision(node_.revision());
    NodeSpec& spec = *update.mutable_spec() = node_.spec();
    spec.set_availability(NodeSpec::DRAIN);
    change_labels({fmt::format("{}={}", maintenance::kLabel, time->at_ns() / kSecondNs)}, {}, *spec.mutable_labels());
    const auto done = session_.client->submit(std::move(command));
    return done ? Result<void>{} : done.refusal();
  }

  // Returns whether a volume is on its way.
  Result<bool> add_volumes(DrainObstacles& all) const {
    const auto volumes = all_of(access_of(session_), control::VOLUMES);
    const auto live = volumes ? session_.client->survey(control::SurveyRequest::VOLUMES) : volumes.refusal();
    if (!live) return live.refusal();
    bool any_moves = std::ranges::contains(live->volumes().volumes(), "", &VolumeStatus::volume_id);
    for (const ClusterVolume& volume : volumes->volumes()) {
      any_moves |= volume.has_move();
      if (volume.owner() == node_.id())
        all.push_back(
            {"volume " + volume.spec().name() + " is still on " + name() + (is_down() ? ", which is down" : ""),
             volume.has_move() && !is_down()});
    }
    for (const VolumeStatus& status : live->volumes().volumes()) {
      const auto is_filling = [&](const VolumeCopyStatus& copy) {
        return copy.node_id() != node_.id() && !copy.complete() && copy.error().empty();
      };
      if (std::ranges::contains(status.copies(), node_.id(), &VolumeCopyStatus::node_id) &&
          std::ranges::any_of(status.copies(), is_filling))
        all.push_back({"volume " + status.name() + " gets a copy on another node", status.down_node_id().empty()});
    }
    return any_moves;
  }

  Result<void> add_own_tasks(DrainObstacles& all, bool volume_moves) const {
    const auto own = tasks({});
    if (!own) return own.refusal();
    for (const Task& task : own->tasks())
      if (task.status().state() <= TASK_RUNNING && !is_down())
        all.push_back({task_label(*own, task) + " still runs on " + name(), volume_moves || !is_live(task)});
    return {};
  }

  Result<void> add_services(DrainObstacles& all, bool volume_moves) const {
    const auto services = all_of(access_of(session_), control::SERVICES);
    if (!services) return services.refusal();
    for (int at = 0; at < services->services_size(); ++at) {
      const Service& service = services->services(at);
      const control::ServiceCounts& counts = services->counts(at);
      const auto needed = needed_.find(service.id());
      if (!service.spec().has_replicated() || needed == needed_.end()) continue;
      if (counts.running() >= std::min(needed->second, counts.desired())) continue;
      const auto its = tasks({service.id()});
      if (!its) return its.refusal();
      DrainObstacle& lack =
          all.emplace_back(fmt::format("service {} runs too few tasks", service.spec().name()), false);
      for (const Task& task : its->tasks()) {
        if (!is_live(task) || task.status().state() == TASK_RUNNING) continue;
        const bool is_held = !task.status().error().empty();
        if (is_held && !lack.text.contains(':')) lack.text += ": " + task.status().error();
        lack.ends_by_itself |= is_held ? volume_moves : task.desired() == TASK_RUNNING;
      }
    }
    return {};
  }

  // Of one or two managers, none can be spared.
  std::string lack_of_managers(const control::Answer& nodes) {
    managers_ = std::ranges::count(nodes.nodes(), MANAGER, &Node::role);
    const auto others = std::ranges::count_if(nodes.nodes(), [&](const Node& other) {
      return other.role() == MANAGER && other.id() != node_.id() && other.manager().reachable();
    });
    if (node_.role() != MANAGER || managers_ <= 2 || others > managers_ / 2) return {};
    return fmt::format("only {} of {} managers would be left, which is no majority", others, managers_);
  }

  Result<void> add_managers(DrainObstacles& all) {
    const auto nodes = all_of(access_of(session_), control::NODES);
    if (!nodes) return nodes.refusal();
    const auto own = std::ranges::find(nodes->nodes(), node_.id(), &Node::id);
    if (own == nodes->nodes().end() || own->spec().availability() != NodeSpec::DRAIN)
      return Refusal{Errc::conflict, "somebody has ended the drain of " + name()};
    node_ = *own;
    if (std::string lack = lack_of_managers(*nodes); !lack.empty()) all.push_back({std::move(lack), false});
    return {};
  }

  Result<DrainObstacles> obstacles() {
    DrainObstacles all;
    if (const Result<void> added = add_managers(all); !added) return added.refusal();
    const Result<bool> volume_moves = add_volumes(all);
    if (!volume_moves) return volume_moves.refusal();
    if (const Result<void> added = add_own_tasks(all, *volume_moves); !added) return added.refusal();
    if (const Result<void> added = add_services(all, *volume_moves); !added) return added.refusal();
    return all;
  }

  int give_up(const std::string& why) {
    return session_.complain(
        fmt::format("{} is not safe to switch off: {}. It stays drained; to undo that: {}", name(), why, way_back()));
  }

  int finish() {
    const auto alarms = session_.client->survey(control::SurveyRequest::ALARMS);
    if (alarms && !alarms->alarms().receivers().empty()) {
      Command command;
      command.mutable_silence_alarms()->set_name(name());
      command.mutable_silence_alarms()->set_for_ns(kDrainSilence_ns);
      const auto silenced = session_.client->submit(std::move(command));
      session_.console.out << (silenced ? "Its own alarms are silenced for an hour.\n"
                                        : "Its alarms are not silenced.\n");
    }
    if (node_.role() == MANAGER && managers_ <= 2)
      session_.console.out << "While it is off, the cluster takes no commands and replaces no tasks.\n";
    session_.console.out << printable("{} is safe to switch off. When it is back: {}\n", name(), way_back());
    return kDone;
  }

  Session& session_;
  Node node_;
  std::map<std::string, std::uint64_t> needed_;  // running tasks, by service
  std::ptrdiff_t managers_ = 0;
};

int drain_node(Session& session, const std::string& typed) {
  control::Question question;
  question.set_kind(control::NODES);
  question.add_typed(typed);
  const auto answer = session.ask(question);
  if (!answer) return session.fail(answer.refusal());
  return report_missing(session, *answer) ? kFailed : NodeDrain{session, answer->nodes(0)}.run();
}

}  // namespace

void add_node_drain_command(CLI::App& node, Session& session) {
  CLI::App* command = node.add_subcommand("drain", "Drain a node, and wait until it is safe to switch off");
  const auto typed = std::make_shared<std::string>();
  command->add_option("node", *typed)->required();
  command->callback([=, &session] { session.action = [=, &session] { return drain_node(session, *typed); }; });
}

}  // namespace skein::cli
