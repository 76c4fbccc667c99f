// Networks state: the state of the networks actor (networks_actor.h) and the functions of its parts:
//
//   networks_addresses.cpp  addresses of tasks, services and nodes; requests that wait until an address is free
//   networks_attached.cpp   standalone containers on networks of the swarm
//   networks_actor.cpp      encryption keys, following the log, updates for the nodes, and the actor's behaviour
// Included by these files only. Threads: the actor's.
#pragma once
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/leader/networks_actor.h"
#include "actors/plan/network/address_book.h"
#include "actors/plan/network/attached_names.h"
#include "actors/plan/network/confirmations.h"
#include "actors/plan/network/network_updates.h"
#include "actors/plan/network/round_pacing.h"
#include "events/base/indexed_id_map.h"

namespace skein::networks_actor {

struct Draining {
  DrainTask task;
  std::optional<std::int64_t> lease_over_ns;  // none until the nodes have been told
};

struct NetworksState {
  static inline const char* name = "networks";
  NetworksArgs args;
  plan::AddressBook book;
  plan::NetworkUpdates news;
  plan::Confirmations confirmations;
  plan::RoundPacing pacing;
  ClusterPtr cluster;
  MeshTrust trust;
  std::uint64_t trust_index = 0;            // of the record that changed it, while it has former networks; else 0
  std::int64_t trust_over_ns = 0;           // those are then forgotten, whoever has not confirmed
  IndexedIdMap<NetworkListener> listeners;  // by node
  std::vector<NetworkListener> await_round;
  plan::AttachedNames attached;
  std::uint64_t index = 0;                          // of the newest record that was followed
  std::uint64_t told = 0;                           // all nodes that listen have been sent the changes up to this index
  std::multimap<std::uint64_t, Draining> draining;  // by the index that all nodes must know
  PlacementSource refused;                          // the scheduler whose tasks wait for an address
  std::map<std::string, NodePtr> nodes;
  std::set<std::string> unaddressed;                               // nodes that wait for an ingress address
  std::map<std::string, std::vector<AttachContainers>> postponed;  // by node: until the chosen address is free
  bool tell_queued = false;
  bool look_queued = false;
};

using Self = NetworksActor::stateful_pointer<NetworksState>;
using Addresses = plan::AddressBook::Addresses;

// ---- networks_addresses.cpp ----------------------------------------------------------------------------------------

void assign(Self self, const AssignOnNetworks& request);
void give_virtual_ips(Self self, const WantVirtualIps& request);
void hold(Self self, const std::string& holder, const Addresses& addresses);  // as the log shows
void address_node(Self self, const Node& node);
void hold_node_address(Self self, const Node& node);
void follow_trust(Self self, const ClusterSpec& spec);
void look_at_leases(Self self);
void add_draining(Self self, const DrainTask& task);
void begin_drain_leases(Self self, std::uint64_t told_before);  // after a round
void end_drain_leases(Self self);                               // visits all draining tasks, so only the timer calls it

// ---- networks_attached.cpp -----------------------------------------------------------------------------------------

void attach_all(Self self, const AttachContainers& all);
void attach_postponed(Self self);
void follow_attached(Self self, const std::string& node_id,
                     const google::protobuf::RepeatedPtrField<AttachedContainer>& containers);

}  // namespace skein::networks_actor
