#include "actors/leader/leader_actors.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/exit_reason.hpp>
#include <caf/local_actor.hpp>
#include <caf/send.hpp>

#include "actors/base/aggregate_writer.h"
#include "actors/base/assignment_set.h"
#include "actors/base/origin.h"
#include "actors/leader/node_actor.h"
#include "actors/leader/service_actor.h"
#include "actors/plan/node/swarm_news.h"
#include "events/base/check.h"
#include "events/base/indexed_id_map.h"
#include "events/domain/cluster.h"
#include "events/domain/service.h"
#include "events/domain/stamp.h"
#include "events/domain/tags.h"
#include "events/domain/task.h"
#include "events/domain/task_state.h"
#include "events/domain/trusted_roots.h"

namespace skein {
namespace {

template <class State>
std::shared_ptr<SpareActors<State>> new_spares(const GroupArgs& args) {
  return std::make_shared<SpareActors<State>>(AggregateArgs{args.log, args.world});
}

template <class Handle>
void end_actor(const Handle& handle) {
  caf::anon_send_exit(handle, caf::exit_reason::user_shutdown);
}

}  // namespace

LeaderActors::LeaderActors(caf::local_actor& parent, GroupArgs args)
    : parent_{parent},
      args_{std::move(args)},
      term_{args_.seed->term},
      admission_{*args_.seed},
      task_spares_{new_spares<Task>(args_)},
      object_pool_{parent_, PassivationSink{args_.self}, new_spares<Object>(args_)} {
  read_ = args_.seed->read;
  index_ = args_.seed->index.value();
  if (admission_.cluster()) send_value_policy();
  root_change_.follow(admission_.cluster(), args_.seed->nodes);
  term_actors_.emplace(TermStart{parent_, args_.node_id, args_.world, args_.log, args_.self, args_.table, args_.seed});
  images_.emplace(command_parts(), args_.seed->service_images);
  commands_.emplace(command_parts(), admission_);
  tell_nodes();
  start_services();
  start_nodes();
  args_.seed.reset();
  finish_root_change(0);
}

LeaderActors::~LeaderActors() {
  for (const auto& [id, actor] : node_actors_) end_actor(actor);
  for (const auto& [id, actor] : service_actors_) end_actor(actor);
  object_pool_.end();
}

CommandParts LeaderActors::command_parts() {
  return {args_.node_id,
          args_.world,
          args_.log,
          args_.self,
          term_actors_->handles().networks,
          args_.table,
          args_.last_ticket,
          [this](const AskAggregate& asked) { ask(asked); },
          [this](const std::string& id) {
            const auto actor = service_actors_.find(id);
            return actor == service_actors_.end() ? ServiceActor{} : actor->second;
          },
          read_};
}

// ---- starting ------------------------------------------------------------------------------------------------------

void LeaderActors::start_services() {
  std::map<std::string, std::vector<std::pair<TaskPtr, SpecPtr>>> tasks;
  for (const ServicePtr& service : args_.seed->services) node_subscribers_.set_service(*service, false);
  for (const auto& item : args_.seed->tasks) {
    tasks[item.first->service_id()].push_back(item);
    node_subscribers_.set_task(*item.first, false);
  }
  for (const ServicePtr& service : args_.seed->services) {
    start_service(service->id(), service, std::move(tasks[service->id()]));
    tasks.erase(service->id());
  }
  for (auto& [id, left] : tasks) start_service(id, nullptr, std::move(left));  // removed, not yet cleaned up
}

void LeaderActors::start_service(const std::string& id, ServicePtr service,
                                 std::vector<std::pair<TaskPtr, SpecPtr>> tasks) {
  // The service's actor calls it; `this` is used only on leadership's thread, and only in this term.
  const auto ask_reported = [this, leadership = args_.self, term = term_](std::set<std::string> node_ids,
                                                                          std::function<void(bool)> answer) {
    caf::anon_send(leadership, Resume{term, [this, node_ids = std::move(node_ids), answer = std::move(answer)] {
                                        answer(have_reported(node_ids));
                                      }});
  };
  service_actors_[id] =
      spawn_service(parent_, {id, std::move(service), std::move(tasks), admission_.nodes(), args_.log, args_.world,
                              ServiceParent{args_.self}, args_.node_id, read_, args_.seed == nullptr,
                              term_actors_->handles().turns, task_spares_, ask_reported});
}

TaskForNode LeaderActors::for_node(const TaskPtr& task, const SpecPtr& spec, bool removed) const {
  if (removed) return {task, spec, true, {}};
  TaskForNode item = with_files(
      task, spec, [&](const std::string& id) { return admission_.file(Aggregate::secret, id); },
      [&](const std::string& id) { return admission_.file(Aggregate::config, id); });
  item = with_volume_homes(images_->with_adopted_image(std::move(item)), admission_.cluster(), *admission_.storage());
  return with_node_networks(std::move(item), [&](const std::string& id) { return admission_.network(id); });
}

void LeaderActors::start_nodes() {
  IndexedIdMap<std::vector<TaskForNode>> tasks;
  for (const auto& [task, spec] : args_.seed->tasks)
    if (!task->node_id().empty()) tasks[task->node_id()].push_back(for_node(task, spec, false));
  admission_.nodes()->each([&](const NodePtr& node) {
    start_node(node, std::move(tasks[node->id()]));
    tasks.erase(node->id());
  });
  for (const auto& [id, left] : tasks)
    for (const TaskForNode& item : left) orphan(item.task);
}

void LeaderActors::start_node(const NodePtr& node, std::vector<TaskForNode> tasks) {
  // The last leader, most likely: nobody else had a session with its agent, and would notice.
  const PeersPtr peers = args_.table->now();
  const PeerNow* const peer = peers->find(node->id());
  const bool self = node->id() == args_.node_id;
  const bool hung_up = peer != nullptr && !peer->reachable && !self;
  // What the log says of it was found out by managers before --force-new-cluster.
  const bool unheard = node->revision() < peers->epoch_began.value() && !self;
  const TermHandles& others = term_actors_->handles();
  node_actors_[node->id()] =
      spawn_node(parent_, {node, std::move(tasks), facts_, args_.restart_grace_ns, args_.log, args_.world,
                           NodeRouter{args_.self}, others.networks, term_, read_, hung_up, others.watch, others.catalog,
                           unheard, VolumeListener{others.scheduler}, others.routes, args_.self});
  if (self) caf::anon_send(args_.agent, LookForLeader{term_});
}

// What every node is to know of the swarm, if it changed.
void LeaderActors::tell_nodes() {
  std::vector<NodePtr> nodes;
  admission_.nodes()->each([&](const NodePtr& node) { nodes.push_back(node); });
  // After a new beginning the log may still have managers that it goes on without; nobody is to ask those.
  const PeersPtr peers = args_.table->now();
  if (peers->find(args_.node_id) != nullptr)
    std::erase_if(nodes, [&](const NodePtr& node) { return peers->find(node->id()) == nullptr; });
  SwarmFacts facts{plan::news_of_managers(nodes, args_.node_id), plan::kHeartbeatDefault_ns, {}};
  facts.news.set_term(term_.value());
  if (const ClusterPtr& cluster = admission_.cluster()) {
    facts.news.set_root_ca_cert_pem(trusted_roots(*cluster));
    facts.news.set_cert_issuer_public_key(cluster->root_rotation().tls().cert_issuer_public_key());
    *facts.news.mutable_access_tokens() = admission_.singletons().get<AccessTokens>()->access_tokens();
    *facts.news.mutable_output_erasures() = admission_.singletons().get<Erasures>()->outputs();
    for (OutputErasure& order : *facts.news.mutable_output_erasures()) order.clear_nodes();
    if (cluster->spec().dispatcher_heartbeat_ns() > 0) facts.heartbeat_ns = cluster->spec().dispatcher_heartbeat_ns();
    facts.default_log = cluster->spec().default_log_driver();
    *facts.news.mutable_image_retention() = tags::image_retention(*cluster);
  }
  if (facts_ && same(facts.news, facts_->news) && facts.heartbeat_ns == facts_->heartbeat_ns &&
      same(facts.default_log, facts_->default_log))
    return;
  facts_ = std::make_shared<const SwarmFacts>(std::move(facts));
  for (const auto& [id, actor] : node_actors_) caf::anon_send(actor, SwarmChanged{facts_});
}

// Its node is gone for good, and nobody else would ever report its end.
void LeaderActors::orphan(const TaskPtr& task) {
  if (is_terminal(task->status().state())) return;
  ask(AskTask{task->service_id(),
              task->id(),
              {[](const Task& now, const DecideContext& context) {
                 return task::orphan(now, "node was removed from the swarm", context);
               },
               own_origin("orchestrator", args_.node_id, {Cause::NODE_REMOVED, task->node_id(), 0, index_}),
               {}}});
}

// ---- sessions ------------------------------------------------------------------------------------------------------

void LeaderActors::attend(const Attends& attends) {
  const auto node = node_actors_.find(attends.node_id);
  if (node != node_actors_.end()) {
    sessions_.open(attends.node_id, attends.session, args_.world->clock->steady_ns());
    return caf::anon_send(node->second, attends);
  }
  if (!admission_.cluster()) return attends.answers->end({Errc::unavailable, "the swarm is not initialized yet"});
  if (admission_.was_removed(attends.node_id))
    return attends.answers->end({Errc::removed, "this node was removed from the swarm"});
  // A leader that others have left behind may not know of a newcomer: no reason to end its tasks. The wire, which knows
  // the node's certificate, can tell (runtime/wire/swarm_services.cpp).
  attends.answers->end({Errc::not_found, "unknown node " + attends.node_id});
}

void LeaderActors::on_node_said(NodeSaid said) {
  said.arrived_ns = args_.world->clock->now().ns;
  if (const auto& problems = term_actors_->handles().problems; problems && said.message->has_problems())
    caf::anon_send(problems, said);
  if (said.message->has_paths()) caf::anon_send(term_actors_->handles().paths, said);
  if (const auto node = node_actors_.find(said.node_id); node != node_actors_.end())
    caf::anon_send(node->second, std::move(said));
}

bool LeaderActors::have_reported(const std::set<std::string>& node_ids) const {
  return std::ranges::all_of(node_ids, [this, now_ns = args_.world->clock->steady_ns()](const std::string& id) {
    const NodePtr node = admission_.nodes()->find(id);
    return node && node->status().state() == NodeStatus::READY && sessions_.has_reported(id, now_ns);
  });
}

void LeaderActors::on_node_hung_up(const NodeHungUp& hung_up) {
  sessions_.close(hung_up.node_id, hung_up.session);
  if (const auto node = node_actors_.find(hung_up.node_id); node != node_actors_.end())
    caf::anon_send(node->second, hung_up);
}

void LeaderActors::on_image_seen(const ImageSeen& seen) {
  if (admission_.service(seen.service_id)) images_->on_image_seen(seen);
}

void LeaderActors::forward(const ReadLogsOf& read) {
  const auto node = node_actors_.find(read.order.node_id());
  if (node != node_actors_.end()) return caf::anon_send(node->second, read);
  auto lines = std::make_shared<wire::LogLines>();
  lines->set_order_id(read.order.id());
  lines->set_end(true);
  lines->set_error("node " + read.order.node_id() + " is not available");
  caf::anon_send(read.reader, LogsRead{std::move(lines)});
}

void LeaderActors::forward(const LogCreditFor& credit) {
  if (const auto node = node_actors_.find(credit.node_id); node != node_actors_.end())
    caf::anon_send(node->second, credit);
}

// ---- commands ------------------------------------------------------------------------------------------------------

void LeaderActors::submit(const Submit& submit) {
  if (!term_actors_->take(submit)) commands_->submit(submit);
}

// An actor whose service is gone may still be asked for an update that waited for virtual IPs.
void LeaderActors::ended(const Outcome& outcome) {
  commands_->ended(outcome);
  for (const std::string& id : std::exchange(gone_services_, {})) service_gone({id});
}

void LeaderActors::on_traffic_counted(const TrafficCounted& counted) {
  if (const auto service = service_actors_.find(counted.service_id); service != service_actors_.end())
    caf::anon_send(service->second, counted);
}

void LeaderActors::ask(AskTask ask) {
  const auto service = service_actors_.find(ask.service_id);
  if (service != service_actors_.end()) {
    caf::anon_send(service->second, std::move(ask));
  } else if (ask.ask.reply) {
    ask.ask.reply(refused(ask.ask.origin.command_id(), {Errc::not_found, "task " + ask.task_id + " not found"}));
  }
}

void LeaderActors::ask(const AskAggregate& ask) {
  const auto absent = [&](const Reply& reply, const Origin& origin, const char* word) {
    if (reply) reply(refused(origin.command_id(), {Errc::not_found, std::string{word} + " " + ask.id + " not found"}));
  };
  if (const auto* node = std::get_if<Ask<Node>>(&ask.ask)) {
    const auto actor = node_actors_.find(ask.id);
    if (actor == node_actors_.end()) return absent(node->reply, node->origin, "node");
    caf::anon_send(actor->second, *node);
  } else if (const auto* service = std::get_if<Ask<Service>>(&ask.ask)) {
    const auto actor = service_actors_.find(ask.id);
    if (actor == service_actors_.end()) return absent(service->reply, service->origin, "service");
    caf::anon_send(actor->second, *service);
  } else {
    const auto& other = std::get<Ask<Object>>(ask.ask);
    Object state = admission_.object(ask.kind, ask.id);
    if (!state && ask.kind == Aggregate::cluster && !ask.id.empty())  // to be founded
      state = {ask.kind, std::make_shared<const Cluster>(new_object<Cluster>(ask.id))};
    if (!state) return absent(other.reply, other.origin, aggregate_name(ask.kind));
    object_pool_.ask(key_in_pool(state), std::make_shared<const Object>(state), other);
  }
}

void LeaderActors::passivated(const Passivated& actor) { object_pool_.passivated(actor); }

void LeaderActors::offers(const ManagerOffer& offer) { caf::anon_send(term_actors_->handles().membership, offer); }

void LeaderActors::service_gone(const ServiceGone& gone) {
  if (commands_->services().is_updating(gone.service_id)) return void(gone_services_.insert(gone.service_id));
  const auto actor = service_actors_.find(gone.service_id);
  if (actor == service_actors_.end()) return;
  end_actor(actor->second);
  service_actors_.erase(actor);
}

// ---- following -----------------------------------------------------------------------------------------------------

void LeaderActors::follow(const FoldedRecord& record) {
  index_ = record.record->index();
  for (const FoldedChange& change : record.changes) follow(change);
  for (const Event& event : record.record->events()) {
    admission_.follow_log_level(event);
    if (const VolumeLeftBehind& left = event.volume_left_behind(); event.has_volume_left_behind())
      spdlog::warn("volumes: data is left behind volume={:?} service={} node={:?}", left.volume(), left.service(),
                   left.hostname());
  }
  commands_->follow(record);
}

void LeaderActors::follow(const FoldedChange& folded) {
  const Change& change = folded.change;
  const NodePtr node_before = change.kind == Aggregate::node ? admission_.nodes()->find(change.id) : nullptr;
  admission_.follow(change);
  if (change.kind == Aggregate::cluster) follow_cluster();
  if (change.kind == Aggregate::value_key) send_value_policy();
  if (change.kind == Aggregate::access_tokens || change.kind == Aggregate::erasures) tell_nodes();
  if (change.kind == Aggregate::node) follow_node(change, node_before);
  if (change.kind == Aggregate::service) follow_service(change);
  if (change.kind == Aggregate::task) follow_task(folded);
}

// Asked more than once before it is logged, it changes nothing the second time.
void LeaderActors::finish_root_change(std::uint64_t cause) {
  if (!root_change_.complete()) return;
  ask(ask_cluster({[](const Cluster& state, const DecideContext&) { return cluster::finish_root_rotation(state); },
                   own_origin("certificates", args_.node_id, cause),
                   {}}));
}

void LeaderActors::follow_cluster() {
  const ClusterPtr& cluster = admission_.cluster();
  std::vector<NodePtr> nodes;
  if (cluster->has_root_rotation()) admission_.nodes()->each([&](const NodePtr& node) { nodes.push_back(node); });
  root_change_.follow(cluster, nodes);
  finish_root_change(cluster->revision());
  tell_nodes();
  send_value_policy();
}

void LeaderActors::send_value_policy() const {
  const std::string& key = admission_.singletons().get<HiddenValuesKey>()->value_key_payload();
  caf::anon_send(args_.log.actor, ValuePolicy{admission_.cluster(), key, admission_.storage()->has_backup(), term_});
}

void LeaderActors::follow_node(const Change& change, const NodePtr& before) {
  const NodePtr& node = std::get<NodePtr>(change.state);
  root_change_.follow(*node, change.removed);
  finish_root_change(node->revision());
  const auto actor = node_actors_.find(change.id);
  if (change.removed && actor != node_actors_.end()) {
    caf::anon_send(actor->second, StateChanged<Node>{node, true, index_});  // it ends itself
    node_actors_.erase(actor);
  } else if (!change.removed && actor != node_actors_.end()) {
    caf::anon_send(actor->second, StateChanged<Node>{node, false});
  } else if (!change.removed) {
    start_node(node, {});
  }
  if (before ? before->role() != node->role() || !same(before->manager(), node->manager()) : node->role() == MANAGER)
    tell_nodes();
  const NodesChanged told{admission_.nodes(), change.id, index_};
  for (const std::string& id : node_subscribers_.node_changed(change.id)) caf::anon_send(service_actors_.at(id), told);
}

// Before a change of the service or of its tasks, after which other nodes may concern it.
void LeaderActors::refresh_nodes(const std::string& service_id, const ServiceActor& actor) {
  if (node_subscribers_.catch_up(service_id)) caf::anon_send(actor, NodesChanged{admission_.nodes(), {}, index_});
}

void LeaderActors::follow_service(const Change& change) {
  if (change.removed) images_->service_gone(change.id);
  const StateChanged<Service> told{std::get<ServicePtr>(change.state), change.removed, index_};
  node_subscribers_.set_service(*told.state, change.removed);
  const auto actor = service_actors_.find(change.id);
  if (actor != service_actors_.end()) {
    refresh_nodes(change.id, actor->second);
    caf::anon_send(actor->second, told);
  } else if (!change.removed) {
    start_service(change.id, told.state, {});
  }
}

void LeaderActors::follow_task(const FoldedChange& folded) {
  const TaskPtr& task = std::get<TaskPtr>(folded.change.state);
  const TaskChanged told{task, folded.spec, folded.change.removed};
  node_subscribers_.task_changed(*task, told.removed);
  if (const auto service = service_actors_.find(task->service_id()); service != service_actors_.end()) {
    refresh_nodes(service->first, service->second);
    caf::anon_send(service->second, told);
  }
  if (task->node_id().empty()) return;
  if (const auto node = node_actors_.find(task->node_id()); node != node_actors_.end()) {
    caf::anon_send(node->second, for_node(task, folded.spec, folded.change.removed));
  } else if (!folded.change.removed) {
    orphan(task);
  }
}

}  // namespace skein
