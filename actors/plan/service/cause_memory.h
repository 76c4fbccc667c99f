// CauseMemory: what the actor of one service has seen change in this term, so that it can name the record with which a
// condition began (cause_onset.h).
//
// It is bounded, and may be empty: then the cause has no index, and `skein why` searches the log. It never gives
// another record than that search would. One owner, no threads.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "actors/plan/service/cause_onset.h"
#include "actors/plan/service/decision_cause.h"
#include "events/base/id_map.h"
#include "events/views/view.h"

namespace skein::plan {

class CauseMemory {
 public:
  static constexpr std::size_t kStatesMax = 32;  // of the service, and of each node

  // `before`: the state before the record `index`; nullptr: that record created it.
  void service_changed(ServicePtr before, std::uint64_t index);
  void node_changed(const std::string& id, NodePtr before, std::uint64_t index);
  void task_changed(const Task* before, const Task& now);
  void service_removed(std::uint64_t index) { service_removed_ = index; }
  void task_removed(const std::string& id) { tasks_.erase(id); }
  void clear();

  // About the service, or about the service and a node. `node`: nullptr for NODE_REMOVED.
  DecisionCause of_service(Cause::Kind kind, const Service& service, std::uint64_t position = 0) const;
  DecisionCause of_node(Cause::Kind kind, const Service& service, const std::string& id, const Node* node) const;
  DecisionCause of_task(Cause::Kind kind, const Task& task) const;
  DecisionCause of_removal() const { return {Cause::SERVICE_REMOVED, {}, service_removed_}; }

 private:
  struct TaskMarks {
    std::uint64_t created = 0, stopped = 0, ended = 0;
  };
  std::uint64_t onset(Cause::Kind kind, std::uint64_t position, const Circumstances& seen) const;
  std::optional<Circumstances> before(std::uint64_t index, Circumstances state) const;

  std::map<std::uint64_t, ServicePtr> service_;                    // by the record that replaced the state
  std::map<std::string, std::map<std::uint64_t, NodePtr>> nodes_;  // likewise; no entry is empty
  IdMap<TaskMarks> tasks_;                                         // of successors, and of tasks that are not live
  std::uint64_t service_removed_ = 0;
};

}  // namespace skein::plan
