// RevertState: the objects of a View that a revert compares, by name, and the scope of a revert.
//
// Objects that are created again get new ids, so a revert compares *portable* specs: they name networks, secrets and
// configs by name, name the content of each secret and config, and have no registry login. Pure; a RevertState shares
// the immutable states of its View and may be used on any thread.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "events/proto/image_runs.pb.h"
#include "events/views/view.h"

namespace skein::plan {

using ObjectName = std::pair<Aggregate, std::string>;  // a node's name is its id

// At most one of `stack`, `service` and `objects` is set; none: the whole cluster.
struct RevertScope {
  std::string stack = {};
  std::string service = {};
  std::optional<std::set<ObjectName>> objects = {};
  bool nodes = false;  // all nodes, too

  bool has(const ObjectName& object, const google::protobuf::RepeatedPtrField<Label>& labels) const;
};

struct ServiceRun {
  std::set<std::string> image_ids;     // that its tasks run; empty: not known
  std::optional<ExactImage> image;     // the one to pin
  bool is_up = false;                  // start_order.h
  std::set<std::uint64_t> slots = {};  // of its live tasks, if it has mounts
};

struct RevertState {
  template <class Ptr>
  using ByName = std::map<std::string, Ptr, std::less<>>;

  std::uint64_t index = 0;
  std::int64_t at_ns = 0;
  ClusterPtr cluster;           // never null
  StatePtr<KeptContents> kept;  // likewise
  ByName<ServicePtr> services;
  ByName<NetworkPtr> networks;
  ByName<FilePtr> secrets;
  ByName<FilePtr> configs;
  ByName<StatePtr<ClusterVolume>> volumes;  // without those that are being removed
  ByName<NodePtr> nodes;                    // by id
  ByName<ServiceRun> runs;                  // of the services that read_runs() was called for
  ByName<std::string> network_names;        // by id

  const ByName<FilePtr>& files(Aggregate kind) const { return kind == Aggregate::secret ? secrets : configs; }
  ByName<FilePtr>& files(Aggregate kind) { return kind == Aggregate::secret ? secrets : configs; }
  NetworkPtr ingress() const;  // null: there is none
  ServiceSpec portable(ServiceSpec spec) const;
};

RevertState revert_state_of(const View& view);
// Fills state.runs for the services in `scope`. Cost: linear in their tasks.
void read_runs(const View& view, const RevertScope& scope, RevertState& state);

template <class Ptr>
Ptr object_named(const RevertState::ByName<Ptr>& objects, std::string_view name) {
  const auto found = objects.find(name);
  return found == objects.end() ? Ptr{} : found->second;
}

// The networks, secrets and configs that a portable spec names. The networks of every node are not among them.
std::vector<ObjectName> references_of(const ServiceSpec& portable);

// The names of the services that use each network, secret and config. Published ports use the ingress network.
std::map<ObjectName, std::set<std::string>> users_of_objects(const RevertState& state);
std::vector<ObjectName> objects_used_by(const RevertState& state, const ServiceSpec& portable,
                                        const NetworkPtr& ingress);
// The secrets and configs that its routes name; those that `state` lacks by the names that were typed.
std::vector<ObjectName> route_objects_of(const RevertState& state, const ServiceSpec& spec);

// Sets the ids in a portable spec. `id_of` returns an empty id for an unknown name, which then stays.
using FindId = std::function<std::string(const ObjectName&)>;
void set_ids(ServiceSpec& portable, const FindId& id_of);

// RevertStep.object_id of a secret or config that an earlier step has created: it is found by its name.
inline constexpr std::string_view kCreatedEarlier = "?";

// For RevertStep.expected. That of a service ignores the versions of its files, which the leader changes by itself.
std::string spec_hash(const ServiceSpec& spec);
std::string spec_hash(const FileSpec& spec);
std::string spec_hash(const NodeSpec& spec);
std::string hash_of_bytes(const std::string& bytes);

}  // namespace skein::plan
