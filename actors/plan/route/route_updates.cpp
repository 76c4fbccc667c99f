#include "actors/plan/route/route_updates.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "actors/plan/route/route_weights.h"
#include "events/domain/canary.h"
#include "events/domain/node.h"
#include "events/domain/service_dirty.h"
#include "events/domain/settings.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/stamp.h"
#include "events/domain/task_state.h"

namespace skein::plan {
namespace {

// Empty: it is not on that network.
std::string address_on(const Task& task, const std::string& network_id) {
  for (const TaskNetwork& network : task.networks())
    if (network.network_id() == network_id && !network.addresses().empty())
      return network.addresses(0).substr(0, network.addresses(0).find('/'));
  return {};
}

// An update may change the port together with the image, so a task that is to be replaced keeps the one of its spec.
class OutdatedSpecs {
 public:
  OutdatedSpecs(const Service& service, const RouteSpec& route) : service_{service}, route_{route} {}

  const RouteSpec* route_of(const SpecVersion& spec) {  // null: tasks of this spec are up to date
    const auto [known, is_new] = routes_.try_emplace(spec.version());
    if (is_new && tasks_dirty(spec, service_)) {
      known->second = route_;
      for (const RouteSpec& old : route::routes_of(spec.spec()))
        if (old.name() == route_.name()) known->second = old;
    }
    return known->second ? &*known->second : nullptr;
  }

 private:
  const Service& service_;
  const RouteSpec& route_;
  std::map<std::uint64_t, std::optional<RouteSpec>> routes_;
};

}  // namespace

void RouteUpdates::set_cluster(const Cluster& cluster) {
  EntrySettings settings;
  if (const auto trusted = route::parse_addresses(settings::value_of(cluster.spec(), settings::kHttpTrustedProxies)))
    settings.mutable_trusted_proxies()->Assign(trusted->begin(), trusted->end());
  settings.set_proxy_protocol(settings::is_on(cluster.spec(), settings::kHttpProxyProtocol));
  settings.set_account_thumbprint(settings_.account_thumbprint());
  settings.set_network_id(settings_.network_id());
  has_new_settings_ |= !same(settings, settings_);
  settings_ = std::move(settings);
}

void RouteUpdates::set_node(const Node& node, bool removed) {
  if (removed || node::is_down_or_disconnected(node)) {
    const NodeStatus::State state = removed ? NodeStatus::DOWN : node.status().state();
    if (std::exchange(unreachable_nodes_[node.id()], state) == state) return;
  } else if (unreachable_nodes_.erase(node.id()) == 0) {
    return;
  }
  for (const auto& [id, known] : services_)
    for (const auto& [task_id, task] : known.tasks)
      if (task.first->node_id() == node.id()) changed_services_.insert(id);
}

void RouteUpdates::set_object(const Object& object, bool removed) {
  if (const NetworkPtr network = object.as<Network>(); network && network->spec().ingress()) {
    settings_.set_network_id(removed ? "" : network->id());
    has_new_settings_ = true;
  }
  if (const auto authority = object.as<RouteAuthority>()) {
    has_new_settings_ |= settings_.account_thumbprint() != authority->http_authority().account_thumbprint();
    settings_.set_account_thumbprint(authority->http_authority().account_thumbprint());
  }
  const FilePtr file = object.as<File>();
  const auto certificate = object.as<SiteCertificate>();
  if (!file && !certificate) return;
  const FileName name{object.kind(), object.name()};
  if (removed) {
    contents_.erase(name);
  } else {
    contents_[name] = file ? file->spec().payload() : certificate->pem_payload();
  }
  if (certificate) {
    changed_hosts_.insert(object.name());
    const bool is_ordered = !removed && certificate->has_order();
    has_new_orders_ |=
        is_ordered ? ordered_hosts_.insert(object.name()).second : ordered_hosts_.erase(object.name()) > 0;
  }
  if (const auto users = file_users_.find(name); users != file_users_.end())
    changed_services_.insert(users->second.begin(), users->second.end());
}

bool RouteUpdates::set_service(const ServicePtr& service, bool removed) {
  std::vector<RouteSpec> routes = removed ? std::vector<RouteSpec>{} : route::routes_of(service->spec());
  const bool is_new = !services_.contains(service->id());
  if (is_new && routes.empty()) return false;
  RoutedService& known = services_[service->id()];
  known.service = service;
  if (!routes.empty()) known.drain_ns = std::ranges::max(routes, {}, &RouteSpec::drain_ns).drain_ns();
  known.routes = std::move(routes);
  changed_services_.insert(service->id());
  return is_new;
}

void RouteUpdates::set_task(const TaskPtr& task, const SpecPtr& spec, bool removed) {
  const auto known = services_.find(task->service_id());
  if (known == services_.end()) return;
  if (!removed && spec && task->status().state() == TASK_RUNNING) {
    known->second.tasks[task->id()] = {task, spec};
    service_by_task_[task->id()] = task->service_id();
  } else if (known->second.tasks.erase(task->id()) > 0) {
    service_by_task_.erase(task->id());
  } else {
    return;
  }
  changed_services_.insert(task->service_id());
}

const std::string* RouteUpdates::service_of(const std::string& task_id) const {
  const auto found = service_by_task_.find(task_id);
  return found == service_by_task_.end() ? nullptr : &found->second;
}

std::int64_t RouteUpdates::drain_limit_ns(const std::string& task_id) const {
  const std::string* service_id = service_of(task_id);
  return service_id == nullptr ? 0 : services_.at(*service_id).drain_ns;
}

// ---- from states to routes -----------------------------------------------------------------------------------------

void RouteUpdates::add_targets(const RoutedService& known, EntryRoute& entry) const {
  OutdatedSpecs outdated{*known.service, entry.spec()};
  std::vector<RouteTarget*> new_ones;
  std::vector<RouteTarget*> old_ones;
  for (const auto& [id, running] : known.tasks) {
    const Task& task = *running.first;
    const std::string address = address_on(task, settings_.network_id());
    const auto unreachable = unreachable_nodes_.find(task.node_id());
    if (unreachable != unreachable_nodes_.end() && unreachable->second == NodeStatus::DOWN) entry.add_lost_tasks(id);
    if (address.empty() || !is_runnable_desired(task.desired()) || unreachable != unreachable_nodes_.end()) continue;
    const RouteSpec* old = outdated.route_of(*running.second);
    RouteTarget* target = entry.add_targets();
    target->set_task_id(id);
    target->set_addr(address);
    const RouteSpec& own = old != nullptr && old->redirect().empty() ? *old : entry.spec();
    target->set_port(own.port());
    target->set_h2c(own.h2c());
    target->set_tls(own.tls());
    (canary::has_task(*known.service, task) ? new_ones : old_ones).push_back(target);
  }
  const Canary& canary = known.service->canary();
  const RouteWeights weights =
      canary.active() ? route_weights(canary.percent(), new_ones.size(), old_ones.size()) : RouteWeights{};
  for (RouteTarget* target : new_ones) target->set_weight(weights.of_new);
  for (RouteTarget* target : old_ones) target->set_weight(weights.of_old);
}

Result<void> RouteUpdates::add_file(const RouteFile& file, EntryRoute& entry) const {
  const auto exists = [&](const std::string& name) { return contents_.contains({file.kind(), name}); };
  const auto name = std::ranges::find_if(file.names, exists);
  if (name == file.names.end()) return Refusal{Errc::not_found, "it does not exist"};
  const Result<Payload> payload = read_(contents_.at({file.kind(), *name}));
  if (!payload) return payload.refusal();
  if (Result<void> valid = check_route_file(file.use, payload->data()); !valid) return valid;
  if (file.use == RouteFile::Use::page) entry.set_page(payload->data());
  if (file.use != RouteFile::Use::passwords) return {};
  Result<std::vector<RouteUser>> users = parse_route_users(payload->data());
  for (RouteUser& user : *users) *entry.add_users() = std::move(user);
  return {};
}

EntryRoute RouteUpdates::entry_route(const RoutedService& known, const RouteSpec& route) {
  const ServiceSpec& spec = known.service->spec();
  EntryRoute entry;
  entry.set_key(route::key_of(known.service->id(), route));
  *entry.mutable_spec() = route;
  entry.set_service_name(spec.name());
  const bool has_tasks = route.redirect().empty();
  if (has_tasks) add_targets(known, entry);
  const auto lacks_ingress = [this](const auto& running) {
    const auto& [task, version] = running.second;
    return address_on(*task, settings_.network_id()).empty() && route::needs_ingress(version->spec());
  };
  if (!settings_.network_id().empty() && std::ranges::any_of(known.tasks, lacks_ingress))
    problems_[entry.key()] =
        "some tasks are not on the ingress network; replace them with "
        "docker service update --force " +
        spec.name();
  entry.set_counted(has_tasks && known.service->canary().active());
  entry.set_refuses(has_tasks && spec.has_replicated() && spec.replicated().replicas() == 0);
  for (const RouteFile& file : route_files(spec, route)) {
    if (file.use == RouteFile::Use::certificate) continue;
    const Result<void> added = add_file(file, entry);
    if (added) continue;
    problems_[entry.key()] =
        fmt::format("{} {}: {}", aggregate_name(file.kind()), file.names.back(), added.refusal().text);
    if (file.use == RouteFile::Use::passwords) entry.set_refuses(true);
  }
  return entry;
}

void RouteUpdates::count_hosts(const RouteSpec& route, int difference) {
  if (route.https() == RouteSpec::OFF) return;
  for (const std::string& host : route.hosts()) {
    const int count = secure_hosts_[host] += difference;
    if (count == 0) secure_hosts_.erase(host);
    if (count == 0 || count == difference) changed_hosts_.insert(host);
  }
}

void RouteUpdates::watch_files(const std::string& service_id, RoutedService& known) {
  for (const FileName& name : std::exchange(known.files, {})) {
    const auto users = file_users_.find(name);
    if (users != file_users_.end() && users->second.erase(service_id) > 0 && users->second.empty())
      file_users_.erase(users);
  }
  for (const RouteSpec& route : known.routes)
    for (const RouteFile& file : route_files(known.service->spec(), route))
      for (const std::string& name : file.names)
        file_users_[known.files.emplace_back(file.kind(), name)].insert(service_id);
}

void RouteUpdates::rebuild(const std::string& service_id, RouteChanges& changes) {
  RoutedService& known = services_.at(service_id);
  watch_files(service_id, known);
  std::vector<std::string> gone = std::exchange(known.keys, {});
  for (const std::string& key : gone) problems_.erase(key);
  for (const RouteSpec& route : known.routes) {
    EntryRoute entry = entry_route(known, route);
    std::erase(gone, known.keys.emplace_back(entry.key()));
    EntryRoute& told = told_[entry.key()];
    if (same(told, entry)) continue;
    count_hosts(route, 1);
    count_hosts(told.spec(), -1);
    *changes.add_routes() = told = std::move(entry);
  }
  for (const std::string& key : gone) {
    count_hosts(told_.at(key).spec(), -1);
    told_.erase(key);
    changes.add_routes_gone(key);
  }
  if (known.routes.empty() && known.tasks.empty()) services_.erase(service_id);
}

// A certificate that cannot be read was replaced by a later record; the one before it stays until then.
void RouteUpdates::rebuild_certificate(const std::string& host, RouteChanges& changes) {
  const auto content = contents_.find({Aggregate::certificate, host});
  if (!secure_hosts_.contains(host) || content == contents_.end() || content->second.empty()) {
    if (told_certificates_.erase(host) > 0) changes.add_certificates_gone(host);
    return;
  }
  const Result<Payload> payload = read_(content->second);
  if (!payload || told_certificates_[host] == payload->data()) return;
  EntryCertificate& certificate = *changes.add_certificates();
  certificate.set_host(host);
  certificate.set_pem(told_certificates_[host] = payload->data());
}

RouteChanges RouteUpdates::take() {
  RouteChanges changes;
  if (std::exchange(has_new_settings_, false)) *changes.mutable_settings() = settings_;
  if (std::exchange(has_new_orders_, false))
    changes.mutable_orders()->mutable_hosts()->Assign(ordered_hosts_.begin(), ordered_hosts_.end());
  for (const std::string& id : std::exchange(changed_services_, {})) rebuild(id, changes);
  for (const std::string& host : std::exchange(changed_hosts_, {})) rebuild_certificate(host, changes);
  return changes;
}

RouteChanges RouteUpdates::whole() const {
  RouteChanges changes;
  changes.set_complete(true);
  *changes.mutable_settings() = settings_;
  changes.mutable_orders()->mutable_hosts()->Assign(ordered_hosts_.begin(), ordered_hosts_.end());
  for (const auto& [key, route] : told_) *changes.add_routes() = route;
  for (const auto& [host, pem] : told_certificates_) {
    EntryCertificate& certificate = *changes.add_certificates();
    certificate.set_host(host);
    certificate.set_pem(pem);
  }
  return changes;
}

std::vector<RouteProblem> RouteUpdates::problems(const std::map<std::string, std::set<std::string>>& closed) const {
  std::map<std::string, std::string> texts = problems_;
  for (const auto& [key, tasks] : closed) {
    const auto route = told_.find(key);
    if (route == told_.end()) continue;
    const auto& targets = route->second.targets();
    const auto is_closed = [&ids = tasks](const RouteTarget& target) { return ids.contains(target.task_id()); };
    if (const auto first = std::ranges::find_if(targets, is_closed); first != targets.end())
      texts.try_emplace(key, fmt::format("port {}: {} of {} tasks refuse connections; check the label {}, and that the "
                                         "program listens on all addresses",
                                         first->port(), std::ranges::count_if(targets, is_closed), targets.size(),
                                         route::label_of(route->second.spec(), "port")));
  }
  std::vector<RouteProblem> all;
  for (const auto& [key, text] : texts) {
    all.emplace_back().set_key(key);
    all.back().set_problem(text);
  }
  return all;
}

std::vector<RouteProblem> RouteUpdates::problems_without_entry_node() const {
  std::vector<RouteProblem> all;
  for (const auto& [key, route] : told_) {
    all.emplace_back().set_key(key);
    all.back().set_problem("entry nodes: there is none, because the label skein.entry leaves out every node");
  }
  return all;
}

bool has_news(const RouteChanges& changes) { return changes.ByteSizeLong() > 0; }

std::vector<RouteChanges> in_parts(RouteChanges changes, std::size_t bytes) {
  auto routes = std::move(*changes.mutable_routes());
  auto certificates = std::move(*changes.mutable_certificates());
  changes.clear_routes();
  changes.clear_certificates();
  std::vector<RouteChanges> parts{std::move(changes)};
  std::size_t used = 0;
  const auto part_for = [&](const auto& item) -> RouteChanges& {
    if (used >= bytes) {
      parts.back().set_more(true);
      const std::uint64_t number = parts.back().number();
      parts.emplace_back().set_number(number);
      used = 0;
    }
    used += item.ByteSizeLong();
    return parts.back();
  };
  for (EntryRoute& route : routes) part_for(route).add_routes()->Swap(&route);
  for (EntryCertificate& certificate : certificates) part_for(certificate).add_certificates()->Swap(&certificate);
  return parts;
}

}  // namespace skein::plan
