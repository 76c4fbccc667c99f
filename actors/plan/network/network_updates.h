// NetworkUpdates: what each node is told of the swarm's networks (events/proto/mesh.proto). The leader's side of
// network_fold.h: it is told what the log says, and says what that means for whom.
//
// A node takes part in the ingress network always, in an overlay while it has a task there. It knows every node, and
// the services and tasks of its networks. Changes gather by network until they are taken, and what they say is made
// once for all nodes that are on the same networks: in a swarm of thousands most nodes hear the same.
// A node that is down is told nothing, and the whole when it is back. Its tasks are gone for all others, so that nobody
// goes on sending to them, whatever had begun.
// One owner, no threads.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "events/proto/mesh.pb.h"
#include "events/views/view.h"

namespace skein::plan {

// Changes, and who is to hear them. The index is the caller's to set.
struct NetworkTelling {
  std::vector<std::string> node_ids;
  NetworkChanges changes;
};

class NetworkUpdates {
 public:
  void cluster_is(const Cluster& cluster) { data_path_port_ = cluster.data_path_port(); }
  void keys_are(std::vector<NetworkKey> keys);  // of encrypted networks, newest first
  void node_is(const Node& node);
  void node_gone(const std::string& id);
  void network_is(const NetworkPtr& network);
  void network_gone(const std::string& id);
  void service_is(const Service& service);
  void service_gone(const std::string& id);
  void task_is(const Task& task, const SpecVersion& spec);
  void task_gone(const std::string& id);

  // From now on it is told what is new; the whole first.
  void listen(const std::string& node_id);
  // What is new since the last call. Nobody is named twice, and those with nothing new are not named.
  std::vector<NetworkTelling> take();

  // A task, or a container of another node, has this id: no container of `node_id` may be attached by it.
  bool is_held_elsewhere(const std::string& node_id, const std::string& id) const;

  const std::string& ingress_id() const { return ingress_id_; }
  bool any_encrypted() const;

  // The same networks by id, if a container of one node alone may be on them. `wanted` names them by id or name.
  Result<std::vector<TaskNetwork>> attachable(const google::protobuf::RepeatedPtrField<TaskNetwork>& wanted) const;
  const Network* find_network(const std::string& typed) const;  // by id, else by name

 private:
  struct Names {  // ids of what is new or gone
    std::set<std::string> nodes, networks, services, tasks;
    bool keys = false;
  };
  // What decides what a node is told. Nodes with equal ones are told the same.
  struct Interest {
    bool knows_nothing = false;
    std::set<std::string> on;      // overlays with a task on it; the ingress network goes without saying
    std::set<std::string> turned;  // overlays that it came to or left since it was told last
    auto operator<=>(const Interest&) const = default;
  };
  struct KnownNode {
    MeshNode shown;
    bool down = false;
    bool silent = false;  // its machine does not answer: its tasks get no new connections
    bool listens = false;
    std::set<std::string> tasks;            // that are on it, attached containers included
    std::set<std::string> attached;         // containers of it alone (docker run --network)
    std::map<std::string, unsigned> count;  // of them, by network
    Interest interest;
  };
  struct KnownNetwork {
    NetworkPtr network;                            // null: removed
    std::set<std::string> services, tasks, nodes;  // nodes: with a task on it
    Names news;
  };
  struct KnownService {
    MeshService shown;
    std::set<std::string> networks;
    std::uint64_t canary_above = 0;  // Canary.baseline_version while it is active
    bool withholds_canary = false;   // its tasks get no connections by virtual IP, name or published port
    std::set<std::string> canary_tasks;
  };

  Names* news_on(const std::string& network_id);  // null: no such network
  void note_task(const MeshTask& task);
  void turn(const std::string& node_id, const std::string& network_id, bool joins);
  void canary_is(const Service& service, KnownService& known);
  void attached_are(const Node& node);
  void join(const MeshTask& task);
  void leave(const MeshTask& task);
  void forget_task(const std::string& id);
  bool is_encrypted(const std::string& network_id) const;

  std::set<std::string> with_news() const;  // nodes that hear
  void add_news(const std::string& network_id, const Interest& interest, Names& names) const;
  Names names_for(const Interest& interest) const;
  MeshTask as_told(const MeshTask& task) const;
  NetworkChanges changes_for(const Interest& interest) const;
  void forget_news();

  std::uint32_t data_path_port_ = 0;
  std::string ingress_id_;
  std::vector<NetworkKey> keys_;
  std::map<std::string, KnownNode> nodes_;
  std::map<std::string, KnownNetwork> networks_;
  std::map<std::string, NetworkPtr> node_networks_;  // those that are not overlays: no node is told of them here
  std::map<std::string, KnownService> services_;
  std::map<std::string, MeshTask> tasks_;    // serving: as far as the task itself goes
  std::set<std::string> hearing_;            // nodes that listen and are not down
  std::set<std::string> new_nodes_;          // new, changed or gone: news for all
  std::set<std::string> restless_nodes_;     // whose interest changed
  std::set<std::string> restless_networks_;  // with news
};

}  // namespace skein::plan
