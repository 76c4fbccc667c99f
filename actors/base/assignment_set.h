// AssignmentSet: what one node is to run, as the leader's node actor keeps it, and what its agent has yet to hear.
//
// An agent hears the complete set once a session, then differences. A task's secrets, configs and registry credentials
// are read when it is told, travel with it and are kept nowhere; a task that is to stop gets none.
// Invariants: messages stay below kPartBytes, unless one task alone is larger. Owned by one actor.
#pragma once
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/base/node_messages.h"
#include "actors/plan/network/inline_bytes.h"
#include "actors/plan/service/slots.h"

namespace skein {

inline constexpr std::size_t kPartBytes = 1 << 20;

// A task as its node is to hear of it, with what its spec refers to as far as it is there: `secret` and `config` find a
// FilePtr by id.
template <class FindSecret, class FindConfig>
TaskForNode with_files(TaskPtr task, SpecPtr spec, FindSecret secret, FindConfig config) {
  TaskForNode item{std::move(task), std::move(spec), false, {}};
  const ContainerSpec& container = item.spec->spec().task().container();
  for (const FileReference& reference : container.secrets())
    if (FilePtr file = secret(reference.id())) item.files.emplace_back(std::move(file), true);
  for (const FileReference& reference : container.configs())
    if (FilePtr file = config(reference.id())) item.files.emplace_back(std::move(file), false);
  return item;
}

// Adds the networks on which the task has no address from the leader. `network` finds a NetworkPtr by id.
template <class FindNetwork>
TaskForNode with_node_networks(TaskForNode item, FindNetwork network) {
  for (const TaskNetwork& attachment : item.task->networks())
    if (NetworkPtr found = attachment.addresses().empty() ? network(attachment.network_id()) : nullptr)
      item.node_networks.push_back(std::move(found));
  return item;
}

// Adds the plain volumes whose data the task expects on its node. `cluster` may be null.
TaskForNode with_volume_homes(TaskForNode item, const ClusterPtr& cluster, const Storage& storage);

bool is_serving(const Task& task);  // on a network

class AssignmentSet {
 public:
  using Message = std::shared_ptr<const wire::ToAgent>;

  AssignmentSet(WorldPtr world, const std::vector<TaskForNode>& tasks);

  // The cluster's, for tasks that name none. Counts from the next time a task is told: a container keeps its own.
  void set_default_log(const LogDriver& driver) { default_log_ = driver; }

  // Lets go of all tasks, of which the agent has heard; a later restore() brings them back as the View has them by
  // then.
  void let_go();
  void restore(std::vector<TaskForNode> tasks);
  bool has_news() const { return !changed_.empty() || !removed_.empty(); }

  bool must_drain(const TaskForNode& item) const;  // it serves on a network, and is to stop from now on
  bool take(const TaskForNode& item);              // true: the agent has something to hear
  std::vector<Message> complete();                 // everything, in parts
  std::vector<Message> changes();                  // since the last call of either

  const TaskForNode* find(std::string_view task_id) const;  // nullptr: not of this node
  bool any_live() const;
  std::vector<TaskPtr> not_ended() const;       // in id order
  std::vector<plan::TaskWithSpec> all() const;  // until the next change

 private:
  AssignedTask assigned(const TaskForNode& item) const;
  std::vector<Message> notify(const std::set<std::string>& ids, bool complete) const;

  WorldPtr world_;
  LogDriver default_log_;
  plan::InlineIdMap<TaskForNode> tasks_;
  std::set<std::string> changed_, removed_;
  std::uint64_t heard_to_ = 0;  // the newest revision of a task when they were let go
};

}  // namespace skein
