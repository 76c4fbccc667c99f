#include "actors/plan/problem/service_problems.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <string_view>
#include <utility>

#include "actors/plan/problem/object_problems.h"
#include "actors/plan/service/restart.h"
#include "actors/plan/service/start_order.h"
#include "events/domain/reasons.h"
#include "events/domain/restart_delay.h"
#include "events/domain/service.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/task_state.h"
#include "events/domain/value_fields.h"

namespace skein::plan {
namespace {

constexpr int kExitByKill = 137;
constexpr std::uint64_t kFailuresOfLoop = 3;
constexpr std::int64_t kStreakGap_ns = 600 * kSecondNs;      // a failure after a longer run begins a new streak
constexpr std::int64_t kStableRun_ns = 60 * kSecondNs;       // or twice the longest run of the streak
constexpr std::int64_t kPlacingGrace_ns = 5 * kSecondNs;     // a rollout may wait for the place of an old task
constexpr std::int64_t kWaitingGrace_ns = 30 * kSecondNs;    // for a volume, an address, or a task to be created
constexpr std::int64_t kStartingGrace_ns = 300 * kSecondNs;  // for a pull, a health check or another service
constexpr std::int64_t kRollbackShown_ns = 86'400 * kSecondNs;

// With a long restart delay, a program that ends with 0 is a periodic job.
bool counts_as_failure(const ServiceSpec& spec, const Task& task) {
  if (task.status().state() != TASK_COMPLETE) return ended_by_itself(task);
  return !service::is_job(spec) && spec.task().restart().condition() == RestartPolicy::ANY &&
         restart_delay::first_ns(spec) < kWaitingGrace_ns;
}

bool ended_unhealthy(const Task& task) { return reasons::of(task.status()) == TaskStatus::UNHEALTHY; }

// As by a power cut, or by somebody on the node.
bool was_killed_from_outside(const Task& task) {
  const TaskStatus& status = task.status();
  return (status.exit_code() == kExitByKill && !status.oom_killed() && !ended_unhealthy(task)) ||
         reasons::of(status) == TaskStatus::CONTAINER_GONE;
}

// It waits for a service that will not come up by itself.
bool waits_in_vain(const Task& task) {
  return waited_for_service(task) && reasons::of(task.status()) != TaskStatus::DEPENDENCY_NOT_UP;
}

bool is_known_as_down(const NodePtr& node) { return node && node->status().state() == NodeStatus::DOWN; }

std::string problem_node_name(const ProblemNodeOf& node_of, const std::string& id) {
  const NodePtr node = node_of(id);
  return node ? node->description().hostname() : id;
}

std::string words_of_failure(const Task& task, const ProblemNodeOf& node_of) {
  std::string text = task.status().error().empty() ? "it exited with 0" : task.status().error();
  if (task.status().oom_killed() && reasons::of(task.status()) != TaskStatus::NON_ZERO_EXIT) text += ", out of memory";
  return task.node_id().empty() ? text : text + " (on " + problem_node_name(node_of, task.node_id()) + ")";
}

class ServiceCheck {
 public:
  ServiceCheck(const Service& service, ServiceFailures& failures, const ProblemNodeOf& node_of, std::int64_t now_ns)
      : service_{service},
        failures_{failures},
        node_of_{node_of},
        now_ns_{now_ns},
        is_job_{service::is_job(service.spec())} {}

  void check_tasks(const ServiceTasks& read) {
    slots_ = running_ = sound_ = read.steady_slots;
    changed_ns_ = read.steady_changed_ns;
    std::vector<TaskWithSpec> current;
    for (const TaskPtr& task : read.tasks) {
      if (is_job_ && task->job_iteration() != service_.job_status().iteration()) continue;
      changed_ns_ = std::max(changed_ns_, task->updated_at_ns());
      if (task->desired() != TASK_REMOVE) current.push_back({task.get(), nullptr});
    }
    std::map<SlotKey, FailureStreak> streaks;
    for (const Slot& slot : group_by_slot(service_, current)) {
      auto streak = failures_.by_slot.extract(slot.key);
      if (check_slot(slot, streak.empty() ? nullptr : &streak.mapped())) streaks.insert(std::move(streak));
    }
    if (read.steady_slots > 0) streaks.merge(failures_.by_slot);  // one of them may have failed since the read
    failures_.by_slot = std::move(streaks);
    if (service_.spec().has_replicated() && slots_ < service_.spec().replicated().replicas()) {
      slots_ = service_.spec().replicated().replicas();
      if (is_over(std::max(changed_ns_, service_.updated_at_ns()) + kWaitingGrace_ns))
        add("service-replicas", "", "the other tasks have not been created", changed_ns_, nullptr);
    }
    if (is_job_ && slots_ > 0 && done_ == slots_) failures_.of_failed_run = nullptr;
    if (const TaskPtr& failed = failures_.of_failed_run)
      add("job-failed", "its last run has failed", words_of_failure(*failed, node_of_), failed->status().at_ns(),
          failed.get());
    finish_tasks();
  }

  void check_update() {
    const UpdateStatus& update = service_.update_status();
    const TaskPtr& failed = failures_.last;
    const std::string cause = failed ? words_of_failure(*failed, node_of_) : update.message();
    if (update.state() == UpdateStatus::PAUSED || update.state() == UpdateStatus::ROLLBACK_PAUSED) {
      const char* what = update.state() == UpdateStatus::PAUSED ? "its update is paused" : "its rollback is paused";
      std::string why = update.message();
      if (failed && reasons::failed_task(update) == failed->id())
        why = cause;
      else if (failed && failed->spec_version() == service_.spec_version())
        why += "; last failure: " + cause;
      out_.problems.push_back(of_service("update-paused", what, why, service_.updated_at_ns(), failed.get()));
    }
    // A rollback by a user keeps the other spec as the previous one.
    const bool was_undone = !service_.has_previous_spec() && (update.state() == UpdateStatus::ROLLBACK_STARTED ||
                                                              update.state() == UpdateStatus::ROLLBACK_COMPLETED);
    if (was_undone && !is_over(update.started_at_ns() + kRollbackShown_ns)) {
      const bool by_canary = service_.canary().phase() == Canary::FAILED;
      out_.problems.push_back(of_service("update-rolled-back", "its last update failed and was rolled back",
                                         by_canary ? service_.canary().message() : cause, update.started_at_ns(),
                                         failed.get()));
    }
  }

  ServiceFindings take() { return std::move(out_); }

 private:
  // If not, the service is looked at again at that time.
  bool is_over(std::int64_t at_ns) {
    if (now_ns_ >= at_ns) return true;
    if (out_.look_again_ns == 0 || at_ns < out_.look_again_ns) out_.look_again_ns = at_ns;
    return false;
  }

  Problem of_service(const char* code, std::string what, const std::string& why, std::int64_t since_ns,
                     const Task* task) const {
    Problem problem = new_problem(code, {"service", service_.id(), service_.spec().name()}, std::move(what), why);
    problem.set_since_ns(since_ns);
    if (task != nullptr) problem.set_task_id(task->id());
    problem.set_has_plain_why(task == nullptr || !has_value_in_error(task->status()));
    return problem;
  }

  // The first slot with a code gives the cause.
  void add(const char* code, const char* what, const std::string& why, std::int64_t since_ns, const Task* task) {
    const auto known = std::ranges::find(out_.problems, std::string_view{code}, &Problem::code);
    if (known == out_.problems.end())
      out_.problems.push_back(of_service(code, what, why, since_ns, task));
    else
      known->set_since_ns(std::min(known->since_ns(), since_ns));
  }

  // Returns whether the slot's streak is to be kept.
  bool check_slot(const Slot& slot, const FailureStreak* streak) {
    const Task& newest = *slot.tasks.front().task;
    const Task *runs = nullptr, *coming = nullptr;
    for (const TaskWithSpec& entry : slot.tasks)
      if (live(*entry.task)) (running(*entry.task) ? runs : coming) = entry.task;
    if (runs == nullptr && coming == nullptr) {
      if (!ended_by_itself(newest)) return false;
      if (!may_restart(service_, slot, newest, now_ns_)) {
        if (!is_omitted(slot.key)) check_last_task(newest);
        return false;
      }
    }
    ++slots_;
    if (runs != nullptr && !check_node(*runs)) runs = nullptr;
    if (runs != nullptr) ++running_;
    const bool is_mended =
        streak != nullptr && (is_job_ ? streak->last->job_iteration() != newest.job_iteration()
                                      : runs && streak->last->spec_version() < service_.spec_version());
    const bool has_streak = streak != nullptr && !is_mended;
    const bool is_failing = has_streak && check_streak(*streak, runs == nullptr ? &newest : nullptr);
    // With start-first, the old task runs while its successors fail.
    if (runs != nullptr && (!is_failing || runs->created_at_ns() < streak->last->created_at_ns())) ++sound_;
    if (coming != nullptr && runs == nullptr) check_predecessor(slot, *coming);
    if (coming != nullptr) check_start(slot, *coming, runs != nullptr);
    return is_failing || (has_streak && now_ns_ < streak->last_ns + kStreakGap_ns);
  }

  // A global service misses no task on a node that could not get one.
  bool is_omitted(const SlotKey& slot) const {
    if (!service_.spec().has_global()) return false;
    const NodePtr node = node_of_(slot.node);
    return node && (is_known_as_down(node) || node->spec().availability() != NodeSpec::ACTIVE);
  }

  // A task that waits for its node to return stays in the state running. False: that node is down.
  bool check_node(const Task& task) {
    const NodePtr node = node_of_(task.node_id());
    if (is_job_ || !is_known_as_down(node)) return true;
    down_node_id_ = node->id();
    add("service-replicas", "", "node " + node->description().hostname() + " is down", node->down_since_ns(), &task);
    return false;
  }

  // A task that is held back waits for one that a node which is down may still run.
  void check_predecessor(const Slot& slot, const Task& coming) {
    if (coming.desired() != TASK_READY) return;
    for (const TaskWithSpec& entry : slot.tasks)
      if (entry.task->id() == coming.replaces() && !ended(*entry.task)) check_node(*entry.task);
  }

  // The restart policy allows no other task.
  void check_last_task(const Task& task) {
    ++slots_;
    const ServiceSpec& spec = service_.spec();
    const bool may_end =
        is_job_ || (spec.task().restart().condition() != RestartPolicy::ANY && !route::is_meant_to_serve(spec));
    const bool is_done = task.status().state() == TASK_COMPLETE && may_end;
    if (is_done) {
      ++done_;
    } else if (is_job_) {
      failures_.of_failed_run = std::make_shared<const Task>(task);
    } else {
      add("service-given-up", "its restart policy allows no more attempts", words_of_failure(task, node_of_),
          task.status().at_ns(), &task);
    }
  }

  // `newest`: of a slot in which no task runs; else null.
  bool check_streak(const FailureStreak& streak, const Task* newest) {
    const std::string& failed = streak.last->id();
    const bool is_vacant = newest != nullptr && (newest->id() == failed || newest->replaces() == failed);
    const bool loops = streak.count >= kFailuresOfLoop;
    const std::int64_t stable_ns = std::max(kStableRun_ns, 2 * streak.longest_run_ns);
    const std::int64_t restarted_ns = streak.last_ns + restart_delay::after_ns(service_.spec(), *streak.last);
    if (!is_vacant && (!loops || is_over(restarted_ns + stable_ns))) return false;
    const std::string why = words_of_failure(*streak.last, node_of_);
    const Task* task = streak.last.get();
    if (is_job_) {
      if (loops) add("job-failed", "its tasks fail again and again", why, streak.first_ns, task);
    } else if (ended_unhealthy(*task)) {
      add("service-unhealthy", "tasks fail their health check", why, streak.first_ns, task);
    } else if (loops) {
      add("service-crash-loop", "tasks fail again and again", why, streak.first_ns, task);
    } else {
      add("service-replicas", "", why, streak.last_ns, task);
    }
    return true;
  }

  // If the task replaces one that was lost with its node, the slot has been vacant since that went down. Else null.
  NodePtr lost_node_of_predecessor(const Slot& slot, const Task& coming) const {
    for (const TaskWithSpec& entry : slot.tasks) {
      if (entry.task->id() != coming.replaces() || ended(*entry.task)) continue;
      if (NodePtr node = node_of_(entry.task->node_id()); is_known_as_down(node)) return node;
    }
    return nullptr;
  }

  void check_start(const Slot& slot, const Task& task, bool slot_runs) {
    const std::string& error = task.status().error();
    const std::int64_t since_ns = task.created_at_ns();
    if (task.status().state() <= TASK_PENDING && !error.empty() && !waited_for_service(task)) {
      const NodePtr lost = slot_runs ? nullptr : lost_node_of_predecessor(slot, task);
      const TaskStatus::Reason reason = reasons::of(task.status());
      const bool is_due = reason == TaskStatus::NO_SUITABLE_NODE || reason == TaskStatus::VOLUME_BLOCKED
                              ? lost || is_over(since_ns + kPlacingGrace_ns)
                              : is_over(since_ns + kWaitingGrace_ns);
      if (lost) down_node_id_ = lost->id();
      if (is_due)
        add("service-unplaceable", slot_runs ? "a new task has no node" : "a task has no node", error,
            lost ? std::min(lost->down_since_ns(), since_ns) : since_ns, &task);
      return;
    }
    const HealthConfig& health = service_.spec().task().container().healthcheck();
    const std::int64_t grace_ns =
        waits_in_vain(task) ? kWaitingGrace_ns : kStartingGrace_ns + health.start_period_ns() + health.interval_ns();
    if (slot_runs || !is_over(std::max(since_ns, task.start_not_before_ns()) + grace_ns)) return;
    const std::string state =
        fmt::format("a task is still {} on {}", task_state_name(task.status().state()),
                    task.node_id().empty() ? "no node" : problem_node_name(node_of_, task.node_id()));
    add("service-replicas", "", error.empty() ? state : error, since_ns, &task);
  }

  // "service-replicas" is for what no other code explains.
  void finish_tasks() {
    if (out_.problems.size() > 1)
      std::erase_if(out_.problems, [](const Problem& problem) { return problem.code() == "service-replicas"; });
    const std::string count = fmt::format("{} of {} tasks run", running_, slots_);
    for (Problem& problem : out_.problems) {
      if (is_job_ && problem.what().empty()) problem.set_what("its run does not begin");
      if (!is_job_) problem.set_what(problem.what().empty() ? count : count + "; " + problem.what());
      if (problem.code() == "service-replicas" || problem.code() == "service-unplaceable")
        problem.set_down_node_id(down_node_id_);
      if (sound_ == 0 && !is_job_) problem.set_severity(Problem::CRITICAL);
    }
  }

  const Service& service_;
  ServiceFailures& failures_;
  const ProblemNodeOf& node_of_;
  const std::int64_t now_ns_;
  const bool is_job_;
  std::uint64_t slots_ = 0, running_ = 0, done_ = 0;
  std::uint64_t sound_ = 0;  // slots that run without a streak of failures
  std::int64_t changed_ns_ = 0;
  std::string down_node_id_;  // of a task that is missing
  ServiceFindings out_;
};

}  // namespace

void ServiceFailures::note(const Service& service, const TaskPtr& task) {
  if (!counts_as_failure(service.spec(), *task) || task->desired() == TASK_REMOVE) return;
  FailureStreak& streak =
      by_slot[service::is_global(service.spec()) ? SlotKey{0, task->node_id()} : SlotKey{task->slot(), {}}];
  if (streak.last && task->created_at_ns() <= streak.last->created_at_ns()) return;
  const std::int64_t at_ns = task->status().at_ns();
  const std::int64_t run_ns = task->running_since_ns() == 0 ? 0 : at_ns - task->running_since_ns();
  if (!streak.last || run_ns > (was_killed_from_outside(*task) ? kStableRun_ns : kStreakGap_ns) ||
      streak.last->job_iteration() != task->job_iteration())
    streak = {0, at_ns, at_ns, 0, nullptr};
  else
    streak.longest_run_ns = std::max(streak.longest_run_ns, run_ns);
  ++streak.count;
  streak.last_ns = at_ns;
  streak.last = task;
  if (!last || last->status().at_ns() <= at_ns) last = task;
}

std::optional<ServiceTasks> read_unsettled_tasks(const View& view, const Service& service, const IdSet& down_nodes) {
  if (!service.spec().has_replicated()) return ServiceTasks{view.tasks_of_service(service.id())};
  std::vector<TaskProgress> all = view.progress_in_service(service.id());
  const auto is_wanted = [](const TaskProgress& task) { return is_runnable_desired(task.desired); };
  const auto needs_a_look = [&](const TaskProgress& task) {
    return is_wanted(task) && (task.state != TASK_RUNNING || down_nodes.contains(task.node_id));
  };
  if (std::cmp_equal(std::ranges::count_if(all, is_wanted), service.spec().replicated().replicas()) &&
      std::ranges::none_of(all, needs_a_look))
    return std::nullopt;
  ServiceTasks read;
  std::ranges::sort(all, {}, &TaskProgress::slot);
  for (auto first = all.begin(); first != all.end();) {
    const auto end = std::ranges::upper_bound(first, all.end(), first->slot, {}, &TaskProgress::slot);
    const std::span<const TaskProgress> slot{first, end};
    if (std::ranges::count_if(slot, is_wanted) == 1 && std::ranges::none_of(slot, needs_a_look)) {
      ++read.steady_slots;
      for (const TaskProgress& task : slot)
        read.steady_changed_ns = std::max(read.steady_changed_ns, task.updated_at_ns);
    } else {
      std::ranges::move(view.tasks_in_slot(service.id(), first->slot), std::back_inserter(read.tasks));
    }
    first = end;
  }
  return read;
}

ServiceFindings find_service_problems(const Service& service, const ServiceTasks* tasks, ServiceFailures& failures,
                                      const ProblemNodeOf& node_of, std::int64_t now_ns) {
  ServiceCheck check{service, failures, node_of, now_ns};
  if (tasks != nullptr) check.check_tasks(*tasks);
  check.check_update();
  return check.take();
}

}  // namespace skein::plan
