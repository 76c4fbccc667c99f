#include "actors/plan/revert/revert_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "actors/plan/network/port_table.h"
#include "actors/plan/route/host_path_table.h"
#include "events/base/rng.h"
#include "events/domain/config.h"
#include "events/domain/erased_values.h"
#include "events/domain/file_versions.h"
#include "events/domain/kept_contents.h"
#include "events/domain/network.h"
#include "events/domain/secret.h"
#include "events/domain/service.h"
#include "events/domain/spec/object_limits.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/spec/service_spec.h"
#include "events/domain/volume.h"

namespace skein::plan {
namespace {

constexpr const char* kWhyDestroyed = "(by a purge, or according to the setting secrets.keep)";

Refusal cannot(std::string text) { return {Errc::failed_precondition, std::move(text)}; }
Refusal changed_since_plan() { return cannot("it has changed since the plan was made"); }
Refusal name_is_taken() { return cannot("its name is taken"); }

template <class Ptr>
bool is_as_planned(const Ptr& object, const RevertStep& step) {
  return object && (object->id() == step.object_id() || step.object_id() == kCreatedEarlier) &&
         (step.expected().empty() || step.expected() == spec_hash(object->spec()));
}

class RevertTrial {
 public:
  explicit RevertTrial(RevertState state)
      : state_{std::move(state)}, kept_{*state_.kept}, users_{users_of_objects(state_)}, ingress_{state_.ingress()} {
    for (const auto& [name, service] : state_.services) {
      ports_.hold(service->id(), name, service->endpoint());
      places_.hold(service->id(), {&service->spec()});
      replicas_ += service::replicas_of(service->spec());
    }
  }

  Result<void> take(const RevertStep& step);

 private:
  std::string new_id() { return fmt::format("new object {}", ++records_); }
  Result<void> check_unused(const ObjectName& object);
  Result<void> check_references(const ServiceSpec& spec) const;
  void forget_service(const Service& service);
  template <class Body>
  Result<void> put_service(const RevertStep& step, const Body& body);
  Result<void> remove_service(const RevertStep& step);
  Result<void> create_network(const RevertStep& step);
  Result<void> remove_network(const RevertStep& step);
  Result<Decision> decide_file(const RevertStep& step, const File& file);
  Result<void> change_file(const RevertStep& step);
  Result<void> restore_volume(const RevertStep& step) const;

  RevertState state_;
  KeptContents kept_;
  std::map<ObjectName, std::set<std::string>> users_;
  NetworkPtr ingress_;
  PortTable ports_;
  HostPathTable places_;
  std::uint64_t replicas_ = 0;
  std::uint64_t records_ = 0;
  std::set<ObjectName> refused_;  // what follows from their absence is not reported
};

Result<void> RevertTrial::check_unused(const ObjectName& object) {
  const std::set<std::string>& users = users_[object];
  return users.empty() ? Result<void>{} : cannot("service " + *users.begin() + " uses it");
}

Result<void> RevertTrial::check_references(const ServiceSpec& spec) const {
  for (const auto& [kind, name] : objects_used_by(state_, spec, nullptr)) {
    const bool exists = kind == Aggregate::network ? state_.networks.contains(name) : state_.files(kind).contains(name);
    if (!exists && !refused_.contains({kind, name}))
      return cannot(fmt::format("{} {} does not exist", aggregate_name(kind), name));
  }
  if (route::needs_ingress(spec) && !ingress_) return cannot("there is no ingress network");
  Result<void> contents;
  file_versions::each_reference(spec, [&](const FileReference& reference, bool secret) {
    const ObjectName object{secret ? Aggregate::secret : Aggregate::config, reference.name()};
    const FilePtr file = object_named(state_.files(object.first), object.second);
    if (!file || refused_.contains(object) || file_versions::can_pin(kept_, *file, reference.content())) return;
    const bool is_kept = !kept_contents::named(kept_, secret, object.second, reference.content()).empty();
    const std::string why = is_kept
                                ? "is a new one with the same name, and the content of that moment is kept for the "
                                  "removed one; remove the new one and revert again, or add --current-secrets to use it"
                                : std::string{"has changed, and its content of that moment was destroyed "} +
                                      kWhyDestroyed + "; --current-secrets uses the present one";
    contents = cannot(fmt::format("{} {} {}", aggregate_name(object.first), object.second, why));
  });
  return contents;
}

void RevertTrial::forget_service(const Service& service) {
  for (const ObjectName& object : objects_used_by(state_, state_.portable(service.spec()), ingress_))
    users_[object].erase(service.spec().name());
  replicas_ -= service::replicas_of(service.spec());
  ports_.release(service.id());
  places_.hold(service.id(), {});
}

template <class Body>
Result<void> RevertTrial::put_service(const RevertStep& step, const Body& body) {
  const ServicePtr before = object_named(state_.services, step.name());
  if (step.object_id().empty() && before) return name_is_taken();
  if (!step.object_id().empty() && !is_as_planned(before, step)) return changed_since_plan();
  const ServiceSpec& spec = body.spec();
  if (before) forget_service(*before);
  auto after = std::make_shared<Service>();
  after->set_id(before ? before->id() : new_id());
  *after->mutable_spec() = spec;
  Endpoint preferred;
  *preferred.mutable_ports() = body.preferred_ports();
  const Result<Endpoint> endpoint = ports_.resolve(after->id(), spec.endpoint(), preferred);
  if (endpoint) ports_.hold(after->id(), spec.name(), *endpoint);
  const Result<void> places = places_.check(after->id(), spec);
  if (places) places_.hold(after->id(), {&spec});
  for (const ObjectName& object : objects_used_by(state_, spec, ingress_)) users_[object].insert(spec.name());
  replicas_ += service::replicas_of(spec);
  state_.services[spec.name()] = after;
  if (Result<void> whole = check_not_erased(spec); !whole) return whole;
  ServiceSpec with_ids = spec;
  set_ids(with_ids, [](const ObjectName& object) { return object.second; });
  if (Result<void> valid = service::validate(with_ids); !valid) return valid;
  if (!endpoint) return endpoint.refusal();
  if (!places) return places.refusal();
  const bool grows = !before || service::replicas_of(spec) > service::replicas_of(before->spec());
  if (grows && replicas_ > kSwarmReplicasMax)
    return cannot(fmt::format("a swarm has at most {} replicas", kSwarmReplicasMax));
  return check_references(spec);
}

Result<void> RevertTrial::remove_service(const RevertStep& step) {
  const ServicePtr service = object_named(state_.services, step.name());
  if (!is_as_planned(service, step)) return changed_since_plan();
  forget_service(*service);
  state_.services.erase(step.name());
  return {};
}

Result<void> RevertTrial::create_network(const RevertStep& step) {
  const CreateNetwork& command = step.command().create_network();
  if (state_.networks.contains(step.name())) return name_is_taken();
  network::NetworkFacts facts;
  facts.ingress_id = ingress_ ? ingress_->id() : std::string{};
  facts.default_pool.assign(state_.cluster->default_addr_pool().begin(), state_.cluster->default_addr_pool().end());
  facts.subnet_size = state_.cluster->subnet_size();
  for (const auto& [name, other] : state_.networks) {
    if (other->vni() != 0) facts.used_vnis.push_back(other->vni());
    for (const IpamConfig& ipam : other->ipam()) facts.used_subnets.push_back(ipam.subnet());
  }
  auto created = std::make_shared<Network>();
  created->set_id(new_id());
  SeededRng rng{0};
  const Result<Decision> decision = network::decide(*created, command, facts, {{}, rng});
  if (!decision && !command.spec().ipam().empty())
    return cannot("subnet " + command.spec().ipam(0).subnet() + ": " + decision.refusal().text);
  if (!decision) return decision.refusal();
  network::evolve(*created, decision->events.front(), {state_.index + records_, state_.at_ns});
  if (created->spec().ingress()) ingress_ = created;
  state_.networks[step.name()] = std::move(created);
  return {};
}

Result<void> RevertTrial::remove_network(const RevertStep& step) {
  const NetworkPtr network = object_named(state_.networks, step.name());
  if (!network || network->id() != step.object_id()) return changed_since_plan();
  state_.networks.erase(step.name());
  if (network == ingress_) ingress_ = nullptr;
  if (network->predefined()) return cannot("it is predefined");
  const auto is_it = [&](const TaskNetwork& attached) { return attached.network_id() == network->id(); };
  for (const auto& [id, node] : state_.nodes)
    for (const AttachedContainer& container : node->attached())
      if (std::ranges::any_of(container.networks(), is_it))
        return cannot("container " + container.name() + " on node " + node->description().hostname() + " uses it");
  return check_unused({Aggregate::network, step.name()});
}

Result<Decision> RevertTrial::decide_file(const RevertStep& step, const File& file) {
  const Command& command = step.command();
  const bool secret = aggregate_of(command) == Aggregate::secret;
  const file::Kind& kind = secret ? secret::kind() : config::kind();
  if (command.has_remove_secret() || command.has_remove_config())
    return file::decide_remove(kind, file, {}, *state_.cluster, kept_);
  if (command.has_relabel_secret() || command.has_relabel_config()) {
    const FileSpec& spec = secret ? command.relabel_secret().spec() : command.relabel_config().spec();
    return file::decide_relabel(kind, file, {file.revision(), spec, nullptr}, {});
  }
  const FileSpec& spec = secret ? command.restore_secret().spec() : command.restore_config().spec();
  const std::string& content = secret ? command.restore_secret().content() : command.restore_config().content();
  if (content != file.spec().payload() && kept_contents::named(kept_, secret, step.name(), content).empty())
    return cannot(fmt::format("its content of that moment was destroyed {}; {}", kWhyDestroyed,
                              file.revision() != 0 ? "--current-secrets keeps the present one"
                                                   : "create it again, and revert with --current-secrets"));
  return file::decide_restore(kind, file, spec, content, kept_);
}

Result<void> RevertTrial::change_file(const RevertStep& step) {
  const Aggregate kind = aggregate_of(step.command());
  if (step.object_id() == kCreatedEarlier && refused_.contains({kind, step.name()})) return {};
  const FilePtr before = object_named(state_.files(kind), step.name());
  if (step.object_id().empty() && before) return name_is_taken();
  if (!step.object_id().empty() && !is_as_planned(before, step)) return changed_since_plan();
  auto file = before ? std::make_shared<File>(*before) : std::make_shared<File>();
  if (!before) file->set_id(new_id());
  const Result<Decision> decision = decide_file(step, *file);
  if (!decision) return decision.refusal();
  const RecordHead head{state_.index + ++records_, state_.at_ns};
  for (const Event& event : decision->events) {
    if (owner_of(event) == Aggregate::kept_contents) kept_contents::evolve(kept_, event, head);
    if (aggregate_of(event) == kind) (kind == Aggregate::secret ? secret::evolve : config::evolve)(*file, event, head);
  }
  state_.files(kind)[step.name()] = file;
  if (std::ranges::none_of(decision->events, removes_object)) return {};
  state_.files(kind).erase(step.name());
  return check_unused({kind, step.name()});
}

Result<void> RevertTrial::restore_volume(const RevertStep& step) const {
  const StatePtr<ClusterVolume> present = object_named(state_.volumes, step.name());
  if (!present || present->id() != step.object_id()) return changed_since_plan();
  if (volume::find_snapshot(*present, step.command().restore_volume().number()) == nullptr) return changed_since_plan();
  if (present->has_move() || present->has_opening()) return cannot("it is being moved or restored; wait for the end");
  const NodePtr owner = object_named(state_.nodes, present->owner());
  if (!owner || owner->status().state() != NodeStatus::READY) return cannot("its owner is down");
  return {};
}

Result<void> RevertTrial::take(const RevertStep& step) {
  const Command& command = step.command();
  Result<void> taken = [&]() -> Result<void> {
    switch (command.body_case()) {
      case Command::kCreateService:
        return put_service(step, command.create_service());
      case Command::kUpdateService:
        return put_service(step, command.update_service());
      case Command::kRemoveService:
        return remove_service(step);
      case Command::kCreateNetwork:
        return create_network(step);
      case Command::kRemoveNetwork:
        return remove_network(step);
      case Command::kRestoreSecret:
      case Command::kRestoreConfig:
      case Command::kRelabelSecret:
      case Command::kRelabelConfig:
      case Command::kRemoveSecret:
      case Command::kRemoveConfig:
        return change_file(step);
      case Command::kRestoreVolume:
        return restore_volume(step);
      case Command::kUpdateNode:
        return is_as_planned(object_named(state_.nodes, step.object_id()), step) ? Result<void>{}
                                                                                 : changed_since_plan();
      default:
        return cannot("a revert has no such step");
    }
  }();
  if (!taken) refused_.insert({aggregate_of(command), step.name()});
  return taken;
}

}  // namespace

std::vector<std::string> check_steps(RevertState state, std::span<const RevertStep> steps) {
  RevertTrial trial{std::move(state)};
  std::vector<std::string> refusals;
  for (const RevertStep& step : steps)
    if (const Result<void> taken = trial.take(step); !taken)
      refusals.push_back("cannot " + step_text(step) + ": " + taken.refusal().text);
  return refusals;
}

std::string step_text(const RevertStep& step) {
  const Command& command = step.command();
  if (command.has_restore_volume()) return "restore volume " + step.name();
  const bool removes = command.has_remove_service() || command.has_remove_network() || command.has_remove_secret() ||
                       command.has_remove_config();
  const char* verb = removes ? "remove" : step.object_id().empty() ? "create" : "update";
  return fmt::format("{} {} {}", verb, aggregate_name(aggregate_of(command)), step.name());
}

}  // namespace skein::plan
