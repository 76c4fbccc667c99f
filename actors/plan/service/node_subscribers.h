// NodeSubscribers: which services must hear of a change of a node. Those with a task on it, and those that consider all
// nodes. The others keep an older table of nodes, and get the present one before their next change.
//
// A task takes 16 bytes. One owner, no threads.
#pragma once
#include <cstdint>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "events/base/indexed_id_map.h"
#include "events/proto/state.pb.h"

namespace skein::plan {

class NodeSubscribers {
 public:
  void set_service(const Service& service, bool removed);  // a new one has the present table
  void set_task(const Task& task, bool removed);
  // As set_task(), for a caller that reports every change of the task: those after its assignment cost no look-up.
  void task_changed(const Task& task, bool removed) {
    if (removed || task.status().state() <= TASK_ASSIGNED) set_task(task, removed);
  }

  // The services that are to get the new table.
  std::vector<std::string> node_changed(const std::string& node_id);
  // True: the service has an older table, and the caller is to give it the present one.
  bool catch_up(const std::string& service_id);

 private:
  using Number = std::uint64_t;  // of a service; never used again
  struct Listener {
    Number number = 0;
    std::uint64_t table = 0;  // the value of table_ that it knows
  };

  IndexedIdMap<Listener> services_;
  std::unordered_map<Number, std::string> ids_;                        // for look-up only
  std::set<Number> of_all_nodes_;                                      // global and rebalanced services
  IndexedIdMap<std::vector<std::pair<std::uint64_t, Number>>> tasks_;  // by node: hash of the id, and service; sorted
  Number last_ = 0;
  std::uint64_t table_ = 0;  // counts the changes of nodes
};

}  // namespace skein::plan
