#include "actors/leader/command_router.h"

#include <caf/send.hpp>
#include <set>
#include <type_traits>
#include <utility>

#include "actors/base/aggregate_writer.h"
#include "actors/base/origin.h"
#include "actors/plan/network/outdated_users.h"
#include "events/domain/access.h"
#include "events/domain/canary.h"
#include "events/domain/cluster.h"
#include "events/domain/erasure.h"
#include "events/domain/local_moves.h"
#include "events/domain/network.h"
#include "events/domain/settings.h"
#include "events/domain/tags.h"
#include "events/domain/volume.h"
#include "events/domain/volume_homes.h"
#include "events/domain/volume_snapshots.h"

namespace skein {
namespace {

std::string node_of(const Command& command) {
  if (command.has_update_node()) return command.update_node().node_id();
  if (command.has_remove_node()) return command.remove_node().node_id();
  if (command.has_describe_node()) return command.describe_node().node_id();
  if (command.has_readmit_node()) return command.readmit_node().node_id();
  return command.set_node_status().node_id();
}

Result<Decision> decide_node(const Node& node, const Command& command, const node::NodeFacts& facts,
                             const DecideContext& context) {
  if (command.has_update_node()) return node::decide(node, command.update_node(), facts, context);
  if (command.has_remove_node()) return node::decide(node, command.remove_node(), facts, context);
  if (command.has_describe_node()) return node::decide(node, command.describe_node(), context);
  if (command.has_readmit_node()) return node::decide(node, command.readmit_node(), context);
  return node::decide(node, command.set_node_status(), context);
}

Refusal refusal_without_taker(const Command& command) {
  if (command.body_case() == Command::BODY_NOT_SET) return {Errc::invalid, "the command is empty"};
  return {Errc::unimplemented, "no part of the leader takes this command"};
}

void change_file(FileCommands& files, const Submit& submit) {
  const Command& command = *submit.command;
  if (command.has_relabel_secret() || command.has_relabel_config()) return files.relabel(submit);
  if (command.has_restore_secret() || command.has_restore_config()) return files.restore(submit);
  if (command.has_purge_secret() || command.has_purge_config()) return files.purge(submit);
  files.remove(submit);
}

}  // namespace

void CommandRouter::submit(const Submit& submit) {
  switch (submit.command->body_case()) {
    case Command::kCreateService:
      return services_.create(submit);
    case Command::kUpdateService:
      return services_.update(submit);
    case Command::kRemoveService:
      return services_.remove(submit);
    case Command::kPromoteService:
      return promote_service(submit);
    case Command::kFoundCluster:
    case Command::kUpdateCluster:
    case Command::kChangeSetting:
      return submit_to_cluster(submit);
    case Command::kCreateTag:
    case Command::kRemoveTag:
      return change_tags(submit);
    case Command::kJoinNode:
      return join_node(submit);
    case Command::kUpdateNode:
    case Command::kRemoveNode:
    case Command::kDescribeNode:
    case Command::kSetNodeStatus:
    case Command::kReadmitNode:
      return submit_to_node(submit);
    case Command::kCreateNetwork:
      return create_network(submit);
    case Command::kRemoveNetwork:
      return remove_network(submit);
    case Command::kRelabelSecret:
    case Command::kRelabelConfig:
    case Command::kRestoreSecret:
    case Command::kRestoreConfig:
    case Command::kPurgeSecret:
    case Command::kPurgeConfig:
    case Command::kRemoveSecret:
    case Command::kRemoveConfig:
      return change_file(files_, submit);
    case Command::kEraseValues:
      return erase_values(submit);
    case Command::kFinishErasure:
      return finish_erasure(submit);
    case Command::kLogAccess:
      return log_access(submit);
    case Command::kCreateVolume:
      return create_volume(submit);
    case Command::kReleaseVolume:
      return release_volume(submit);
    default:
      return submit_by_row(submit);
  }
}

// If the outcome of a command is unknown, it may still be committed in this term, so its claims are kept.
void CommandRouter::ended(const Outcome& outcome) {
  if (static_cast<Errc>(outcome.code()) != Errc::outcome_unknown) {
    admission_.claims().release(outcome.command_id());
    demotions_.erase(outcome.command_id());
  }
  admission_.content_gate().ended(outcome);
  services_.ended(outcome);  // may start the next update of that service
}

void CommandRouter::refuse(const Submit& submit, const Refusal& why) const {
  submit.reply(refused(submit.command->id(), why));
}

template <class State, class Decide>
void CommandRouter::ask(const Submit& submit, const std::string& id, Aggregate kind, Decide decide) {
  Ask<State> asked{std::move(decide), origin_of(submit, parts_.node_id), submit.reply};
  if constexpr (std::is_constructible_v<decltype(AskAggregate::ask), Ask<State>>)
    parts_.ask({id, std::move(asked), kind});
  else
    parts_.ask(ask_object(kind, id, std::move(asked)));
}

template <class State, class Decide>
void CommandRouter::create_object(const Submit& submit, Aggregate kind, const std::string& name, const Decide& decide) {
  if (Result<void> free = admission_.claim_name(submit.command->id(), kind, name); !free)
    return refuse(submit, free.refusal());
  const State state = new_object<State>(creator_.new_id());
  creator_.create(submit, state.id(), [&](const DecideContext& context) { return decide(state, context); });
}

void CommandRouter::submit_by_row(const Submit& submit) {
  const AggregateRow& row = row_of(owner_of(*submit.command));
  if (row.decide == nullptr) return refuse(submit, refusal_without_taker(*submit.command));
  const bool creates = row.has_table() && !object_id_in(*submit.command);
  const std::string id = creates ? creator_.new_id() : object_id_in(*submit.command).value_or("");
  const auto decide = [&row, id, kept = submit.command, by = submit.caller.principal](const Object& object,
                                                                                      const DecideContext& context) {
    return row.decide(object.state(), id, *kept, {context.now, context.rng, by});
  };
  if (!creates) return ask<Object>(submit, id, row.kind, decide);
  creator_.create(submit, id, [&](const DecideContext& context) -> Result<Decision> {
    Result<Decision> decision = decide({}, context);
    if (!decision) return decision;
    const std::string& name = row.created_name(decision->events.front());
    if (Result<void> free = admission_.claim_name(submit.command->id(), row.kind, name); !free) return free.refusal();
    return decision;
  });
}

void CommandRouter::promote_service(const Submit& submit) {
  ask<Service>(submit, submit.command->promote_service().service_id(), Aggregate::service,
               [kept = submit.command](const Service& now, const DecideContext&) {
                 return canary::decide(now, kept->promote_service());
               });
}

// ---- access --------------------------------------------------------------------------------------------------------

void CommandRouter::log_access(const Submit& submit) {
  creator_.create(submit, submit.command->log_access().node_id(),
                  [&](const DecideContext&) { return access::decide(submit.command->log_access()); });
}

// The service's actor decides if specs are erased, so that no rollback comes between its check and the record.
void CommandRouter::erase_values(const Submit& submit) {
  const EraseValues& command = submit.command->erase_values();
  if (command.spec_version() == 0)
    return creator_.create(submit, command.service_id(),
                           [&](const DecideContext&) { return erasure::decide(command); });
  ask<Service>(submit, command.service_id(), Aggregate::service,
               [kept = submit.command](const Service& now, const DecideContext&) {
                 return erasure::decide(now, kept->erase_values());
               });
}

void CommandRouter::finish_erasure(const Submit& submit) {
  const FinishErasure& command = submit.command->finish_erasure();
  creator_.create(submit, command.node_id(), [&](const DecideContext&) { return erasure::decide(command); });
}

// ---- cluster -------------------------------------------------------------------------------------------------------

// Users read the revision of the joined cluster (events/views/singletons.h), and send it back with an update.
void CommandRouter::submit_to_cluster(const Submit& submit) {
  const bool founding = submit.command->has_found_cluster();
  if (!founding && !admission_.cluster()) return refuse(submit, {Errc::not_found, "the swarm is not initialized yet"});
  if (const ChangeSetting& change = submit.command->change_setting(); change.name() == settings::kTrustedLan) {
    const Result<Decision> changed = settings::decide(*admission_.cluster(), change);
    ClusterSpec spec = admission_.cluster()->spec();
    if (changed && !changed->empty()) settings::evolve(spec, changed->events.front().setting_changed());
    if (Result<void> able = changed ? admission_.check_tunnel(spec, nullptr, false) : changed.refusal(); !able)
      return refuse(submit, able.refusal());
  }
  const std::uint64_t shown = admission_.singletons().join({}, Cluster::kVolumesFieldNumber).revision();
  ask<Cluster>(submit, submit.command->found_cluster().cluster_id(), Aggregate::cluster,
               [kept = submit.command, shown](Cluster current, const DecideContext& context) {
                 if (kept->has_change_setting()) return settings::decide(current, kept->change_setting());
                 if (kept->has_found_cluster()) return cluster::decide(current, kept->found_cluster(), context);
                 current.set_revision(std::max(current.revision(), shown));
                 return cluster::decide(current, kept->update_cluster(), context);
               });
}

void CommandRouter::change_tags(const Submit& submit) {
  if (!admission_.cluster()) return refuse(submit, {Errc::not_found, "the swarm is not initialized yet"});
  ask<Cluster>(submit, {}, Aggregate::cluster,
               [kept = submit.command, by = submit.caller.principal](const Cluster& now, const DecideContext& context) {
                 return kept->has_create_tag() ? tags::decide(now, kept->create_tag(), by, context)
                                               : tags::decide(now, kept->remove_tag());
               });
}

// ---- volumes -------------------------------------------------------------------------------------------------------

// Services that own a plain volume of this name will get the new one, which can adopt the data of one node only.
void CommandRouter::create_volume(const Submit& submit) {
  if (!admission_.cluster()) return refuse(submit, {Errc::not_found, "the swarm is not initialized yet"});
  const CreateVolume& command = submit.command->create_volume();
  const std::string from_name = volume::options_of(command.spec().options()).from_volume;
  StatePtr<ClusterVolume> from;
  const std::vector<Object> all = admission_.objects(Aggregate::volume);
  for (const Object& each : all)
    if (each.name() == from_name) from = each.as<ClusterVolume>();
  if (all.size() >= volume::kVolumesMax)
    return refuse(submit, {Errc::exhausted, "a cluster has at most 1000 volumes of the driver skein"});
  std::set<std::string> homes;
  for (const VolumeHome* home : volume_homes::of_volume(*admission_.storage(), command.spec().name()))
    if (!home->node_id().empty()) homes.insert(home->node_id());
  if (homes.size() > (from_name.empty() ? 1U : 0U) || local_moves::find(*admission_.storage(), command.spec().name()))
    return refuse(submit, {Errc::conflict, "services own plain volumes named " + command.spec().name() +
                                               " that it cannot adopt; see \"skein volume owners\""});
  create_object<ClusterVolume>(
      submit, Aggregate::volume, command.spec().name(),
      [&](const ClusterVolume& state, const DecideContext&) { return volume::decide(state, command, from.get()); });
}

void CommandRouter::release_volume(const Submit& submit) {
  if (!admission_.cluster()) return refuse(submit, {Errc::not_found, "the swarm is not initialized yet"});
  const std::string& node_id = submit.command->release_volume().node_id();
  const NodePtr to = admission_.nodes()->find(node_id);
  if (!node_id.empty() && !to) return refuse(submit, {Errc::not_found, "node " + node_id + " not found"});
  const bool service_exists = std::ranges::any_of(admission_.services(), [&](const auto& entry) {
    return entry.second->spec().name() == submit.command->release_volume().service();
  });
  ask<Storage>(submit, {}, Aggregate::storage,
               [kept = submit.command, to, service_exists](const Storage& current, const DecideContext&) {
                 return volume_homes::decide(current, kept->release_volume(), to.get(), service_exists);
               });
}

// ---- nodes ---------------------------------------------------------------------------------------------------------

// Nodes decide independently of each other, so a manager that is being demoted is not counted when another one is to be
// demoted. Otherwise the last two managers could be demoted at the same time.
node::NodeFacts CommandRouter::node_facts(const std::string& id) const {
  node::NodeFacts facts;
  std::set<std::string> going;
  for (const auto& [command, node] : demotions_) going.insert(node);
  going.erase(id);
  admission_.nodes()->each([&](const NodePtr& other) {
    if (other->spec().role() == MANAGER && !going.contains(other->id())) ++facts.managers;
  });
  const PeersPtr peers = parts_.table->now();
  facts.in_raft = peers->find(id) != nullptr;
  facts.quorum_without = peers->quorum_without(id);
  return facts;
}

void CommandRouter::submit_to_node(const Submit& submit) {
  const Command& command = *submit.command;
  const std::string id = node_of(command);
  if (const NodePtr node = admission_.nodes()->find(id);
      node && node->spec().role() == WORKER && command.update_node().spec().role() == MANAGER)
    if (Result<void> able = admission_.check_can_manage(node->description()); !able)
      return refuse(submit, able.refusal());
  Result<void> has_no_data;
  if (command.has_remove_node() && !command.remove_node().force())
    for (const Object& each : admission_.objects(Aggregate::volume))
      if (has_no_data) has_no_data = volume::check_nothing_only_on(*each.as<ClusterVolume>(), id);
  const auto decide = [kept = submit.command, facts = node_facts(id), has_no_data](
                          const Node& node, const DecideContext& context) -> Result<Decision> {
    Result<Decision> decision = decide_node(node, *kept, facts, context);
    if (decision && !has_no_data) return has_no_data.refusal();
    return decision;
  };
  if (command.has_update_node() && command.update_node().spec().role() == WORKER) demotions_[command.id()] = id;
  ask<Node>(submit, id, Aggregate::node, decide);
}

// Nodes choose their own ids (runtime/identity). The id is claimed like a name, so a repeated command makes one node.
void CommandRouter::join_node(const Submit& submit) {
  const JoinNode& command = submit.command->join_node();
  const std::string& id = command.node_id();
  if (admission_.nodes()->find(id)) return submit.reply(accepted(submit.command->id(), 0, id));
  if (admission_.was_removed(id))
    return refuse(
        submit, {Errc::removed,
                 "node " + id + " was removed from the swarm; run \"docker swarm leave\" on it before joining again"});
  if (Result<void> able = admission_.check_can_manage(command.description()); !able && command.role() == MANAGER)
    return refuse(submit, able.refusal());
  if (admission_.cluster()) {
    const auto joining = std::make_shared<Node>();
    *joining->mutable_description() = command.description();
    joining->mutable_status()->set_addr(command.addr());
    if (Result<void> able = admission_.check_tunnel(admission_.cluster()->spec(), joining, false); !able)
      return refuse(submit, able.refusal());
  }
  if (Result<void> free = admission_.claim_name(submit.command->id(), Aggregate::node, id); !free)
    return refuse(submit, free.refusal());
  creator_.create(submit, id, [&](const DecideContext& context) { return node::decide(Node{}, command, context); });
}

// ---- networks ------------------------------------------------------------------------------------------------------

void CommandRouter::create_network(const Submit& submit) {
  const CreateNetwork& command = submit.command->create_network();
  if (admission_.cluster() && network::is_encrypted(command.spec()))
    if (Result<void> able = admission_.check_tunnel(admission_.cluster()->spec(), nullptr, true); !able)
      return refuse(submit, able.refusal());
  const auto decide = [&](const Network& network, const DecideContext& context) {
    Result<Decision> decision = network::decide(network, command, admission_.network_facts(), context);
    if (decision) admission_.claims().found_network(submit.command->id(), decision->events.front().network_created());
    return decision;
  };
  create_object<Network>(submit, Aggregate::network, command.spec().name(), decide);
}

// The claim keeps new users away while the View is read.
void CommandRouter::remove_network(const Submit& submit) {
  const std::string& id = submit.command->remove_network().network_id();
  const network::NetworkUse known = admission_.use_of_network(id);
  admission_.claims().remove(submit.command->id(), id);
  const auto ask = [this, submit, id](const network::NetworkUse& use) {
    this->ask<Network>(submit, id, Aggregate::network,
                       [kept = submit.command, use](const Network& state, const DecideContext& context) {
                         return network::decide(state, kept->remove_network(), use, context);
                       });
  };
  if (!known.services.empty() || !known.tasks.empty()) return ask(known);
  parts_.read([self = parts_.self, term = parts_.log.term, id, ask](const View& view) {
    network::NetworkUse use;
    use.tasks = plan::outdated_users_of_network(view, id);
    caf::anon_send(self, Resume{term, [ask, use] { ask(use); }});
  });
}

void CommandRouter::follow(const FoldedRecord& record) {
  files_.follow(record);
  upgrade_.follow(record.record->index());
}

}  // namespace skein
