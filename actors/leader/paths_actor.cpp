#include "actors/leader/paths_actor.h"

#include <spdlog/spdlog.h>

#include <caf/local_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <utility>

#include "actors/base/aggregate_writer.h"
#include "actors/base/crash_loudly.h"
#include "actors/base/each_record.h"
#include "actors/base/origin.h"
#include "actors/plan/network/tunnel_directory.h"
#include "events/domain/settings.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kPathsRetry{2};

struct PathsState {
  static inline const char* name = "paths";
  std::string node_id;
  AggregateRouter aggregates;
  plan::TunnelDirectory directory;
  std::uint64_t index = 0;
  bool is_switching = false;
};

using PathsSelf = PathsActor::stateful_pointer<PathsState>;

Reply retry_if_refused(PathsSelf self, std::string node_id) {
  return [me = PathsActor{self}, node_id = std::move(node_id)](const Outcome& outcome) {
    if (outcome.code() != 0) caf::anon_send(me, PathsRefused{node_id});
  };
}

// A user may have set it meanwhile.
Result<Decision> switch_to_tunnel(const Cluster& cluster, const DecideContext&) {
  ChangeSetting change;
  change.set_name(std::string{settings::kTrustedLan});
  change.set_value(std::string{settings::kOff});
  return tunnel::is_decided(cluster.spec()) ? Decision{} : settings::decide(cluster, change);
}

void advance_paths(PathsSelf self) {
  PathsState& state = self->state;
  for (auto& [node, wanted] : state.directory.take_assignments()) {
    const auto decide = [wanted](const Node& now, const DecideContext&) -> Result<Decision> {
      return tunnel::assign(now, wanted);
    };
    Ask<Node> ask{decide, own_origin("tunnel", state.node_id, node->revision()), retry_if_refused(self, node->id())};
    self->send(state.aggregates, AskAggregate{node->id(), std::move(ask), Aggregate::node});
  }
  if (state.is_switching || !state.directory.may_switch()) return;
  state.is_switching = true;
  spdlog::info("tunnel: all paths work, switching to it");
  self->send(state.aggregates, ask_cluster({switch_to_tunnel, own_origin("upgrade", state.node_id, state.index),
                                            retry_if_refused(self, {})}));
}

PathsActor::behavior_type paths_behavior(PathsSelf self, const std::string& node_id, const AggregateRouter& aggregates,
                                         const std::shared_ptr<const LeaderSeed>& seed) {
  crash_loudly(self);
  self->state.node_id = node_id;
  self->state.aggregates = aggregates;
  self->state.index = seed->index.value();
  plan::TunnelDirectory& directory = self->state.directory;
  if (seed->cluster) directory.follow({Aggregate::cluster, seed->cluster->id(), false, seed->cluster});
  for (const NetworkPtr& network : seed->networks)
    directory.follow({Aggregate::network, network->id(), false, network});
  for (const NodePtr& node : seed->nodes) directory.follow({Aggregate::node, node->id(), false, node});
  advance_paths(self);
  return {
      [self](const FoldedRecords& records) {
        each_record(*records, [self](const FoldedRecord& record) {
          self->state.index = record.record->index();
          for (const FoldedChange& folded : record.changes) self->state.directory.follow(folded.change);
        });
        advance_paths(self);
      },
      [self](const NodeSaid& said) {
        self->state.directory.on_report(said.node_id, said.message->paths());
        advance_paths(self);
      },
      [self](const Submit& submit) {
        Outcome outcome = accepted(submit.command->id(), 0, {});
        *outcome.mutable_path_status() =
            self->state.directory.status(submit.command->read_path_status().only_problems());
        submit.reply(outcome);
      },
      [self](const PathsRefused& again) {
        if (!again.has_waited) return self->delayed_send(self, kPathsRetry, PathsRefused{again.node_id, true});
        if (again.node_id.empty()) self->state.is_switching = false;
        self->state.directory.ask_again(again.node_id);
        advance_paths(self);
      },
  };
}

}  // namespace

PathsActor spawn_paths(caf::local_actor& parent, const std::string& node_id, AggregateRouter aggregates,
                       std::shared_ptr<const LeaderSeed> seed) {
  return parent.spawn(paths_behavior, node_id, std::move(aggregates), std::move(seed));
}

}  // namespace skein
