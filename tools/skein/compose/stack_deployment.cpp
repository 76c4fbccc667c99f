#include "tools/skein/compose/stack_deployment.h"

#include <algorithm>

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

// Only the labels of secrets and configs can be changed.
Command relabel(const File& file, bool secret, const FileSpec& spec, const std::string* data) {
  Command command;
  const auto fill = [&](auto* into) {
    into->set_expected_revision(file.revision());
    *into->mutable_spec() = spec;
    into->set_has_data(data != nullptr);
    if (data != nullptr) into->set_data(*data);
  };
  if (secret) {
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

}  // namespace

std::string stack_of(const google::protobuf::RepeatedPtrField<Label>& labels) {
  for (const Label& label : labels)
    if (label.key() == kStackLabel) return label.value();
  return "";
}

Result<void> check_contents(const StackParts& parts, const ClusterAccess& cluster) {
  for (const bool secret : {true, false}) {
    const auto there = all_of(cluster, secret ? control::SECRETS : control::CONFIGS);
    if (!there) return there.refusal();
    for (const StackFile& file : parts.files) {
      const File* before = file.secret == secret ? find_file(*there, file.spec.name()) : nullptr;
      if (before == nullptr) continue;
      // Sends the current labels and the content: the cluster compares the content, and changes nothing.
      const auto same = cluster.submit(relabel(*before, secret, before->spec(), &file.data));
      if (!same && same.refusal().code != Errc::invalid) return same.refusal();
      const std::string name = std::string{word_for(secret)} + " " + file.spec.name();
      if (!same)
        return Refusal{Errc::invalid,
                       name + " exists with other content, which cannot be changed (" + same.refusal().text +
                           "): use another name for the new one, for example \"name: " + file.spec.name() + "_2\""};
    }
  }
  return {};
}

StackDeployment::StackDeployment(const StackParts& parts, ClusterAccess cluster, Tell tell)
    : parts_{parts}, cluster_{std::move(cluster)}, tell_{std::move(tell)} {}

Result<control::Answer> StackDeployment::all(control::Kind kind) const { return all_of(cluster_, kind); }

Result<Outcome> StackDeployment::submit(Command command, const std::string& told) {
  if (!told.empty()) tell_.change(told);
  auto outcome = cluster_.submit(std::move(command));
  if (outcome)
    for (const std::string& warning : outcome->warnings()) tell_.warning(warning);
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
  for (const StackService& service : parts_.services)
    if (auto done = put_service(service, there); !done) return done;
  return {};
}

Result<void> StackDeployment::prune() {
  const auto services = all(control::SERVICES);
  if (!services) return services.refusal();
  for (const Service& service : services->services()) {
    const std::string& name = service.spec().name();
    const auto is_named = [&](const StackService& each) { return each.spec.name() == name; };
    if (stack_of(service.spec().labels()) != parts_.name || std::ranges::any_of(parts_.services, is_named)) continue;
    Command command;
    command.mutable_remove_service()->set_service_id(service.id());
    if (auto gone = submit(std::move(command), "Removing service " + name); !gone) return gone.refusal();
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
    if (before != there.end() && stack_of(before->second->spec().labels()) == parts_.name) continue;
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
    const auto done = before != nullptr ? submit(relabel(*before, secrets, file.spec, nullptr), "")
                                        : submit(creation(file),
                                                 std::string{"Creating "} + word_for(secrets) + " " + file.spec.name());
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
    update.set_registry_auth(service.registry_auth);
    *update.mutable_spec() = std::move(spec);
    told = "Updating service " + name + " (id: " + old.id() + ")";
  } else {
    *command.mutable_create_service()->mutable_spec() = std::move(spec);
    command.mutable_create_service()->set_registry_auth(service.registry_auth);
  }
  const auto outcome = submit(std::move(command), told);
  if (!outcome) return Refusal{outcome.refusal().code, "service " + name + ": " + outcome.refusal().text};
  changed_.emplace_back(before != there.end() ? before->second.id() : outcome->object_id(), name);
  return {};
}

}  // namespace skein::cli
