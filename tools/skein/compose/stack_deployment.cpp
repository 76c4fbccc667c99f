#include "tools/skein/compose/stack_deployment.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "events/domain/network.h"
#include "events/domain/service.h"
#include "events/domain/settings.h"
#include "events/domain/spec/dependency.h"
#include "events/domain/spec/route_labels.h"
#include "tools/skein/client/converge.h"
#include "tools/skein/compose/compose_service.h"

namespace skein::cli {
namespace {

const char* word_for(bool secret) { return secret ? "secret" : "config"; }

const File* find_file(const control::Answer& there, const std::string& name) {
  for (const File& file : there.files())
    if (file.spec().name() == name) return &file;
  return nullptr;
}

// Other data makes a new version, unless `compares`: then the command changes nothing, and is refused if it differs.
Command relabel(const File& file, const StackFile& wanted, bool compares) {
  Command command;
  const auto fill = [&](auto* into) {
    into->set_expected_revision(file.revision());
    *into->mutable_spec() = compares ? file.spec() : wanted.spec;
    into->set_has_data(true);
    into->set_data(wanted.data);
    if (compares) into->set_compare_with(file.spec().payload());
  };
  if (wanted.secret) {
    fill(command.mutable_relabel_secret());
    command.mutable_relabel_secret()->set_secret_id(file.id());
  } else {
    fill(command.mutable_relabel_config());
    command.mutable_relabel_config()->set_config_id(file.id());
  }
  return command;
}

Command creation(const StackFile& file) {
  Command command;
  const auto fill = [&](auto* into) {
    *into->mutable_spec() = file.spec;
    into->set_data(file.data);
  };
  file.secret ? fill(command.mutable_create_secret()) : fill(command.mutable_create_config());
  return command;
}

// By the keys of a compose file.
std::map<std::string, std::string> fixed_options_of(const NetworkSpec& spec) {
  std::map<std::string, std::string> all{{"driver", spec.driver()}};
  if (spec.internal()) all["internal"] = "true";
  if (spec.attachable()) all["attachable"] = "true";
  for (const Label& option : spec.driver_options()) all["driver_opts." + option.key()] = option.value();
  for (const Label& label : spec.labels()) all["labels." + label.key()] = label.value();
  for (const IpamConfig& pool : spec.ipam())
    if (!pool.subnet().empty()) all["ipam"] += pool.subnet() + " ";
  return all;
}

// Empty: the existing network is as wanted.
std::string warning_of_network(const NetworkSpec& present, const NetworkSpec& wanted) {
  const auto before = fixed_options_of(present), after = fixed_options_of(wanted);
  std::map<std::string, std::string> differing;
  std::ranges::set_symmetric_difference(before, after, std::inserter(differing, differing.end()));
  std::string keys;
  for (const auto& [key, value] : differing) keys += (keys.empty() ? "" : ", ") + key;
  if (keys.empty()) return {};
  return fmt::format(
      "network {} differs from the file in {}, and stays as it is: a network cannot be changed. Use "
      "another name, or remove the stack first",
      wanted.name(), keys);
}

// Services must not start on a network that protects them less than their file says.
Result<void> check_protection(const NetworkSpec& present, const NetworkSpec& wanted) {
  const bool is_open = wanted.internal() && !present.internal();
  if (!is_open && (!network::is_encrypted(wanted) || network::is_encrypted(present))) return {};
  return skein::invalid(
      fmt::format("network {} is not {}, and a network cannot be changed. Use another name, or remove the stack first",
                  wanted.name(), is_open ? "internal" : "encrypted"));
}

// The id of an object, and the index of the last record in which it was changed on purpose.
using ObjectVersions = std::map<std::string, std::pair<std::string, std::uint64_t>>;  // by name

ObjectVersions versions_in(const control::Answer& answer) {
  ObjectVersions all;
  for (const Service& each : answer.services())
    all[each.spec().name()] = {each.id(),
                               each.user_spec_version() != 0 ? each.user_spec_version() : each.spec_version()};
  for (const Network& each : answer.networks()) all[each.spec().name()] = {each.id(), each.revision()};
  for (const File& each : answer.files()) all[each.spec().name()] = {each.id(), each.revision()};
  return all;
}

std::set<std::string> names_in_stack(const StackParts& parts, control::Kind kind) {
  std::set<std::string> names;
  if (kind == control::NETWORKS) {
    names.insert(parts.external_networks.begin(), parts.external_networks.end());
    for (const NetworkSpec& network : parts.networks) names.insert(network.name());
    return names;
  }
  for (const StackService& service : parts.services) {
    const ContainerSpec& container = service.spec.task().container();
    if (kind == control::SERVICES) {
      names.insert(service.spec.name());
      continue;
    }
    for (const FileReference& file : kind == control::SECRETS ? container.secrets() : container.configs())
      names.insert(file.name());
  }
  for (const StackFile& file : parts.files)
    if (kind == (file.secret ? control::SECRETS : control::CONFIGS)) names.insert(file.spec.name());
  return names;
}

// What has happened to the object with this name; empty: nothing.
std::string change_between(ObjectVersions& then, ObjectVersions& now, const std::string& name) {
  const auto &was = then[name], &is = now[name];
  if (was == is) return "";
  if (is.first.empty()) return "removed";
  return was.first == is.first ? "changed" : "created";
}

// The routes and published ports that only one service can have.
std::vector<std::string> exclusive_names(const ServiceSpec& spec) {
  std::vector<std::string> names = route::host_paths_of(spec);
  for (const PortConfig& port : spec.endpoint().ports())
    if (port.published_port() != 0)
      names.push_back(fmt::format(":{}/{}", port.published_port(), static_cast<int>(port.protocol())));
  return names;
}

// For each service of the file, the other services that have one of its routes or ports, and give it up.
std::map<std::string, std::set<std::string>> earlier_holders(const StackParts& parts,
                                                             const std::map<std::string, Service>& there) {
  std::map<std::string, std::string> given_up;
  for (const auto& [name, service] : there)
    for (const std::string& held : exclusive_names(service.spec())) given_up[held] = name;
  for (const StackService& each : parts.services)
    for (const std::string& wanted : exclusive_names(each.spec))
      if (const auto holder = given_up.find(wanted); holder != given_up.end() && holder->second == each.spec.name())
        given_up.erase(holder);
  std::map<std::string, std::set<std::string>> holders;
  for (const StackService& each : parts.services)
    for (const std::string& wanted : exclusive_names(each.spec))
      if (const auto holder = given_up.find(wanted); holder != given_up.end())
        holders[each.spec.name()].insert(holder->second);
  return holders;
}

// A task does not wait for an optional service that does not exist yet, nor for an update or a run that has not begun.
// So each service comes after such dependencies, and after earlier holders; otherwise, and in a cycle, the order stays.
std::vector<const StackService*> in_deployment_order(const StackParts& parts,
                                                     const std::map<std::string, Service>& there) {
  std::map<std::string, std::set<std::string>> holders = earlier_holders(parts, there);
  std::vector<const StackService*> left, order;
  std::set<std::string> names_left, jobs;
  for (const StackService& each : parts.services) {
    left.push_back(&each);
    names_left.insert(each.spec.name());
    if (service::is_job(each.spec)) jobs.insert(each.spec.name());
  }
  const auto is_left = [&](const std::string& name) { return names_left.contains(name); };
  const auto is_free = [&](const StackService* each) {
    if (std::ranges::any_of(holders[each->spec.name()], is_left)) return false;
    return std::ranges::none_of(service::dependencies(each->spec), [&](const service::Dependency& other) {
      const std::string name = parts.name + "_" + other.name;
      return (other.optional || other.restart || jobs.contains(name)) && is_left(name);
    });
  };
  while (!left.empty()) {
    auto next = std::ranges::find_if(left, is_free);
    if (next == left.end()) next = left.begin();
    order.push_back(*next);
    names_left.erase((*next)->spec.name());
    left.erase(next);
  }
  return order;
}

}  // namespace

std::string stack_of(const google::protobuf::RepeatedPtrField<Label>& labels) {
  for (const Label& label : labels)
    if (label.key() == kStackLabel) return label.value();
  return "";
}

Result<void> check_contents(const StackParts& parts, const ClusterAccess& cluster) {
  const auto swarm = all_of(cluster, control::CLUSTER);
  if (!swarm) return swarm.refusal();
  if (settings::is_on(swarm->cluster().spec(), settings::kSecretsVersions)) return {};
  for (const bool secret : {true, false}) {
    const auto there = all_of(cluster, secret ? control::SECRETS : control::CONFIGS);
    if (!there) return there.refusal();
    for (const StackFile& file : parts.files) {
      const File* before = file.secret == secret ? find_file(*there, file.spec.name()) : nullptr;
      if (before == nullptr) continue;
      const auto same = cluster.submit(relabel(*before, file, true));
      if (!same && same.refusal().code != Errc::invalid) return same.refusal();
      const std::string name = std::string{word_for(secret)} + " " + file.spec.name();
      if (!same)
        return Refusal{Errc::invalid,
                       name + " exists with other content, which cannot be changed (" + same.refusal().text +
                           "): use another name for the new one, for example \"name: " + file.spec.name() +
                           "_2\", or turn the setting secrets.versions on"};
    }
  }
  return {};
}

std::vector<const Service*> services_to_prune(const StackParts& parts, const control::Answer& services) {
  std::vector<const Service*> pruned;
  std::set<std::string> kept = names_in_stack(parts, control::SERVICES);
  for (const std::string& name : parts.inactive) kept.insert(parts.name + "_" + name);
  for (const Service& service : services.services())
    if (parts.prune && stack_of(service.spec().labels()) == parts.name && !kept.contains(service.spec().name()))
      pruned.push_back(&service);
  return pruned;
}

Result<StackObjects> objects_unchanged_since(const StackParts& parts, const ClusterAccess& cluster,
                                             const control::Moment& since) {
  StackObjects present;
  for (const auto& [kind, word] : {std::pair{control::SERVICES, "service"}, std::pair{control::NETWORKS, "network"},
                                   std::pair{control::SECRETS, "secret"}, std::pair{control::CONFIGS, "config"}}) {
    control::Question question;
    question.set_kind(kind);
    *question.mutable_at() = since;
    const auto then = cluster.ask(question);
    if (!then) return then.refusal();
    auto now = all_of(cluster, kind);
    if (!now) return now.refusal();
    std::set<std::string> names = names_in_stack(parts, kind);
    for (const control::Answer* state : {&*then, &std::as_const(*now)})
      for (const Service* service : services_to_prune(parts, *state)) names.insert(service->spec().name());
    ObjectVersions earlier = versions_in(*then), later = versions_in(*now);
    for (const std::string& name : names)
      if (const std::string change = change_between(earlier, later, name); !change.empty())
        return Refusal{Errc::out_of_sequence,
                       fmt::format("{0} {1} was {2} after index {3}, so nothing was deployed; see \"skein diff --from "
                                   "{3}\", and make a new plan",
                                   word, name, change, then->index())};
    present[kind] = *std::move(now);
  }
  return present;
}

StackDeployment::StackDeployment(const StackParts& parts, ClusterAccess cluster, Notify notify,
                                 const StackObjects* checked)
    : parts_{parts}, cluster_{std::move(cluster)}, notify_{std::move(notify)}, checked_{checked} {}

Result<control::Answer> StackDeployment::all(control::Kind kind) const {
  if (checked_ != nullptr) return checked_->at(kind);
  return all_of(cluster_, kind);
}

Result<Outcome> StackDeployment::submit(Command command, const std::string& told) {
  if (!told.empty()) notify_.change(told);
  auto outcome = cluster_.submit(std::move(command));
  if (outcome)
    for (const std::string& warning : outcome->warnings()) notify_.warning(warning);
  return outcome;
}

Result<void> StackDeployment::run() {
  if (parts_.prune)  // first, so that their ports are free
    if (auto done = prune(); !done) return done;
  if (auto done = put_networks(); !done) return done;
  for (const bool secrets : {true, false})
    if (auto done = put_files(secrets); !done) return done;
  const auto services = all(control::SERVICES);
  if (!services) return services.refusal();
  std::map<std::string, Service> there;
  for (const Service& service : services->services())
    if (stack_of(service.spec().labels()) == parts_.name) there[service.spec().name()] = service;
  for (const StackService* service : in_deployment_order(parts_, there))
    if (auto done = put_service(*service, there); !done) return done;
  return {};
}

Result<void> StackDeployment::prune() {
  const auto services = all(control::SERVICES);
  if (!services) return services.refusal();
  for (const Service* service : services_to_prune(parts_, *services)) {
    const std::string& name = service->spec().name();
    Command command;
    command.mutable_remove_service()->set_service_id(service->id());
    if (checked_ != nullptr) command.mutable_remove_service()->set_expected_revision(service->revision());
    if (auto gone = submit(std::move(command), "Removing service " + name); !gone)
      return Refusal{gone.refusal().code, "service " + name + ": " + gone.refusal().text};
  }
  return {};
}

Result<void> StackDeployment::put_networks() {
  const auto networks = all(control::NETWORKS);
  if (!networks) return networks.refusal();
  std::map<std::string, const Network*> there;
  for (const Network& network : networks->networks()) there[network.spec().name()] = &network;
  for (const std::string& name : parts_.external_networks)
    if (!there.contains(name))
      return Refusal{Errc::not_found, "network \"" + name +
                                          "\" is declared as external, but could not be found. You need to create a "
                                          "swarm-scoped network before the stack is deployed"};
  for (const NetworkSpec& spec : parts_.networks) {
    const auto before = there.find(spec.name());
    if (before != there.end() && stack_of(before->second->spec().labels()) == parts_.name) {
      if (auto safe = check_protection(before->second->spec(), spec); !safe) return safe;
      if (const std::string text = warning_of_network(before->second->spec(), spec); !text.empty())
        notify_.warning(text);
      continue;
    }
    Command command;
    *command.mutable_create_network()->mutable_spec() = spec;
    if (auto made = submit(std::move(command), "Creating network " + spec.name()); !made) return made.refusal();
  }
  return {};
}

Result<void> StackDeployment::put_files(bool secrets) {
  const auto there = all(secrets ? control::SECRETS : control::CONFIGS);
  if (!there) return there.refusal();
  for (const StackFile& file : parts_.files) {
    if (file.secret != secrets) continue;
    const File* before = find_file(*there, file.spec.name());
    if (before != nullptr && before->spec().templating() != file.spec.templating())
      return skein::invalid(fmt::format("the template driver of {} {} cannot be changed; use another name",
                                        word_for(secrets), file.spec.name()));
    const auto done = before != nullptr ? submit(relabel(*before, file, false), "")
                                        : submit(creation(file),
                                                 std::string{"Creating "} + word_for(secrets) + " " + file.spec.name());
    if (!done && before != nullptr)
      return Refusal{done.refusal().code,
                     fmt::format("{} {}: {}", word_for(secrets), file.spec.name(), done.refusal().text)};
    if (!done) return done.refusal();
  }
  return {};
}

Result<void> StackDeployment::put_service(const StackService& service, const std::map<std::string, Service>& there) {
  ServiceSpec spec = service.spec;
  if (auto resolved = resolve_names(cluster_, spec); !resolved) return resolved;
  const std::string name = spec.name();
  const auto before = there.find(name);
  Command command;
  std::string told = "Creating service " + name;
  if (before != there.end()) {
    const Service& old = before->second;
    spec.mutable_task()->set_force_update(old.spec().task().force_update());
    UpdateService& update = *command.mutable_update_service();
    update.set_service_id(old.id());
    update.set_expected_revision(old.revision());
    update.set_auth_from(UpdateService::SPEC);
    update.set_renews_image(true);
    update.set_registry_auth(service.registry_auth);
    *update.mutable_spec() = std::move(spec);
    told = "Updating service " + name + " (id: " + old.id() + ")";
  } else {
    *command.mutable_create_service()->mutable_spec() = std::move(spec);
    command.mutable_create_service()->set_registry_auth(service.registry_auth);
  }
  const auto outcome = submit(std::move(command), told);
  if (!outcome) return Refusal{outcome.refusal().code, "service " + name + ": " + outcome.refusal().text};
  changed_.push_back({before != there.end() ? before->second.id() : outcome->object_id(), name, outcome->index()});
  return {};
}

}  // namespace skein::cli
