#include "actors/plan/problem/problem_watch.h"

#include <algorithm>
#include <variant>

#include "events/domain/problems.h"

namespace skein::plan {
namespace {

// Leaves the 10 s for which OpenProblems must know a problem, so that it can be logged 30 s after it began.
constexpr std::int64_t kLookDelay_ns = 20 * kSecondNs;

}  // namespace

std::vector<MarkedService> read_services(const View& view, std::vector<MarkedService>& marked,
                                         const IdSet& down_nodes) {
  std::vector<MarkedService> read;
  for (std::size_t tasks = 0; !marked.empty() && tasks < kProblemTasksPerRead; marked.pop_back()) {
    MarkedService& each = read.emplace_back(std::move(marked.back()));
    each.service = view.service(each.id);
    if (!each.service) continue;
    each.tasks = each.needs_tasks ? ServiceTasks{view.tasks_of_service(each.id)}
                                  : read_unsettled_tasks(view, *each.service, down_nodes);
    tasks += each.tasks ? each.tasks->count() : each.service->spec().replicated().replicas();
  }
  return read;
}

std::int64_t pause_after_reading_ns(const std::vector<MarkedService>& read) {
  constexpr std::uint64_t kForUnsettled_ns = 200'000;  // each task of such a service
  constexpr std::uint64_t kForSettled_ns = 50'000;
  std::uint64_t pause_ns = 0;
  for (const MarkedService& each : read) {
    if (each.tasks)
      pause_ns += kForUnsettled_ns * each.tasks->count();
    else if (each.service)
      pause_ns += kForSettled_ns * each.service->spec().replicated().replicas();
  }
  return static_cast<std::int64_t>(pause_ns);
}

void ProblemWatch::follow(const Change& change, std::int64_t now_ns) {
  if (const auto* task = std::get_if<TaskPtr>(&change.state)) {
    follow_task(*task, change.removed, now_ns);
  } else if (const auto* node = std::get_if<NodePtr>(&change.state)) {
    const bool was_down = down_nodes_.erase(change.id) > 0;
    if (change.removed) {
      nodes_.erase(change.id);
      return book_.set(change.id, {}, now_ns);
    }
    const bool is_down = (*node)->status().state() == NodeStatus::DOWN;
    if (is_down) down_nodes_.insert(change.id);
    NodeAndReport& known = nodes_[change.id];
    if (is_down && !was_down) note_failover(now_ns);
    if (was_down && !is_down) mark_all_services();  // their tasks may stay as they are
    if (known.state && known.state->spec().availability() != (*node)->spec().availability()) mark_global_services();
    known.state = *node;
    book_.set(change.id, find_node_problems(**node, known.reported), now_ns);
  } else if (change.kind == Aggregate::service) {
    follow_service(change, now_ns);
  } else if (const auto* alarms = std::get_if<StatePtr<Alarms>>(&change.state)) {
    book_.set_urgent(!(*alarms)->receivers().empty());
  }
}

// Services with a present or logged problem are marked at once: it may get worse, or recur before its end is logged.
void ProblemWatch::note_failover(std::int64_t now_ns) {
  if (failover_check_ns_ == 0) failover_check_ns_ = now_ns + kLookDelay_ns;
  for (const std::string& id : book_.object_ids())
    if (services_.contains(id)) marked_.insert(id);
}

void ProblemWatch::mark_all_services() {
  failover_check_ns_ = 0;
  if (marked_.size() == services_.size()) return;
  for (const auto& [id, service] : services_) marked_.insert(id);
}

void ProblemWatch::mark_global_services() {
  for (const auto& [id, service] : services_)
    if (service.state->spec().has_global()) marked_.insert(id);
}

// Both delays are below the grace periods of service_problems.cpp: 30 s for missing tasks, 5 minutes for starting ones.
std::int64_t ProblemWatch::WatchedService::progress_due_ns() const {
  return std::min(last_progress_ns + kLookDelay_ns, first_progress_ns + 120 * kSecondNs);
}

void ProblemWatch::follow_task(const TaskPtr& task, bool removed, std::int64_t now_ns) {
  const auto found = services_.find(task->service_id());
  if (found == services_.end()) return;
  WatchedService& service = found->second;
  if (!removed) service.failures.note(*service.state, task);
  const bool is_progress = !service.has_problems && service.failures.empty() && !ended_by_itself(*task) &&
                           task->status().error().empty() &&
                           (failover_check_ns_ != 0 || !down_nodes_.contains(task->node_id()));
  if (!is_progress) return (void)marked_.insert(found->first);
  service.last_progress_ns = now_ns;
  if (service.progress_check_ns != 0) return;
  service.first_progress_ns = now_ns;
  check_progress_at(found->first, service, service.progress_due_ns());
}

void ProblemWatch::check_progress_at(const std::string& id, WatchedService& service, std::int64_t at_ns) {
  progressing_.erase({std::exchange(service.progress_check_ns, at_ns), id});
  if (at_ns != 0) progressing_.emplace(at_ns, id);
}

void ProblemWatch::mark_delayed() {
  if (failover_check_ns_ != 0) mark_all_services();
  for (const auto& [at_ns, id] : progressing_) marked_.insert(id);
}

void ProblemWatch::follow_service(const Change& change, std::int64_t now_ns) {
  WatchedService& service = services_[change.id];
  service.state = std::get<ServicePtr>(change.state);
  if (!change.removed) return (void)marked_.insert(change.id);
  look_again_at(change.id, service, 0);
  check_progress_at(change.id, service, 0);
  services_.erase(change.id);
  marked_.erase(change.id);
  book_.set(change.id, {}, now_ns);
}

// The times of failures were those of the other clock, so the streaks begin anew.
void ProblemWatch::follow(const Event& event, std::int64_t now_ns) {
  book_.follow(event);
  if (!event.has_clock_stepped()) return;
  book_.restart_delays(now_ns);
  for (auto& [id, service] : services_) service.failures.by_slot.clear();
  mark_all_services();
}

void ProblemWatch::on_report(const std::string& node_id, const ProblemList& reported, std::int64_t now_ns) {
  const auto node = nodes_.find(node_id);
  if (node == nodes_.end()) return;
  ProblemList& kept = node->second.reported;
  kept.Clear();
  for (const std::string_view code : {problems::kDiskLow, problems::kDiskFilling})
    if (const auto told = std::ranges::find(reported.problems(), code, &Problem::code);
        told != reported.problems().end())
      *kept.add_problems() = new_problem(told->code().c_str(), {"node", {}, {}}, {}, told->why());
  book_.set(node_id, find_node_problems(*node->second.state, kept), now_ns);
}

std::int64_t ProblemWatch::next_look_ns(std::int64_t now_ns) const {
  if (!marked_.empty()) return now_ns;
  std::int64_t next_ns = failover_check_ns_;
  for (const auto* times : {&timed_, &progressing_})
    if (!times->empty() && (next_ns == 0 || times->begin()->first < next_ns)) next_ns = times->begin()->first;
  return next_ns;
}

std::vector<MarkedService> ProblemWatch::take_marked(std::int64_t now_ns) {
  if (failover_check_ns_ != 0 && failover_check_ns_ <= now_ns) mark_all_services();
  while (!timed_.empty() && timed_.begin()->first <= now_ns)
    marked_.insert(timed_.extract(timed_.begin()).value().second);
  while (!progressing_.empty() && progressing_.begin()->first <= now_ns) {
    const std::string id = progressing_.extract(progressing_.begin()).value().second;
    if (WatchedService& service = services_.at(id); now_ns < service.progress_due_ns())
      check_progress_at(id, service, service.progress_due_ns());
    else
      marked_.insert(id);
  }
  std::vector<MarkedService> taken;
  for (const std::string& id : std::exchange(marked_, {})) {
    WatchedService& service = services_.at(id);
    check_progress_at(id, service, 0);
    taken.push_back({id, !service.failures.empty(), nullptr, std::nullopt});
  }
  return taken;
}

void ProblemWatch::look_again_at(const std::string& id, WatchedService& service, std::int64_t at_ns) {
  timed_.erase({std::exchange(service.look_again_ns, at_ns), id});
  if (at_ns != 0) timed_.emplace(at_ns, id);
}

void ProblemWatch::judge(const std::vector<MarkedService>& read, std::int64_t now_ns) {
  const ProblemNodeOf node_of = [this](const std::string& id) {
    const auto node = nodes_.find(id);
    return node == nodes_.end() ? nullptr : node->second.state;
  };
  for (const MarkedService& each : read) {
    const auto service = services_.find(each.id);
    if (!each.service || service == services_.end()) continue;
    ServiceFindings found = find_service_problems(*each.service, each.tasks ? &*each.tasks : nullptr,
                                                  service->second.failures, node_of, now_ns);
    look_again_at(each.id, service->second, found.look_again_ns);
    service->second.has_problems = !found.problems.empty();
    if (service->second.has_problems && service->second.progress_check_ns != 0) marked_.insert(each.id);
    book_.set(each.id, std::move(found.problems), now_ns);
  }
}

}  // namespace skein::plan
