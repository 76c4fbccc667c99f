// TaskGroups: the tasks of a network state by network and service. Pure; one thread.
//
// A node knows every task with a published port, so a sweep must not read them all. A change makes new groups for the
// services that it concerns. The other groups stay the same objects, so users may compare pointers.
#pragma once
#include <absl/container/btree_set.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/network/mesh_task_table.h"
#include "netmesh/plan/ipv4.h"

namespace skein::mesh {

struct OverlayTask {
  MeshTaskPtr task;
  Ipv4 address;
  Ipv4 node;  // its node's router address (overlay_ends.h)
  bool local = false;
  bool serves = false;
};

// The tasks of one service on one network. Standalone containers have the service "".
struct TaskGroup {
  std::vector<OverlayTask> tasks;     // by address; without those whose sandbox or node is missing
  std::map<Ipv4, std::string> sixes;  // their IPv6 addresses, without prefix length
  bool has_local = false;
  std::pair<std::uint64_t, std::uint64_t> digest;  // of the tasks' messages, and whether they serve
  std::vector<std::string> conflicts;              // tasks that are left out because another one has their address
};

class NetworkTasks {
 public:
  using Groups = std::map<std::string, std::shared_ptr<const TaskGroup>>;  // by service

  const Groups& groups() const { return groups_; }
  const TaskGroup* group_of(const std::string& service) const;  // null if it has no tasks
  const PackedMeshTask* holder_of(Ipv4 address) const;          // of several, the one with the lowest id

 private:
  friend class TaskGroups;
  struct Claim {
    Ipv4 address;
    bool has_six = false;
    MeshTaskPtr task;  // null: sorts before all tasks with this address
    bool operator<(const Claim& other) const;
  };
  using Claims = absl::btree_set<Claim>;
  void mark_stale(Ipv4 address);
  void mark_stale(const std::string& service);

  Claims claims_;
  std::map<std::string, Claims> members_;  // by service
  Groups groups_;
  std::set<std::string> stale_;  // services with members and without a group
};

using NodeAddresses = std::map<std::string, Ipv4, std::less<>>;  // by id

// What decides where a task is reached.
struct TaskPlaces {
  Ipv4 node;  // this one
  NodeAddresses nodes;
  std::map<std::string, bool, std::less<>> local;  // the tasks with a sandbox here, and whether that serves
  NodeAddresses unreachable = {};  // of `nodes`: their tasks serve only if no other task of the service does
};

class TaskGroups {
 public:
  void update(const MeshTaskTable& tasks, TaskPlaces places);
  // Valid until the next update(). Groups are made here, so only for networks that are asked for.
  const NetworkTasks& on(const std::string& network_id);
  std::size_t size() const { return tasks_.size(); }

 private:
  void add(const MeshTaskPtr& task);
  void remove(const MeshTaskPtr& task);
  void mark_moved_nodes(const TaskPlaces& places);
  void mark_changed_sandboxes(const TaskPlaces& some, const TaskPlaces& others);
  std::shared_ptr<const TaskGroup> make_group(const std::string& network_id, const std::string& service);

  MeshTaskTable tasks_;
  std::map<std::string, NetworkTasks> networks_;
  TaskPlaces places_;
  MeshTask unpacked_;  // reused for its allocations
};

}  // namespace skein::mesh
