// NetworkUpdates: what each node is told of the swarm's networks (events/proto/mesh.proto). The leader's side of
// swarm_networks.h: it is told what the log says, and says what that means for whom.
//
// A node takes part in the ingress network always, in an overlay while it has a task there. It knows every node, and
// the services and tasks of its networks. Changes gather by network until they are taken. Nodes and services are
// kept encoded (encoded_changes.h), tasks in parts (mesh_task_parts.h). Nodes share the bytes of a round.
// A node that is down is told nothing, and the whole when it is back. Its tasks are gone for all others, so that nobody
// goes on sending to them, whatever had begun.
// One owner, no threads.
#pragma once
#include <absl/container/btree_map.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/plan/network/held_digests.h"
#include "actors/plan/network/inline_bytes.h"
#include "actors/plan/network/mesh_task_parts.h"
#include "events/base/id_map.h"
#include "events/base/indexed_id_map.h"
#include "events/base/result.h"
#include "events/base/shared_bytes.h"
#include "events/proto/mesh.pb.h"
#include "events/views/string_hash.h"
#include "events/views/view.h"

namespace skein::plan {

inline constexpr std::size_t kNetworkPartBytes = 1 << 20;

// Changes, and the nodes that get them.
struct NetworkTelling {
  std::vector<std::string> node_ids;
  bool complete = false;
  std::vector<ByteChain> parts;  // for network_messages(); at least one
};

class NetworkUpdates {
 public:
  NetworkUpdates() = default;
  NetworkUpdates(const NetworkUpdates&) = delete;  // its entries point to each other
  NetworkUpdates& operator=(const NetworkUpdates&) = delete;

  void set_cluster(const Cluster& cluster) { data_path_port_ = cluster.data_path_port(); }
  void set_trust(const MeshTrust& trust);
  void keys_are(std::vector<NetworkKey> keys);  // of encrypted networks, newest first
  void set_node(const Node& node);
  void node_gone(const std::string& id);
  void set_network(const NetworkPtr& network);
  void network_gone(const std::string& id);
  void set_service(const Service& service);
  void service_gone(const std::string& id);
  void set_task(const Task& task, const SpecVersion& spec);
  void task_gone(const std::string& id);
  bool has_task(const std::string& id) const;  // only tasks with addresses are known; those never change

  // From now on it is told what is new; the whole first, without the tasks of networks whose digest is in `held`.
  void listen(const std::string& node_id, const TaskDigests& held = {});
  // What is new since the last call. Nobody is named twice, and those with nothing new are not named.
  // A part has at most `part_bytes`, unless one entry alone is larger.
  std::vector<NetworkTelling> take(std::size_t part_bytes = kNetworkPartBytes);

  // While this is on, nodes that have joined are announced only when one of them gets a task, or when all nodes get a
  // message anyway. Otherwise each join would cost a message to every node.
  void hold_joins(bool holds) { holds_joins_ = holds; }
  bool has_joins() const { return !joined_nodes_.empty(); }  // that are not announced

  // A task, or a container of another node, has this id: no container of `node_id` may be attached by it.
  bool is_held_elsewhere(const std::string& node_id, const std::string& id) const;

  const std::string& ingress_id() const { return ingress_id_; }
  bool any_encrypted() const;

  // The same networks by id, if a container of one node alone may be on them. `wanted` names them by id or name.
  Result<std::vector<TaskNetwork>> attachable(const google::protobuf::RepeatedPtrField<TaskNetwork>& wanted) const;
  const Network* find_network(const std::string& typed) const;  // by id, else by name

 private:
  class Round;
  struct KnownTask;
  using TaskEntry = std::pair<const InlineId, KnownTask>;    // of tasks_
  using Tasks = absl::btree_map<std::uint64_t, TaskEntry*>;  // by KnownTask::number
  // Orders pointers to keys of networks_ like the ids.
  struct NetworkOrder {
    using is_transparent = void;
    bool operator()(const auto& a, const auto& b) const { return IdOrder{}(id(a), id(b)); }
    static const IdKey& id(const IdKey* key) { return *key; }
    static const std::string& id(const std::string& text) { return text; }
  };
  struct Names {  // ids of what is new or gone
    IdSet services, tasks;
    bool network = false;  // the network itself
    bool keys = false;
  };
  // What decides what a node is told.
  struct Interest {
    bool knows_nothing = false;
    IdMap<std::uint64_t> held;  // digests that the node has offered, by network; until its complete state is sent
    // Overlays with tasks on it, and their number; without the ingress network.
    absl::btree_map<const IdKey*, unsigned, NetworkOrder> on;
    IdSet turned;  // overlays that it came to or left since it was told last
  };
  struct KnownNode {
    InlineId inline_id;  // a copy of `id` next to `down`: encoding a task reads both
    bool down = false;
    bool silent = false;  // its machine does not answer: its tasks get no new connections
    bool listens = false;
    const IdKey* id = nullptr;
    std::string encoded;  // NetworkChanges with only this node; likewise below
    std::string hostname;
    Tasks tasks;                     // that are on it, attached containers included
    std::set<std::string> attached;  // containers of it alone (docker run --network)
    Interest interest;
    bool hears() const { return listens && !down; }
  };
  struct KnownNetwork {
    NetworkPtr network;  // null: removed; the entry stays as long as it has tasks
    IdSet services;
    Tasks tasks;
    std::vector<const KnownNode*> nodes;  // with a task on it, in no order
    std::uint64_t digest = 0;             // the sum of those of its tasks
    Names news;
  };
  struct KnownService {
    std::string encoded;
    std::vector<std::string> networks;  // sorted
    std::uint64_t canary_above = 0;     // Canary.baseline_version while it is active
    bool withholds_canary = false;      // its tasks get no connections by virtual IP, name or published port
    std::set<std::string, std::less<>> canary_tasks;
    std::shared_ptr<const CommonTaskPart> common;  // of its newest task
  };
  static constexpr unsigned kNumberBits = 61;  // leaves room for the flags
  // With its id it takes at most 128 bytes, which is a size class of the allocator.
  struct KnownTask {
    OwnTaskPart own;
    std::shared_ptr<const CommonTaskPart> common;
    KnownNode* node = nullptr;
    std::uint64_t digest = 0;                // of what nodes are told; 0: they are told that it is gone
    std::uint64_t number : kNumberBits = 0;  // in the order in which they were added
    bool serves : 1 = false;                 // as far as the task itself goes
    bool is_withheld : 1 = false;            // nodes are told that it does not serve
    bool was_canary : 1 = false;             // else it is in no KnownService::canary_tasks
    std::string encoded(std::string_view id) const {
      return encoded_task({id, node->inline_id, *common, own, serves && !is_withheld});
    }
  };

  Names* news_on(const std::string& network_id);  // null: no such network
  std::shared_ptr<const CommonTaskPart> shared(CommonTaskPart common);
  bool is_withheld(const TaskEntry& entry) const;
  void note_task(TaskEntry& entry);  // after each change of what nodes are to know of it
  void set_digest(TaskEntry& entry, std::uint64_t digest);
  void tell_whole(KnownNode& node);
  void turn(KnownNode& node, const std::string& network_id);
  void follow_canary(const Service& service, KnownService& known);
  void attached_are(const Node& node);
  TaskEntry& add_task(const std::string& id, const std::string& node_id, CommonTaskPart common);
  void leave(const KnownTask& task);
  void forget_task(std::string_view id);
  bool is_encrypted(const std::string& network_id) const;

  std::uint32_t data_path_port_ = 0;
  std::string trust_;  // encoded NetworkChanges; empty: there is nothing to say
  bool has_new_trust_ = false;
  std::string ingress_id_;
  std::vector<NetworkKey> keys_;
  IndexedIdMap<KnownNode> nodes_;
  IndexedIdMap<KnownNetwork> networks_;
  std::map<std::string, NetworkPtr> node_networks_;  // those that are not overlays: no node is told of them here
  StringMap<KnownService> services_;
  InlineIdMap<KnownTask> tasks_;
  std::uint64_t tasks_added_ = 0;
  std::set<std::string> new_nodes_;     // new, changed or gone: news for all
  std::set<std::string> joined_nodes_;  // news for all that can wait
  bool holds_joins_ = false;
  IdSet restless_nodes_;     // whose interest changed
  IdSet restless_networks_;  // with news
};

}  // namespace skein::plan
