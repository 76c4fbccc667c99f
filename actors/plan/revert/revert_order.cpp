#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "actors/plan/revert/revert_planner.h"
#include "events/domain/service.h"
#include "events/domain/spec/route_labels.h"

namespace skein::plan {
namespace {

// The key of a service in the planner's PortTable.
std::string port_holder(const std::string& service_name) { return "service " + service_name; }

bool is_chosen_by_cluster(const PortConfig& wish) {
  return wish.published_port() == 0 && wish.publish_mode() == PortConfig::INGRESS;
}

// An endpoint has its ports in the order of its spec.
bool has_old_port(const Endpoint& endpoint, const Endpoint& old, int position) {
  return position >= old.ports_size() ||
         endpoint.ports(position).published_port() == old.ports(position).published_port();
}

template <class Body>
void fill_service_command(Body& body, const ServiceSpec& spec, const Endpoint& endpoint) {
  *body.mutable_spec() = spec;
  body.set_keeps_contents(true);
  body.set_skips_run(service::is_job(spec));
  for (int i = 0; i < endpoint.ports_size(); ++i)
    if (is_chosen_by_cluster(spec.endpoint().ports(i))) *body.add_preferred_ports() = endpoint.ports(i);
}

template <class Restore>
void fill_restore(Restore& restore, FileSpec spec, const std::string& content) {
  spec.clear_payload();
  spec.clear_payload_size();
  *restore.mutable_spec() = std::move(spec);
  restore.set_content(content);
}

}  // namespace

RevertStep& RevertPlanner::add_step(const std::string& name, const std::string& object_id, std::string expected) {
  RevertStep& step = draft_.steps.emplace_back();
  step.set_name(name);
  step.set_object_id(object_id);
  step.set_expected(std::move(expected));
  return step;
}

void RevertPlanner::add_removal(const ObjectName& object) {
  const auto& [kind, name] = object;
  if (kind == Aggregate::service) {
    const Service& service = *now_.services.at(name);
    Command& command = *add_step(name, service.id(), spec_hash(service.spec())).mutable_command();
    return command.mutable_remove_service()->set_service_id(service.id());
  }
  if (kind == Aggregate::network) {
    const std::string& id = now_.networks.at(name)->id();
    add_step(name, id, {}).mutable_command()->mutable_remove_network()->set_network_id(id);
  } else {
    const File& file = *now_.files(kind).at(name);
    Command& command = *add_step(name, file.id(), spec_hash(file.spec())).mutable_command();
    kind == Aggregate::secret ? command.mutable_remove_secret()->set_secret_id(file.id())
                              : command.mutable_remove_config()->set_config_id(file.id());
  }
  for (const std::string& user : users_[object]) draft_.steps.back().add_awaited_services(now_.services.at(user)->id());
}

// Networks that name a subnet or a VXLAN id come first, so that no other one is given it.
void RevertPlanner::add_network_creations() {
  std::vector<const NetworkSpec*> specs;
  for (const auto& [name, network] : past_.networks)
    if (items_.contains({Aggregate::network, name})) specs.push_back(&network->spec());
  std::ranges::stable_sort(specs, {}, [](const NetworkSpec* spec) {
    return std::pair{spec->ipam().empty(), spec->driver_options().empty()};
  });
  for (const NetworkSpec* spec : specs)
    *add_step(spec->name(), {}, {}).mutable_command()->mutable_create_network()->mutable_spec() = *spec;
}

void RevertPlanner::add_file_step(const ObjectName& object) {
  const auto& [kind, name] = object;
  const bool secret = kind == Aggregate::secret;
  const FileSpec& past = past_.files(kind).at(name)->spec();
  const FilePtr now = has_action(object, RevertPart::UPDATE) ? now_.files(kind).at(name) : nullptr;
  std::string id = now ? now->id() : std::string{};
  std::string expected = now ? spec_hash(now->spec()) : std::string{};
  if (now && !restored_.contains(object)) {
    Command& command = *add_step(name, id, expected).mutable_command();
    FileSpec spec = now->spec();
    *spec.mutable_labels() = past.labels();
    secret ? command.mutable_relabel_secret()->set_secret_id(id) : command.mutable_relabel_config()->set_config_id(id);
    *(secret ? command.mutable_relabel_secret()->mutable_spec() : command.mutable_relabel_config()->mutable_spec()) =
        std::move(spec);
    return;
  }
  std::vector<std::string> contents{older_contents_[object].begin(), older_contents_[object].end()};
  contents.push_back(content_for(object, past.payload()));
  for (const std::string& content : contents) {
    Command& command = *add_step(name, id, std::exchange(expected, {})).mutable_command();
    secret ? command.mutable_restore_secret()->set_secret_id(id) : command.mutable_restore_config()->set_config_id(id);
    secret ? fill_restore(*command.mutable_restore_secret(), past, content)
           : fill_restore(*command.mutable_restore_config(), past, content);
    if (id.empty()) id = kCreatedEarlier;
  }
}

void RevertPlanner::add_service_command(const ServiceTarget& target, const ServiceSpec& spec, const Endpoint& endpoint,
                                        PortTable& ports) {
  const std::string& name = spec.name();
  ports.hold(port_holder(name), name, endpoint);
  places_.hold(name, {&spec});
  if (!target.updated)
    return fill_service_command(*add_step(name, {}, {}).mutable_command()->mutable_create_service(), spec, endpoint);
  const std::string& id = target.updated->id();
  const std::string expected = stepped_.insert(name).second ? spec_hash(target.updated->spec()) : std::string{};
  UpdateService& update = *add_step(name, id, expected).mutable_command()->mutable_update_service();
  update.set_service_id(id);
  update.set_skips_canary(!target.is_canary);
  fill_service_command(update, spec, endpoint);
}

// False: one of the ports or routes that it had is taken, perhaps only until another service was updated.
bool RevertPlanner::add_with_old_ports(const ServiceTarget& target, PortTable& ports) {
  const Endpoint& old = target.past->endpoint();
  const Result<Endpoint> endpoint = ports.resolve(port_holder(target.spec.name()), target.spec.endpoint(), old);
  if (!endpoint || !places_.check(target.spec.name(), target.spec)) return false;
  for (int i = 0; i < endpoint->ports_size(); ++i)
    if (!has_old_port(*endpoint, old, i)) return false;
  add_service_command(target, target.spec, *endpoint, ports);
  return true;
}

// If its spec names a port that is taken, check_steps() says so.
void RevertPlanner::add_with_free_ports(const ServiceTarget& target, PortTable& ports) {
  const std::string& name = target.spec.name();
  Endpoint preferred = target.past->endpoint();
  if (target.updated) preferred.mutable_ports()->MergeFrom(target.updated->endpoint().ports());
  const Result<Endpoint> chosen = ports.resolve(port_holder(name), target.spec.endpoint(), preferred);
  const Endpoint endpoint = chosen ? *chosen : Endpoint{};
  for (int i = 0; i < endpoint.ports_size(); ++i)
    if (!has_old_port(endpoint, target.past->endpoint(), i))
      items_[{Aggregate::service, name}].add_notes(fmt::format("it gets the published port {}, because {} is taken",
                                                               endpoint.ports(i).published_port(),
                                                               preferred.ports(i).published_port()));
  add_service_command(target, target.spec, endpoint, ports);
}

// For services that exchange ports: a first update takes their published ports away.
void RevertPlanner::release_ports(const ServiceTarget& target, PortTable& ports) {
  ServiceSpec without = target.spec;
  without.mutable_endpoint()->clear_ports();
  add_service_command(target, without, {}, ports);
  items_[{Aggregate::service, without.name()}].add_notes(
      "it is updated twice, and has no published ports in between, because another service needs one of them");
}

// Likewise for routes. False: no other service waits for one that it has.
bool RevertPlanner::release_routes(const ServiceTarget& holder, const std::vector<const ServiceTarget*>& waiting,
                                   PortTable& ports) {
  const std::string& name = holder.spec.name();
  if (!holder.updated || stepped_.contains(name) || !route::has_routes(holder.updated->spec())) return false;
  HostPathTable own;
  own.hold(name, {&holder.updated->spec()});
  const auto conflicts = [&](const ServiceTarget* other) { return other != &holder && !own.check({}, other->spec); };
  if (std::ranges::none_of(waiting, conflicts)) return false;
  ServiceSpec without = holder.spec;
  without.mutable_endpoint()->clear_ports();
  auto& labels = *without.mutable_labels();
  const auto is_of_route = [](const Label& label) { return label.key().starts_with(route::kLabelPrefix); };
  labels.erase(std::remove_if(labels.begin(), labels.end(), is_of_route), labels.end());
  add_service_command(holder, without, {}, ports);
  items_[{Aggregate::service, name}].add_notes(
      "it is updated twice, and has no routes or published ports in between, because another service needs a route");
  return true;
}

void RevertPlanner::add_service_steps() {
  PortTable ports;
  for (const auto& [name, service] : now_.services)
    if (!items_.contains({Aggregate::service, name}) || has_action({Aggregate::service, name}, RevertPart::UPDATE)) {
      ports.hold(port_holder(name), name, service->endpoint());
      places_.hold(name, {&service->spec()});
    }
  std::vector<const ServiceTarget*> waiting;
  waiting.reserve(targets_.size());
  for (const auto& [name, target] : targets_) waiting.push_back(&target);
  const auto add_possible = [&] {
    while (std::erase_if(waiting, [&](const ServiceTarget* each) { return add_with_old_ports(*each, ports); }) > 0) {
    }
  };
  add_possible();
  for (const ServiceTarget* holder : std::vector{waiting})
    if (release_routes(*holder, waiting, ports)) add_possible();
  std::map<std::uint32_t, std::set<const ServiceTarget*>> wanted_by;
  for (const ServiceTarget* target : waiting)
    for (const PortConfig& port : target->past->endpoint().ports()) wanted_by[port.published_port()].insert(target);
  wanted_by.erase(0);
  for (const ServiceTarget* holder : std::vector{waiting}) {
    const auto is_wanted_by_other = [&](const PortConfig& port) {
      const auto wanting = wanted_by.find(port.published_port());
      return wanting != wanted_by.end() && wanting->second.size() > wanting->second.count(holder);
    };
    if (!holder->updated || stepped_.contains(holder->spec.name())) continue;
    if (std::ranges::none_of(holder->updated->endpoint().ports(), is_wanted_by_other)) continue;
    release_ports(*holder, ports);
    add_possible();
  }
  // Those that are left get other ports, but none that another one of them has had.
  for (const ServiceTarget* target : waiting) {
    const std::string& name = target->spec.name();
    Endpoint reserved;
    for (const PortConfig& port : target->past->endpoint().ports()) {
      EndpointSpec one;
      *one.add_ports() = port;
      if (ports.resolve(port_holder(name), one, {})) *reserved.add_ports() = port;
    }
    if (target->updated && !stepped_.contains(name)) reserved.MergeFrom(target->updated->endpoint());
    ports.hold(port_holder(name), name, reserved);
  }
  for (const ServiceTarget* target : waiting) add_with_free_ports(*target, ports);
}

void RevertPlanner::add_node_step(const std::string& id) {
  const Node& now = *now_.nodes.at(id);
  const NodeSpec& past = past_.nodes.at(id)->spec();
  UpdateNode& update =
      *add_step(now.description().hostname(), id, spec_hash(now.spec())).mutable_command()->mutable_update_node();
  update.set_node_id(id);
  *update.mutable_spec() = now.spec();
  *update.mutable_spec()->mutable_labels() = past.labels();
  update.mutable_spec()->set_availability(past.availability());
}

// A service must not start while the tasks of its predecessor still write to the same files. The wait comes before the
// first step that is no removal, so a revert of `stack rm` changes nothing until then.
void RevertPlanner::await_old_tasks(std::size_t first_step) {
  std::set<std::string> ids;
  for (const auto& [name, target] : targets_)
    if (!target.updated) ids.insert(target.past->id());
  if (ids.empty()) return;
  for (const RevertStep& step : draft_.steps)
    if (step.command().has_remove_service()) ids.insert(step.object_id());
  draft_.steps.at(first_step).mutable_awaited_services()->Assign(ids.begin(), ids.end());
}

void RevertPlanner::order_steps() {
  const auto each_item = [this](Aggregate kind, const auto& visit) {
    for (const auto& [object, item] : items_)
      if (object.first == kind) visit(object, item.part().action());
  };
  each_item(Aggregate::service, [this](const ObjectName& object, RevertPart::Action action) {
    if (action == RevertPart::REMOVE || action == RevertPart::REPLACE) add_removal(object);
  });
  for (const ObjectName& object : removed_first_) add_removal(object);
  const std::size_t after_removals = draft_.steps.size();
  each_item(Aggregate::node, [this](const ObjectName& object, RevertPart::Action) { add_node_step(object.second); });
  add_network_creations();
  for (const Aggregate kind : {Aggregate::secret, Aggregate::config})
    each_item(kind, [this](const ObjectName& object, RevertPart::Action action) {
      if (action != RevertPart::REMOVE) add_file_step(object);
    });
  add_service_steps();
  await_old_tasks(after_removals);
  for (const Aggregate kind : {Aggregate::secret, Aggregate::config, Aggregate::network})
    each_item(kind, [this](const ObjectName& object, RevertPart::Action action) {
      if (action == RevertPart::REMOVE && !removed_first_.contains(object)) add_removal(object);
    });
}

}  // namespace skein::plan
