#include "actors/plan/service/slots.h"

#include <algorithm>
#include <utility>

#include "events/domain/service.h"

namespace skein::plan {
namespace {

bool newer(const TaskWithSpec& a, const TaskWithSpec& b) {
  if (a.task->created_at_ns() != b.task->created_at_ns()) return a.task->created_at_ns() > b.task->created_at_ns();
  return a.task->id() > b.task->id();
}

}  // namespace

void newest_first(Slot& slot) { std::sort(slot.tasks.begin(), slot.tasks.end(), newer); }

std::vector<Slot> group_by_slot(const Service& service, const std::vector<TaskWithSpec>& tasks) {
  const bool global = service::is_global(service.spec());
  struct Member {
    std::pair<std::uint64_t, std::string_view> key;
    TaskWithSpec entry;
  };
  std::vector<Member> members;
  members.reserve(tasks.size());
  for (const TaskWithSpec& entry : tasks)
    members.push_back(global ? Member{{0, entry.task->node_id()}, entry} : Member{{entry.task->slot(), {}}, entry});
  std::ranges::sort(members, {}, &Member::key);
  std::vector<Slot> slots;
  slots.reserve(members.size());
  for (auto at = members.begin(); at != members.end();) {
    const auto end = std::find_if(at, members.end(), [&](const Member& other) { return other.key != at->key; });
    Slot& slot = slots.emplace_back(Slot{{at->key.first, std::string{at->key.second}}, {}});
    slot.tasks.reserve(static_cast<std::size_t>(end - at));
    for (; at != end; ++at) slot.tasks.push_back(at->entry);
    newest_first(slot);
  }
  return slots;
}

bool wanted(const Task& task) { return task.desired() <= TASK_COMPLETE; }
bool ended(const Task& task) { return task.status().state() > TASK_RUNNING; }
bool ended_by_itself(const Task& task) {
  const TaskState state = task.status().state();
  return state == TASK_COMPLETE || state == TASK_FAILED || state == TASK_REJECTED;
}
bool live(const Task& task) { return wanted(task) && !ended(task); }
bool running(const Task& task) { return wanted(task) && task.status().state() == TASK_RUNNING; }

Home home_of(const Task& task, const FindNode& find_node) {
  if (task.node_id().empty()) return Home::none;
  const Node* node = find_node(task.node_id());
  if (node == nullptr || node->status().state() == NodeStatus::DOWN) return Home::lost;
  return node->spec().availability() == NodeSpec::DRAIN ? Home::draining : Home::good;
}

}  // namespace skein::plan
