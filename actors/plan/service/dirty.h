// Dirty: must a task be replaced because its service's spec has changed since it was created?
//
// As tasks_dirty() says (service_dirty.h), but a task whose node still meets the new placement constraints is spared if
// nothing else differs. Each old version of the spec is compared once, whatever the number of its tasks.
// A task that is not yet placed waits for the services that its own spec names, so it is dirty when these change.
// A job's tasks are never replaced for this reason: its next run has the new spec.
// Holds references to what it was made from. Source: swarmkit manager/orchestrator/task.go. One owner, no threads.
#pragma once
#include <cstdint>
#include <map>

#include "actors/plan/placement/constraint.h"
#include "actors/plan/service/slots.h"

namespace skein::plan {

class Dirty {
 public:
  Dirty(const Service& service, FindNode find_node);

  bool operator()(const TaskWithSpec& entry) const;
  // True if only the constraints differ, so that the task's node decides.
  bool depends_on_node(const TaskWithSpec& entry) const { return judge(*entry.spec) == Verdict::placement; }
  // Does the node meet the constraints of the service as it is now?
  bool fits(const Node& node) const { return constraints_.satisfied_by(node); }

 private:
  enum class Verdict : unsigned char { clean, placement, dirty };
  Verdict judge(const SpecVersion& spec) const;

  const Service& service_;
  FindNode find_node_;
  Constraints constraints_;
  mutable std::map<std::uint64_t, Verdict> verdicts_;  // by spec version
};

}  // namespace skein::plan
