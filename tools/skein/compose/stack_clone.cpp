#include "tools/skein/compose/stack_clone.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "events/domain/file_versions.h"
#include "events/domain/network.h"
#include "events/domain/service.h"
#include "events/domain/spec/dependency.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/spec/ways_out.h"
#include "events/domain/stored_fields.h"
#include "events/domain/volume_snapshots.h"
#include "tools/skein/compose/compose_service.h"
#include "tools/skein/compose/stack_deployment.h"

namespace skein::cli {
namespace {

template <class State>
using StatesByName = std::map<std::string, const State*>;

template <class State>
StatesByName<State> states_by_name(const google::protobuf::RepeatedPtrField<State>& all) {
  StatesByName<State> named;
  for (const State& each : all) named.emplace(each.spec().name(), &each);
  return named;
}

template <class State>
const State* state_named(const StatesByName<State>& all, const std::string& name) {
  const auto found = all.find(name);
  return found == all.end() ? nullptr : found->second;
}

template <class State>
bool has_object_of_stack(const google::protobuf::RepeatedPtrField<State>& all, const std::string& stack) {
  return std::any_of(all.begin(), all.end(),
                     [&](const State& each) { return stack_of(each.spec().labels()) == stack; });
}

LabelList sorted_labels_of(const std::map<std::string, std::string>& labels) {
  LabelList list;
  for (const auto& [key, value] : labels) {
    Label& label = *list.Add();
    label.set_key(key);
    label.set_value(value);
  }
  return list;
}

class StackCloner {
 public:
  StackCloner(const Snapshot& past, const Snapshot& now, const std::string& stack, const std::string& copy)
      : past_{past}, now_{now}, stack_{stack}, copy_{copy} {
    for (const Network& each : past.networks()) networks_then_.emplace(each.id(), &each);
  }

  Result<StackClone> run();

 private:
  std::string renamed(const std::string& name) const {
    return copy_ + "_" + (name.starts_with(stack_ + "_") ? name.substr(stack_.size() + 1) : name);
  }
  LabelList stack_labels() const { return sorted_labels_of({{kStackLabel, copy_}}); }
  void note(const ServiceSpec& of, const std::string& text) { clone_.notes.push_back(of.name() + ": " + text); }
  bool is_cloned(const Service& each) const {
    return stack_of(each.spec().labels()) == stack_ && !service::cron_of(each.spec());
  }

  std::string dependencies_of(const ServiceSpec& original, const ServiceSpec& spec);
  void put_labels(const ServiceSpec& original, ServiceSpec& spec);
  std::string network_for(const std::string& target);
  void put_networks(const ServiceSpec& original, ServiceSpec& spec);
  Result<void> put_file(FileReference& reference, bool secret, const ServiceSpec& spec);
  void put_other_mount(Mount mount, ServiceSpec& spec);
  Result<void> add_volume(const std::string& original, const std::string& name);
  Result<void> put_mount(const ServiceSpec& original, const Mount& mount, ServiceSpec& spec);
  Result<void> add_service(const ServiceSpec& original);
  Result<void> check_volume_names() const;

  const Snapshot& past_;
  const Snapshot& now_;
  const std::string& stack_;
  const std::string& copy_;
  const StatesByName<Service> services_then_ = states_by_name(past_.services());
  const StatesByName<ClusterVolume> volumes_then_ = states_by_name(past_.volumes());
  const StatesByName<ClusterVolume> volumes_now_ = states_by_name(now_.volumes());
  const StatesByName<File> secrets_then_ = states_by_name(past_.secrets());
  const StatesByName<File> secrets_now_ = states_by_name(now_.secrets());
  const StatesByName<File> configs_then_ = states_by_name(past_.configs());
  const StatesByName<File> configs_now_ = states_by_name(now_.configs());
  std::map<std::string, const Network*> networks_then_;  // by id
  std::map<std::string, std::string> network_names_;     // the clone's, by the original's
  std::map<std::string, std::string> volume_originals_;  // by the clone's name
  std::map<std::string, std::string> volume_clones_;     // by the original's name
  StackClone clone_;
};

std::string StackCloner::dependencies_of(const ServiceSpec& original, const ServiceSpec& spec) {
  std::string names;
  for (const service::Dependency& dependency : service::dependencies(original)) {
    const std::string& typed = dependency.name;
    const Service* other = state_named(services_then_, stack_ + "_" + typed);
    if (other == nullptr) other = state_named(services_then_, typed);
    if (other != nullptr && is_cloned(*other))
      names += (names.empty() ? "" : ",") + renamed(other->spec().name()) + dependency.options();
    else
      note(spec, "it does not wait for " + typed + ", which is not part of the clone");
  }
  return names;
}

// Proxies, schedulers and the service catalog act on labels, and would take the clone for the original.
void StackCloner::put_labels(const ServiceSpec& original, ServiceSpec& spec) {
  bool has_others = false;
  const auto own_labels = [&](const LabelList& labels) {
    std::map<std::string, std::string> own{{kStackLabel, copy_}, {"SERVICE_IGNORE", "true"}};
    for (const Label& label : labels) {
      const bool is_kept = label.key().starts_with("skein.") || label.key().starts_with("com.docker.stack.");
      if (is_kept && !label.key().starts_with(route::kLabelPrefix))
        own.emplace(label.key(), label.value());
      else
        has_others = true;
    }
    return own;
  };
  ContainerSpec& container = *spec.mutable_task()->mutable_container();
  *container.mutable_labels() = sorted_labels_of(own_labels(container.labels()));
  std::map<std::string, std::string> labels = own_labels(original.labels());
  labels.erase("skein.depends-on");
  if (const std::string names = dependencies_of(original, spec); !names.empty()) labels["skein.depends-on"] = names;
  *spec.mutable_labels() = sorted_labels_of(labels);
  if (has_others) note(spec, "its labels are left out, so that no proxy gives it a host name");
}

// `target`: an id; the networks of every node, and an empty one, stand for the stack's default network.
std::string StackCloner::network_for(const std::string& target) {
  const Network* then = state_named(networks_then_, target);
  const bool is_own = then != nullptr && !then->predefined();
  const std::string original = is_own ? then->spec().name() : stack_ + "_default";
  if (const auto known = network_names_.find(original); known != network_names_.end()) return known->second;
  std::string name = renamed(original);
  const auto has_name = [&name](const NetworkSpec& other) { return other.name() == name; };
  while (std::ranges::any_of(clone_.networks, has_name)) name += "_";
  NetworkSpec& spec = clone_.networks.emplace_back();
  spec.set_name(name);
  *spec.mutable_labels() = stack_labels();
  spec.set_driver(std::string{network::kOverlay});
  spec.set_internal(true);
  spec.set_attachable(true);
  if (is_own && network::is_encrypted(then->spec()))
    *spec.mutable_driver_options() = sorted_labels_of({{"encrypted", ""}});
  if (is_own && stack_of(then->spec().labels()) != stack_)
    clone_.notes.push_back("network " + name + " replaces " + original + ", without its other services");
  network_names_.emplace(original, name);
  return name;
}

// The original's name is an alias, because settings of the other services may use it.
void StackCloner::put_networks(const ServiceSpec& original, ServiceSpec& spec) {
  std::map<std::string, std::set<std::string>> aliases;  // by network
  for (const NetworkAttachmentConfig& attachment : service::networks(original)) {
    aliases[network_for(attachment.target())].insert(attachment.aliases().begin(), attachment.aliases().end());
    const Network* attached = state_named(networks_then_, attachment.target());
    if (attached == nullptr || attached->predefined()) note(spec, "it is not on the network of its node");
  }
  if (aliases.empty()) aliases.try_emplace(network_for({}));
  spec.clear_networks();
  spec.mutable_task()->clear_networks();
  for (auto& [target, names] : aliases) {
    names.insert(original.name());
    NetworkAttachmentConfig& attachment = *spec.mutable_task()->add_networks();
    attachment.set_target(target);
    for (const std::string& name : names) attachment.add_aliases(name);
  }
  if (spec.endpoint().ports().empty()) return;
  spec.mutable_endpoint()->clear_ports();
  note(spec, "it publishes no ports");
}

Result<void> StackCloner::put_file(FileReference& reference, bool secret, const ServiceSpec& spec) {
  const std::string what = (secret ? "secret " : "config ") + reference.name();
  const File* then = state_named(secret ? secrets_then_ : configs_then_, reference.name());
  const File* present = state_named(secret ? secrets_now_ : configs_now_, reference.name());
  if (present == nullptr) return skein::invalid(what + " was removed; create it again first");
  const std::string content = then != nullptr ? file_versions::content_of(*then, reference) : std::string{};
  const bool is_kept = file_versions::can_pin(singleton_in<KeptContents>(now_.cluster()), *present, content);
  reference.set_id(present->id());
  reference.set_content(is_kept ? content : present->spec().payload());
  note(spec, "it shares " + what + " with the original" +
                 (is_kept ? "" : ", with the present content, because that of the moment is not kept"));
  return {};
}

// The nodes' own volumes are not known here, so the log's index in the name makes sure that it is a new one.
void StackCloner::put_other_mount(Mount mount, ServiceSpec& spec) {
  const std::string source = mount.source();
  if (mount.type() == Mount::NPIPE || (mount.type() == Mount::BIND && service::may_contain_socket(source)))
    return note(spec, source + " is not mounted, because it may be or contain a socket or a device");
  if (mount.type() == Mount::BIND) {
    mount.set_read_only(true);
    mount.clear_propagation();
    note(spec, source + " is mounted read-only");
  }
  if (mount.type() == Mount::VOLUME) {
    mount.clear_volume_driver();
    mount.clear_volume_options();
    mount.clear_volume_subpath();  // an empty volume has no folders
    mount.clear_volume_labels();
  }
  if (mount.type() == Mount::VOLUME && !source.empty()) {
    mount.set_source(fmt::format("{}_{}", renamed(source), now_.index()));
    mount.set_has_volume_options(true);
    *mount.mutable_volume_labels() = stack_labels();
    clone_.plain_volumes.insert(mount.source());
    note(spec, "volume " + mount.source() + " is empty, because " + source + " does not have the driver skein");
  }
  *spec.mutable_task()->mutable_container()->add_mounts() = std::move(mount);
}

Result<void> StackCloner::add_volume(const std::string& original, const std::string& name) {
  const auto [known, is_new] = volume_originals_.emplace(name, original);
  if (known->second != original)
    return skein::invalid("the volumes " + known->second + " and " + original + " would both be cloned as " + name);
  if (volume_clones_.emplace(original, name).first->second != name)
    return skein::invalid("the services name volume " + original + " by different templates, so it cannot be cloned");
  if (!is_new) return {};
  const ClusterVolume* then = state_named(volumes_then_, original);
  const ClusterVolume* present = state_named(volumes_now_, original);
  if (then != nullptr && (present == nullptr || present->id() != then->id() || present->removing()))
    return skein::invalid("volume " + original + " was removed since that moment, and its snapshots with it");
  std::map<std::string, std::string> options{{"copies", "1"}};
  if (then != nullptr)
    for (const Label& option : present->spec().options())
      if (option.key() == "size" || option.key() == "keep") options.emplace(option.key(), option.value());
  ClonedVolume& cloned = clone_.volumes.emplace_back();
  cloned.original = original;
  cloned.spec.set_name(name);
  *cloned.spec.mutable_labels() = stack_labels();
  *cloned.spec.mutable_options() = sorted_labels_of(options);
  return {};
}

Result<void> StackCloner::put_mount(const ServiceSpec& original, const Mount& mount, ServiceSpec& spec) {
  ServiceSpec alone;  // with this mount only
  alone.set_name(original.name());
  if (original.has_replicated()) *alone.mutable_replicated() = original.replicated();
  if (original.has_replicated_job()) *alone.mutable_replicated_job() = original.replicated_job();
  Mount& changed = *alone.mutable_task()->mutable_container()->add_mounts();
  changed = mount;
  const std::vector<volume::Mounted> originals = volume::mounted_by_all_slots(alone);
  const auto is_of_driver = [this](const volume::Mounted& each) { return volumes_then_.contains(each.name); };
  if (!volume::names_driver(mount) && std::ranges::none_of(originals, is_of_driver)) {
    put_other_mount(mount, spec);
    return {};
  }
  constexpr std::string_view kServiceName = "{{.Service.Name}}";
  std::string source = mount.source();
  if (const std::size_t at = source.find(kServiceName); at != std::string::npos)
    source.replace(at, kServiceName.size(), original.name());
  const bool had_only_that_template = source != mount.source() && source.find("{{") == std::string::npos;
  changed.set_source(renamed(source));
  changed.clear_volume_options();
  if (changed.type() == Mount::VOLUME) {
    changed.set_has_volume_options(true);
    changed.set_volume_driver(std::string{volume::kDriver});
    *changed.mutable_volume_labels() = stack_labels();
  }
  alone.set_name(spec.name());
  const std::vector<volume::Mounted> copies = volume::mounted_by_all_slots(alone);
  if (copies.empty() || (copies.size() != originals.size() && !had_only_that_template))
    return skein::invalid("the mount of " + mount.source() + " in service " + original.name() + " cannot be cloned");
  for (std::size_t i = 0; i < std::min(copies.size(), originals.size()); ++i)
    if (Result<void> added = add_volume(originals[i].name, copies[i].name); !added) return added;
  *spec.mutable_task()->mutable_container()->add_mounts() = changed;
  return {};
}

Result<void> StackCloner::add_service(const ServiceSpec& original) {
  if (original.erased_by() != 0) return skein::invalid("the values of service " + original.name() + " were erased");
  ServiceSpec spec = original;
  spec.set_name(renamed(original.name()));
  put_labels(original, spec);
  put_networks(original, spec);
  ContainerSpec& container = *spec.mutable_task()->mutable_container();
  container.clear_mounts();
  for (const Mount& mount : original.task().container().mounts())
    if (Result<void> put = put_mount(original, mount, spec); !put) return put;
  for (const bool secret : {true, false})
    for (FileReference& reference : secret ? *container.mutable_secrets() : *container.mutable_configs())
      if (Result<void> put = put_file(reference, secret, spec); !put) return put;
  if (!container.pull().auth_payload().empty()) note(spec, "it has no registry login");
  container.clear_pull();
  const std::string driver = spec.task().log_driver().name();
  if (!service::keeps_logs_on_node(spec.task().log_driver())) {
    spec.mutable_task()->mutable_log_driver()->Clear();
    spec.mutable_task()->mutable_log_driver()->set_name("json-file");
    note(spec, "its logs stay on the node, and do not go to " + driver);
  }
  if (service::is_job(spec)) note(spec, "the job does not run");
  clone_.services.push_back(std::move(spec));
  return {};
}

// A volume of the driver takes the place of a plain one with its name, for every service that mounts that name.
Result<void> StackCloner::check_volume_names() const {
  std::set<std::string> taken;
  for (const ClusterVolume& each : now_.volumes()) taken.insert(each.spec().name());
  for (const VolumeHome& home : singleton_in<Storage>(now_.cluster()).volumes()) taken.insert(home.volume());
  for (const Service& service : now_.services())
    for (const volume::Mounted& each : volume::mounted_by_all_slots(service.spec())) taken.insert(each.name);
  for (const ClonedVolume& each : clone_.volumes)
    if (taken.contains(each.spec.name()))
      return skein::invalid("volume " + each.spec.name() +
                            " exists already; remove it, or give the clone another name");
  return {};
}

Result<StackClone> StackCloner::run() {
  if (!has_object_of_stack(past_.services(), stack_))
    return Refusal{Errc::not_found, "stack " + stack_ + " has no services at that moment"};
  if (copy_ == stack_ || has_object_of_stack(now_.services(), copy_) || has_object_of_stack(now_.networks(), copy_) ||
      has_object_of_stack(now_.secrets(), copy_) || has_object_of_stack(now_.configs(), copy_))
    return skein::invalid("stack " + copy_ + " exists already; remove it, or give the clone another name");
  for (const auto& [name, original] : services_then_) {
    if (stack_of(original->spec().labels()) != stack_) continue;
    if (!is_cloned(*original))
      clone_.notes.push_back(name + " is left out, because it runs on a schedule");
    else if (const Result<void> added = add_service(original->spec()); !added)
      return added.refusal();
  }
  if (clone_.services.empty()) return skein::invalid("stack " + stack_ + " has only jobs that run on a schedule");
  if (const Result<void> unused = check_volume_names(); !unused) return unused.refusal();
  return std::move(clone_);
}

}  // namespace

Result<StackClone> clone_of_stack(const Snapshot& past, const Snapshot& now, const std::string& stack,
                                  const std::string& copy) {
  return StackCloner{past, now, stack, copy}.run();
}

}  // namespace skein::cli
