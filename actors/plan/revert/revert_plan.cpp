#include "actors/plan/revert/revert_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "actors/plan/revert/revert_check.h"
#include "actors/plan/revert/revert_planner.h"
#include "events/domain/network.h"
#include "events/domain/network_plan.h"
#include "events/domain/settings.h"
#include "events/domain/stamp.h"

namespace skein::plan {
namespace {

// Whether `present` has the subnet, the VXLAN id or the role that `wanted` asks for.
bool is_in_the_way(const Network& present, const NetworkSpec& wanted, const Cluster& cluster) {
  if (present.spec().ingress() && wanted.ingress()) return true;
  network::NetworkFacts facts;
  facts.default_pool.assign(cluster.default_addr_pool().begin(), cluster.default_addr_pool().end());
  facts.subnet_size = cluster.subnet_size();
  facts.used_vnis.push_back(present.vni());
  for (const IpamConfig& ipam : present.ipam()) facts.used_subnets.push_back(ipam.subnet());
  return !network::plan_subnets(wanted, facts) || !network::plan_vni(wanted, facts);
}

FileSpec without_labels_and_content(FileSpec spec) {
  spec.clear_labels();
  spec.clear_payload();
  spec.clear_payload_size();
  return spec;
}

int rank_in_plan(const RevertItem& item) {
  const Aggregate kind = name_of_part(item.part()).first;
  return kind == Aggregate::node ? 2 : kind == Aggregate::service ? 1 : 0;
}

}  // namespace

template <class Ptr>
void RevertPlanner::select(Aggregate kind, const RevertState::ByName<Ptr>& past, const RevertState::ByName<Ptr>& now) {
  for (const auto& [name, object] : past) {
    if (!scope_.has({kind, name}, object->spec().labels())) continue;
    const Ptr present = object_named(now, name);
    const bool is_file = kind == Aggregate::secret || kind == Aggregate::config;
    if (!present || present->id() == object->id() || scope_.has({kind, name}, present->spec().labels()))
      selected_.insert({kind, name});
    else if (!is_file || !options_.current_secrets)
      draft_.refusals.push_back(
          fmt::format("the name of {} {} is taken by one that is not part of the stack", aggregate_name(kind), name));
  }
  for (const auto& [name, object] : now)
    if (scope_.has({kind, name}, object->spec().labels())) selected_.insert({kind, name});
}

bool RevertPlanner::exists(const ObjectName& object) const {
  const auto& [kind, name] = object;
  return kind == Aggregate::network ? now_.networks.contains(name) : now_.files(kind).contains(name);
}

void RevertPlanner::select_dependencies() {
  const NetworkPtr missing_ingress = now_.ingress() ? nullptr : past_.ingress();
  for (const auto& [name, service] : past_.services) {
    if (!selected_.contains({Aggregate::service, name})) continue;
    for (const ObjectName& object : objects_used_by(past_, past_.portable(service->spec()), missing_ingress))
      if (!exists(object) && selected_.insert(object).second) needed_by_[object] = name;
  }
}

RevertItem& RevertPlanner::add_item(const ObjectName& object, RevertPart::Action action) {
  RevertItem& item = items_[object];
  item.mutable_part()->set_kind(aggregate_name(object.first));
  item.mutable_part()->set_name(object.second);
  item.mutable_part()->set_action(action);
  if (const auto service = needed_by_.find(object); service != needed_by_.end())
    item.add_notes("service " + service->second + " needs it");
  return item;
}

void RevertPlanner::add_fields(RevertItem& item, const google::protobuf::Message& now,
                               const google::protobuf::Message& past) const {
  for (FieldChange& change : compare_specs(now, past, options_.compare)) *item.add_fields() = std::move(change);
}

bool RevertPlanner::has_action(const ObjectName& object, RevertPart::Action action) const {
  const auto item = items_.find(object);
  return item != items_.end() && item->second.part().action() == action;
}

void RevertPlanner::plan_network(const std::string& name) {
  const ObjectName object{Aggregate::network, name};
  const NetworkPtr past = object_named(past_.networks, name), now = object_named(now_.networks, name);
  if (!past && !now) return;
  if (!past || !now) return void(add_item(object, past ? RevertPart::CREATE : RevertPart::REMOVE));
  if (same(past->spec(), now->spec())) return;
  add_fields(add_item(object, RevertPart::REPLACE), now->spec(), past->spec());
  removed_first_.insert(object);
}

void RevertPlanner::find_networks_in_the_way() {
  std::vector<NetworkPtr> demanding;  // the others get a free subnet and VXLAN id
  for (const auto& [name, network] : past_.networks) {
    const NetworkSpec& spec = network->spec();
    const bool demands = spec.ingress() || !spec.ipam().empty() || !spec.driver_options().empty();
    if (demands && spec.driver() == network::kOverlay && items_.contains({Aggregate::network, name}))
      demanding.push_back(network);
  }
  for (const auto& [name, present] : now_.networks) {
    const Network& network = *present;
    const auto blocks = [&](const NetworkPtr& wanted) { return is_in_the_way(network, wanted->spec(), *now_.cluster); };
    if (has_action({Aggregate::network, name}, RevertPart::REMOVE) && std::ranges::any_of(demanding, blocks))
      removed_first_.insert({Aggregate::network, name});
  }
}

// The same data has another digest each time that it is sent, so digests alone would restart tasks for nothing.
bool RevertPlanner::is_same_data(const std::string& one, const std::string& other) const {
  return one == other || (options_.same_content && options_.same_content(one, other));
}

std::string RevertPlanner::content_for(const ObjectName& object, const std::string& past_content) const {
  const FilePtr now = object_named(now_.files(object.first), object.second);
  const bool stays = now && (options_.current_secrets || is_same_data(past_content, now->spec().payload()));
  return stays ? now->spec().payload() : past_content;
}

void RevertPlanner::plan_file(const ObjectName& object) {
  const auto& [kind, name] = object;
  const FilePtr past = object_named(past_.files(kind), name), now = object_named(now_.files(kind), name);
  if (!past && !now) return;
  if (!now) return void(add_item(object, RevertPart::CREATE));
  const bool keeps = settings::is_on(now_.cluster->spec(), settings::kSecretsKeep);
  constexpr const char* kDestroyed = "its present content is destroyed, because the setting secrets.keep is off";
  if (!past) {
    RevertItem& item = add_item(object, RevertPart::REMOVE);
    if (!keeps) item.add_notes(kDestroyed);
    return;
  }
  FileSpec wanted = past->spec();
  wanted.set_payload(content_for(object, wanted.payload()));
  if (wanted.payload() == now->spec().payload()) wanted.set_payload_size(now->spec().payload_size());
  if (same(wanted, now->spec())) return;
  const bool stays = same(without_labels_and_content(wanted), without_labels_and_content(now->spec()));
  RevertItem& item = add_item(object, stays ? RevertPart::UPDATE : RevertPart::REPLACE);
  add_fields(item, now->spec(), wanted);
  if (stays && wanted.payload() == now->spec().payload()) return;
  (stays ? restored_ : removed_first_).insert(object);
  if (!keeps) item.add_notes(kDestroyed);
}

void RevertPlanner::note_other_users() {
  for (const ObjectName& file : restored_)
    for (const std::string& service : users_[file])
      if (!selected_.contains({Aggregate::service, service}))
        items_[file].add_notes("service " + service + " uses it too, and gets the old content");
}

void RevertPlanner::plan_node(const std::string& id) {
  const NodePtr past = object_named(past_.nodes, id), now = object_named(now_.nodes, id);
  if (past && !now)
    draft_.warnings.push_back("Node " + past->description().hostname() + " was removed; it is not readmitted.");
  if (!past || !now) return;
  NodeSpec wanted = now->spec();
  *wanted.mutable_labels() = past->spec().labels();
  wanted.set_availability(past->spec().availability());
  if (past->spec().role() != now->spec().role())
    draft_.warnings.push_back("Node " + now->description().hostname() + " had another role; it keeps its present one.");
  if (same(wanted, now->spec())) return;
  RevertItem& item = add_item({Aggregate::node, id}, RevertPart::UPDATE);
  item.mutable_part()->set_name(now->description().hostname());
  item.mutable_part()->set_node_id(id);
  add_fields(item, now->spec(), wanted);
}

RevertDraft RevertPlanner::run() {
  select(Aggregate::network, past_.networks, now_.networks);
  select(Aggregate::secret, past_.secrets, now_.secrets);
  select(Aggregate::config, past_.configs, now_.configs);
  select(Aggregate::service, past_.services, now_.services);
  select(Aggregate::node, past_.nodes, now_.nodes);
  select_dependencies();
  users_ = users_of_objects(now_);
  for (const ObjectName& object : selected_) {
    if (object.first == Aggregate::network) plan_network(object.second);
    if (object.first == Aggregate::secret || object.first == Aggregate::config) plan_file(object);
    if (object.first == Aggregate::node) plan_node(object.second);
  }
  find_networks_in_the_way();
  for (const auto& [name, service] : past_.services)
    if (selected_.contains({Aggregate::service, name})) find_older_contents(*service);
  for (const auto& [kind, name] : selected_)
    if (kind == Aggregate::service) plan_service(name);
  note_other_users();
  order_steps();
  for (std::string& refusal : check_steps(now_, draft_.steps)) draft_.refusals.push_back(std::move(refusal));
  for (auto& [object, item] : items_) draft_.items.push_back(std::move(item));
  std::ranges::stable_sort(draft_.items, {}, rank_in_plan);
  return std::move(draft_);
}

RevertDraft plan_revert(const RevertState& past, const RevertState& now, const RevertScope& scope,
                        const RevertOptions& options) {
  return RevertPlanner{past, now, scope, options}.run();
}

ObjectName name_of_part(const RevertPart& part) {
  const AggregateRow* row = aggregate_named(part.kind());
  return {row != nullptr ? row->kind : Aggregate::unknown, part.node_id().empty() ? part.name() : part.node_id()};
}

}  // namespace skein::plan
