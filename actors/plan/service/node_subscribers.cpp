#include "actors/plan/service/node_subscribers.h"

#include <algorithm>

#include "events/domain/service.h"
#include "events/domain/spec/skein_labels.h"
#include "events/views/string_hash.h"

namespace skein::plan {

void NodeSubscribers::set_service(const Service& service, bool removed) {
  const auto [known, is_new] = services_.try_emplace(service.id());
  if (is_new) {
    known->second = {++last_, table_};
    ids_.emplace(last_, service.id());
  }
  const Number number = known->second.number;
  of_all_nodes_.erase(number);
  if (removed) {  // its tasks are removed, whatever their nodes do
    ids_.erase(number);
    services_.erase(known);
  } else if (service::is_global(service.spec()) || service::is_rebalanced(service.spec())) {
    of_all_nodes_.insert(number);
  }
}

// A task never leaves its node.
void NodeSubscribers::set_task(const Task& task, bool removed) {
  if (task.node_id().empty()) return;
  auto& tasks = tasks_[task.node_id()];
  const std::uint64_t hash = StringHash{}(task.id());
  const auto at = std::ranges::lower_bound(tasks, std::pair{hash, Number{0}});
  if (at != tasks.end() && at->first == hash) {
    if (removed) tasks.erase(at);
  } else if (const auto service = services_.find(task.service_id()); !removed && service != services_.end()) {
    tasks.emplace(at, hash, service->second.number);
  }
  if (tasks.empty()) tasks_.erase(task.node_id());
}

std::vector<std::string> NodeSubscribers::node_changed(const std::string& node_id) {
  ++table_;
  std::set<Number> numbers = of_all_nodes_;
  if (const auto tasks = tasks_.find(node_id); tasks != tasks_.end())
    for (const auto& [hash, number] : tasks->second) numbers.insert(number);
  std::vector<std::string> told;
  for (const Number number : numbers)
    if (const auto id = ids_.find(number); id != ids_.end() && catch_up(id->second)) told.push_back(id->second);
  return told;
}

bool NodeSubscribers::catch_up(const std::string& service_id) {
  const auto service = services_.find(service_id);
  return service != services_.end() && std::exchange(service->second.table, table_) != table_;
}

}  // namespace skein::plan
