// Admission: the facts that decide whether a command is admitted, as plain data. Not an actor, not thread-safe.
//
// Holds the newest state of all aggregates but tasks, and which names, references and published ports are taken, by the
// log and by commands under way (Claims). The leader's actors get the state from here, too. Deciders get their facts
// from here.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/base/messages.h"
#include "actors/leader/claims.h"
#include "actors/leader/content_gate.h"
#include "actors/plan/network/port_table.h"
#include "actors/plan/network/used_subnets.h"
#include "actors/plan/route/host_path_table.h"
#include "actors/plan/route/route_files.h"
#include "events/base/id_map.h"
#include "events/domain/file_versions.h"
#include "events/domain/network.h"

namespace skein {

class Admission {
 public:
  explicit Admission(const LeaderSeed& seed);
  void follow(const Change& change);

  const ClusterPtr& cluster() const { return cluster_; }  // null: there is none yet
  const Singletons& singletons() const { return singletons_; }
  StoragePtr storage() const { return singletons_.get<Storage>(); }
  StatePtr<KeptContents> kept() const { return singletons_.get<KeptContents>(); }
  void follow_log_level(const Event& event);
  std::uint32_t log_level() const { return log_level_; }
  // Refused: the node's release cannot read the log, so its daemon would end if it became a manager.
  Result<void> check_can_manage(const NodeDescription& node) const;
  const std::shared_ptr<const NodeTable>& nodes() const { return nodes_; }
  bool was_removed(std::string_view node_id) const { return removed_nodes_.contains(node_id); }
  ServicePtr service(std::string_view id) const;  // null: there is none; likewise below
  NetworkPtr network(std::string_view id) const;
  FilePtr file(Aggregate kind, std::string_view id) const;   // a secret or a config
  Object object(Aggregate kind, std::string_view id) const;  // of a kind for ask_object(); empty: there is none
  std::vector<Object> objects(Aggregate kind) const;         // of a generic kind

  const IdMap<ServicePtr>& services() const { return services_; }  // by id
  file_versions::FindFile file_finder() const;                     // its results are valid until the next change

  // ---- names ----
  // The name is the command's until it has ended. Refused: "name conflicts with an existing object: ...".
  Result<void> claim_name(const std::string& command, Aggregate kind, const std::string& name);
  Claims& claims() { return claims_; }
  ContentGate& content_gate() { return content_gate_; }

  // ---- services ----
  // The command with its service's networks named by id, as the log names them. Unknown names stay.
  std::shared_ptr<const Command> with_network_ids(std::shared_ptr<const Command> command) const;
  // The command with the contents of its service's secrets and configs pinned (events/domain/file_versions.h).
  // `before`: the service that it updates. Refused: it keeps a content that was destroyed.
  Result<std::shared_ptr<const Command>> with_contents(std::shared_ptr<const Command> command,
                                                       const Service& before) const;
  // Do all networks, secrets and configs exist that `spec` refers to? Networks may be named by id or name.
  Result<void> check_references(const ServiceSpec& spec) const;
  // Would all services together ask for too many tasks if `service_id` (empty: a new one) had `spec`? Services that are
  // being created are not counted: the limit stops a mistake, it does not share out a resource.
  Result<void> check_replicas(const std::string& service_id, const ServiceSpec& spec) const;
  // The endpoint of `spec` without virtual IPs. Its ports and routes stay the service's until settle_ports().
  // `command` may be null; its preferred ports are taken if they are free.
  Result<Endpoint> claim_ports(const std::string& service_id, const ServiceSpec& spec, const Command* command);
  void settle_ports(const std::string& service_id);  // the log shows what came of it

  // ---- routes (admission_routes.cpp) ----
  // Refused: HostPathTable::check(); a secret or config of a route is missing or malformed.
  Result<void> check_routes(const std::string& service_id, const ServiceSpec& spec, const World& world) const;

  // ---- networks, secrets, configs ----
  network::NetworkFacts network_facts() const;
  network::NetworkUse use_of_network(const std::string& id) const;
  std::vector<std::string> services_using(Aggregate kind, const std::string& id) const;  // names
  // Refused: nodes would need the tunnel, and one cannot have it. `joining` may be null.
  Result<void> check_tunnel(const ClusterSpec& spec, const NodePtr& joining, bool adds_encrypted_network) const;

 private:
  Result<void> check_volume_limit(const ServiceSpec& spec) const;
  template <class Ptr>
  using ById = IdMap<Ptr>;

  void follow_node(const Change& change);
  void note_node(const NodePtr& node);
  void follow_service(const Change& change);
  void follow_network(const Change& change);
  void count_replicas(const Change& change);
  void hold_ports(const std::string& service_id);
  template <class Held>
  void follow_named(const Change& change, Held state, ById<Held>& by_id);
  std::string network_id(const std::string& id_or_name) const;  // empty: there is none
  Result<void> check_files(const google::protobuf::RepeatedPtrField<FileReference>& files, Aggregate kind) const;
  FilePtr route_file(const plan::RouteFile& wanted) const;  // null: there is none
  bool has_route_with(const ServiceSpec& spec, const std::string& file_id) const;
  Result<void> check_route_files(const ServicePtr& before, const ServiceSpec& spec, const World& world) const;
  template <class Visit>
  void each_spec(const Visit& visit) const;  // of services, also of those that a command under way may create or update

  ClusterPtr cluster_;
  Singletons singletons_;
  std::uint32_t log_level_;
  std::shared_ptr<const NodeTable> nodes_;
  std::set<std::string, std::less<>> removed_nodes_;
  std::set<std::string> without_tunnel_;      // nodes that cannot have it
  std::map<std::string, NodePtr> attaching_;  // those with containers of their own on networks of the swarm
  ById<ServicePtr> services_;
  std::uint64_t replicas_ = 0;  // of all services together
  ById<NetworkPtr> networks_;
  struct UsedByNetworks {
    plan::UsedSubnets subnets;
    std::vector<std::uint32_t> vnis;  // sorted
    void add(const Network& network);
  };
  mutable std::optional<UsedByNetworks> used_;  // of networks_; made when it is needed, and dropped at a removal
  std::string ingress_id_;                      // empty: there is none
  ById<Object> objects_;                        // of the generic kinds
  std::map<std::pair<Aggregate, std::string>, std::string> names_;  // to ids
  plan::PortTable ports_;
  plan::HostPathTable host_paths_;
  std::map<std::string, std::pair<ServiceSpec, Endpoint>> claimed_ports_;  // by service: what it may get
  Claims claims_;
  ContentGate content_gate_;
};

}  // namespace skein
