// Dirty: must a task be replaced because its service's spec has changed since it was created?
//
// As tasks_dirty() says (service_dirty.h), but a task whose node still meets the new placement constraints is spared if
// nothing else differs. Each old version of the spec is compared once, whatever the number of its tasks.
// A task that is not yet placed waits for the services and nodes that its own spec names, so it is dirty when these
// change.
// A job's tasks are never replaced for this reason: its next run has the new spec.
// Holds references to what it was made from. Source: swarmkit manager/orchestrator/task.go. One owner, no threads.
#pragma once
#include <cstdint>
#include <map>
#include <utility>

#include "actors/plan/placement/constraint.h"
#include "actors/plan/service/slots.h"

namespace skein::plan {

// The results of comparisons of one service's specs, which a caller may keep from one plan to the next.
struct SpecVerdicts {
  enum class Verdict : unsigned char { clean, placement, dirty };
  std::map<std::pair<std::uint64_t, std::uint64_t>, Verdict> known;  // by the versions of the task and the service
};

class Dirty {
 public:
  Dirty(const Service& service, FindNode find_node, SpecVerdicts* kept = nullptr);

  bool operator()(const TaskWithSpec& entry) const;
  // True if only the constraints differ, so that the task's node decides.
  bool depends_on_node(const TaskWithSpec& entry) const { return judge(*entry.spec) == Verdict::placement; }
  // Does the node meet the constraints of the service as it is now?
  bool fits(const Node& node) const { return constraints_.satisfied_by(node); }

 private:
  using Verdict = SpecVerdicts::Verdict;
  Verdict judge(const SpecVersion& spec) const;

  const Service& service_;
  FindNode find_node_;
  Constraints constraints_;
  SpecVerdicts* kept_;
  mutable SpecVerdicts own_;  // without kept_
};

}  // namespace skein::plan
