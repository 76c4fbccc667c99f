// WaitCauses: why a task that found no node finds one later.
//
// It is told what changes while tasks wait. The cause is the one change since the task's last try that can have opened
// its node for it. If there are several, or none, it names no record. One owner, no threads.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "actors/plan/placement/place.h"
#include "actors/plan/service/decision_cause.h"

namespace skein::plan {

class WaitCauses {
 public:
  void held_back(const std::string& task_id, bool follows_volumes);
  void released(const std::string& task_id, DecisionCause cause);  // from another kind of wait; it is tried next
  void forget(const std::string& task_id);
  void all_tried();  // every task that waits was tried again

  void node_changed(const NodePtr& before, const NodePtr& after);  // nullptr: it does not exist
  void room_freed(const std::string& node_id, const SpecPtr& spec, std::uint64_t index);
  void storage_changed(const Storage& storage);

  DecisionCause of(const WaitingTask& waiting, const std::string& node_id) const;

 private:
  struct Wait {
    std::uint64_t changes = 0;  // that were known at its last try
    bool follows_volumes = false;
  };
  struct Opening {
    std::uint64_t number = 0;
    std::uint64_t index = 0;
    NodePtr before, after;  // of a change of the node
    SpecPtr freed;          // or of the task that has left it
  };
  struct Moved {
    std::uint64_t number = 0;
    VolumeHome home;
  };
  DecisionCause of_node(const Wait& wait, const SpecVersion& spec, const std::string& node_id) const;

  std::map<std::string, Wait> waits_;
  std::map<std::string, DecisionCause> released_;
  std::map<std::string, std::vector<Opening>> openings_;  // by node, oldest first
  std::vector<Moved> moved_;
  std::uint64_t changes_ = 0;
};

}  // namespace skein::plan
