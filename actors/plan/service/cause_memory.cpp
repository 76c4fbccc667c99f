#include "actors/plan/service/cause_memory.h"

#include <algorithm>
#include <utility>

#include "actors/plan/service/slots.h"

namespace skein::plan {
namespace {

// Removed nodes count, too: a service that is never at rest would otherwise keep every node that the cluster has had.
constexpr std::size_t kRememberedNodesMax = 4096;

template <class State>
void keep_state(std::map<std::uint64_t, State>& states, std::uint64_t index, State before) {
  states.try_emplace(index, std::move(before));
  if (states.size() > CauseMemory::kStatesMax) states.erase(states.begin());
}

}  // namespace

void CauseMemory::service_changed(ServicePtr before, std::uint64_t index) {
  if (!before || before->revision() < index) keep_state(service_, index, std::move(before));
}

void CauseMemory::node_changed(const std::string& id, NodePtr before, std::uint64_t index) {
  if (index == 0) return;
  if (nodes_.size() == kRememberedNodesMax && !nodes_.contains(id)) nodes_.clear();
  keep_state(nodes_[id], index, std::move(before));
}

void CauseMemory::task_changed(const Task* before, const Task& now) {
  if (before == nullptr) {
    const bool is_creation = now.status().state() <= TASK_PENDING && now.status().error().empty();
    if (is_creation && !now.replaces().empty()) tasks_[now.id()].created = now.revision();
    return;
  }
  if (wanted(*before) && !wanted(now)) tasks_[now.id()].stopped = now.revision();
  if (!ended(*before) && ended(now)) tasks_[now.id()].ended = now.revision();
}

void CauseMemory::clear() {
  service_.clear();
  nodes_.clear();
  tasks_.clear();
}

std::optional<Circumstances> CauseMemory::before(std::uint64_t index, Circumstances state) const {
  if (const auto found = service_.find(index); state.service != nullptr && found != service_.end()) {
    state.service = found->second.get();
    return state;
  }
  const auto node = state.node == nullptr ? nodes_.end() : nodes_.find(state.node->id());
  if (node == nodes_.end()) return std::nullopt;
  const auto found = node->second.find(index);
  if (found == node->second.end()) return std::nullopt;
  state.node = found->second.get();
  return state;
}

std::uint64_t CauseMemory::onset(Cause::Kind kind, std::uint64_t position, const Circumstances& seen) const {
  return onset_of(kind, position, seen,
                  [this](std::uint64_t index, const Circumstances& after) { return before(index, after); });
}

DecisionCause CauseMemory::of_service(Cause::Kind kind, const Service& service, std::uint64_t position) const {
  return {kind, {}, onset(kind, position, {&service}), service.revision(), position};
}

DecisionCause CauseMemory::of_node(Cause::Kind kind, const Service& service, const std::string& id,
                                   const Node* node) const {
  if (node != nullptr) {
    const bool with_service = kind == Cause::NODE_EXCLUDED || kind == Cause::NODE_ELIGIBLE;
    return {kind, id, onset(kind, 0, {&service, node}),
            std::max(node->revision(), with_service ? service.revision() : 0)};
  }
  const auto changes = nodes_.find(id);  // the last one is the removal
  return {kind, id, changes == nodes_.end() ? 0 : changes->second.rbegin()->first};
}

DecisionCause CauseMemory::of_task(Cause::Kind kind, const Task& task) const {
  const auto found = tasks_.find(task.id());
  const TaskMarks marks = found == tasks_.end() ? TaskMarks{} : found->second;
  DecisionCause cause{kind, task.id(), 0, task.revision()};
  if (kind == Cause::TASK_REPLACED) cause.index = marks.created;
  if (kind == Cause::TASK_STOPPED) cause.index = marks.stopped;
  if (kind == Cause::TASK_ENDED) cause.index = marks.ended;
  return cause;
}

}  // namespace skein::plan
