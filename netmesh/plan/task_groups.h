// TaskGroups: the tasks of a network state by network and service. Pure; one thread.
//
// A node knows every task with a published port, so a sweep must not read them all. A change makes new groups for the
// services that it concerns. The other groups stay the same objects, so users may compare pointers.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "events/proto/mesh.pb.h"
#include "netmesh/plan/ipv4.h"

namespace skein::mesh {

struct OverlayTask {
  std::shared_ptr<const MeshTask> task;
  Ipv4 address;
  Ipv4 node;  // where its node's VXLAN packets go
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
  const MeshTask* holder_of(Ipv4 address) const;                // of several, the one with the lowest id

 private:
  friend class TaskGroups;
  using Claim = std::pair<Ipv4, std::string_view>;  // with the task's id
  struct Member {
    std::shared_ptr<const MeshTask> task;
    const TaskNetwork* attachment = nullptr;
  };
  std::map<Claim, const MeshTask*> claims_;
  std::map<std::string, std::map<Claim, Member>> members_;  // by service
  Groups groups_;
};

// What decides where a task is reached.
struct TaskPlaces {
  Ipv4 node;                                    // this one
  std::map<std::string, Ipv4> nodes;            // by id
  std::unordered_map<std::string, bool> local;  // the tasks with a sandbox here, and whether that serves
};

class TaskGroups {
 public:
  // These two show after the next regroup().
  void put(const MeshTask& task);
  void erase(const std::string& id);

  void regroup(TaskPlaces places);
  const NetworkTasks& on(const std::string& network) const;
  std::size_t size() const { return tasks_.size(); }

 private:
  void mark_stale(const MeshTask& task);
  void mark_moved(const TaskPlaces& places);
  std::shared_ptr<const TaskGroup> make_group(const NetworkTasks& network, const std::string& service) const;

  std::unordered_map<std::string_view, std::shared_ptr<const MeshTask>> tasks_;  // by id
  std::map<std::string, NetworkTasks> networks_;
  std::set<std::pair<std::string, std::string>> stale_;  // groups by network and service
  TaskPlaces places_;
};

}  // namespace skein::mesh
