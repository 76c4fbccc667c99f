#include "actors/plan/revert/revert_state.h"

#include <xxhash.h>

#include <iterator>

#include "actors/plan/route/route_files.h"
#include "actors/plan/service/start_order.h"
#include "events/domain/file_versions.h"
#include "events/domain/network.h"
#include "events/domain/service.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/task_state.h"
#include "events/views/ran_images.h"

namespace skein::plan {
namespace {

template <class Ptr>
RevertState::ByName<Ptr> indexed_by_name(const std::vector<Ptr>& objects) {
  RevertState::ByName<Ptr> named;
  for (const Ptr& object : objects) named.emplace(object->spec().name(), object);
  return named;
}

void make_portable(google::protobuf::RepeatedPtrField<FileReference>& references,
                   const RevertState::ByName<FilePtr>& files) {
  for (FileReference& reference : references) {
    if (const FilePtr file = object_named(files, reference.name()))
      reference.set_content(std::string{file_versions::content_of(*file, reference)});
    reference.clear_id();
  }
}

}  // namespace

bool RevertScope::has(const ObjectName& object, const google::protobuf::RepeatedPtrField<Label>& labels) const {
  if (objects && objects->contains(object)) return true;
  if (object.first == Aggregate::node) return nodes;
  if (!service.empty()) return object.first == Aggregate::service && object.second == service;
  return !objects && (stack.empty() || file_versions::stack_of(labels) == stack);
}

NetworkPtr RevertState::ingress() const {
  for (const auto& [name, network] : networks)
    if (network->spec().ingress()) return network;
  return nullptr;
}

ServiceSpec RevertState::portable(ServiceSpec spec) const {
  for (auto* list : {spec.mutable_networks(), spec.mutable_task()->mutable_networks()})
    for (NetworkAttachmentConfig& attachment : *list)
      if (const auto name = network_names.find(attachment.target()); name != network_names.end())
        attachment.set_target(name->second);
  ContainerSpec& container = *spec.mutable_task()->mutable_container();
  container.clear_pull();
  make_portable(*container.mutable_secrets(), secrets);
  make_portable(*container.mutable_configs(), configs);
  return spec;
}

RevertState revert_state_of(const View& view) {
  RevertState state;
  state.index = view.index().value();
  state.at_ns = view.time().ns;
  state.cluster = view.cluster() ? view.cluster() : std::make_shared<const Cluster>();
  state.kept = view.kept_contents();
  state.services = indexed_by_name(view.services());
  state.networks = indexed_by_name(view.networks());
  state.secrets = indexed_by_name(view.secrets());
  state.configs = indexed_by_name(view.configs());
  for (const Object& object : view.objects(Aggregate::volume))
    if (const auto each = object.as<ClusterVolume>(); !each->removing()) state.volumes.emplace(object.name(), each);
  for (const NodePtr& node : view.nodes()) state.nodes.emplace(node->id(), node);
  for (const auto& [name, network] : state.networks) state.network_names.emplace(network->id(), name);
  return state;
}

void read_runs(const View& view, const RevertScope& scope, RevertState& state) {
  for (const auto& [name, service] : state.services) {
    if (!scope.has({Aggregate::service, name}, service->spec().labels())) continue;
    ServiceRun& run = state.runs[name];
    for (const ExactImage& image : ran_images(view, *service)) run.image_ids.insert(image.id());
    run.image = image_to_pin(view, *service);
    const std::vector<TaskPtr> tasks = view.tasks_of_service(service->id());
    run.is_up = is_up(*service, tasks);
    if (service->spec().task().container().mounts().empty()) continue;
    for (const TaskPtr& task : tasks)
      if (is_live(*task)) run.slots.insert(task->slot());
  }
}

std::vector<ObjectName> references_of(const ServiceSpec& portable) {
  std::vector<ObjectName> names;
  for (const NetworkAttachmentConfig& attachment : service::networks(portable))
    if (attachment.target() != network::kHost && attachment.target() != network::kBridge)
      names.emplace_back(Aggregate::network, attachment.target());
  file_versions::each_reference(portable, [&](const FileReference& reference, bool secret) {
    names.emplace_back(secret ? Aggregate::secret : Aggregate::config, reference.name());
  });
  return names;
}

std::vector<ObjectName> route_objects_of(const RevertState& state, const ServiceSpec& spec) {
  std::vector<ObjectName> objects;
  for (const RouteFile& file : route_files(spec))
    objects.emplace_back(
        file.kind(), state.files(file.kind()).contains(file.names.front()) ? file.names.front() : file.names.back());
  return objects;
}

std::vector<ObjectName> objects_used_by(const RevertState& state, const ServiceSpec& portable,
                                        const NetworkPtr& ingress) {
  std::vector<ObjectName> used = references_of(portable);
  for (ObjectName& object : route_objects_of(state, portable)) used.push_back(std::move(object));
  if (ingress && route::needs_ingress(portable)) used.emplace_back(Aggregate::network, ingress->spec().name());
  return used;
}

std::map<ObjectName, std::set<std::string>> users_of_objects(const RevertState& state) {
  std::map<ObjectName, std::set<std::string>> users;
  const NetworkPtr ingress = state.ingress();
  for (const auto& [name, service] : state.services)
    for (const ObjectName& object : objects_used_by(state, state.portable(service->spec()), ingress))
      users[object].insert(name);
  return users;
}

void set_ids(ServiceSpec& portable, const FindId& id_of) {
  for (auto* list : {portable.mutable_networks(), portable.mutable_task()->mutable_networks()})
    for (NetworkAttachmentConfig& attachment : *list)
      if (std::string id = id_of({Aggregate::network, attachment.target()}); !id.empty())
        attachment.set_target(std::move(id));
  ContainerSpec& container = *portable.mutable_task()->mutable_container();
  for (FileReference& secret : *container.mutable_secrets()) secret.set_id(id_of({Aggregate::secret, secret.name()}));
  for (FileReference& config : *container.mutable_configs()) config.set_id(id_of({Aggregate::config, config.name()}));
}

std::string hash_of_bytes(const std::string& bytes) {
  XXH128_canonical_t hash;
  XXH128_canonicalFromHash(&hash, XXH3_128bits(bytes.data(), bytes.size()));
  return {std::begin(hash.digest), std::end(hash.digest)};
}

std::string spec_hash(const ServiceSpec& spec) {
  ServiceSpec own = spec;
  ContainerSpec& container = *own.mutable_task()->mutable_container();
  for (auto* list : {container.mutable_secrets(), container.mutable_configs()})
    for (FileReference& reference : *list) reference.clear_content();
  return hash_of_bytes(own.SerializeAsString());
}

std::string spec_hash(const FileSpec& spec) { return hash_of_bytes(spec.SerializeAsString()); }
std::string spec_hash(const NodeSpec& spec) { return hash_of_bytes(spec.SerializeAsString()); }

}  // namespace skein::plan
