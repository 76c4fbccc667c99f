// A ProblemWatch over a small View with the service "web", in virtual time.
#pragma once
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/problem/problem_watch.h"
#include "events/proto/history.pb.h"

namespace skein::plan {

class ProblemWatchTest : public testing::Test {
 protected:
  void create(ServiceSpec spec = {}) {
    spec.set_name("web");
    if (spec.mode_case() == ServiceSpec::MODE_NOT_SET) spec.mutable_replicated()->set_replicas(1);
    *event("web").mutable_service_created()->mutable_spec() = std::move(spec);
    commit();
  }
  // Replaces the last task.
  void add_task(TaskState desired = TASK_RUNNING) {
    const std::string before = task_;
    task_ = "task" + std::to_string(view.index().value());
    TaskCreated& created = *event(task_).mutable_task_created();
    const ServicePtr service = view.service("web");
    created.set_service_id("web");
    created.set_spec_version(service->spec_version());
    created.set_slot(1);
    created.set_desired(service->spec().has_replicated_job() ? TASK_COMPLETE : desired);
    created.set_state(TASK_PENDING);
    created.set_job_iteration(service->job_status().iteration());
    created.set_replaces(before);
    if (!before.empty() && keeps_history) event(before).mutable_task_desired_state_set()->set_desired(TASK_SHUTDOWN);
    if (!before.empty() && !keeps_history) event(before).mutable_task_reaped();
    commit();
  }
  void observe(TaskState state, const std::string& error = {}, int exit_code = 0) {
    TaskStatus& status = *event(task_).mutable_task_observed()->mutable_status();
    status.set_state(state);
    status.set_error(error);
    status.set_exit_code(exit_code);
    status.set_at_ns(now_ns);
    commit();
  }
  void assign(const std::string& node_id) {
    event(task_).mutable_task_assigned()->set_node_id(node_id);
    commit();
  }
  void crash_after(int seconds) {
    observe(TASK_RUNNING);
    pass(seconds);
    observe(TASK_FAILED, "task: non-zero exit (3)");
    add_task();
    pass(5);
  }
  // As the actor does.
  void pass(int seconds) {
    for (; seconds > 0; --seconds) {
      now_ns += kSecondNs;
      std::vector<MarkedService> marked = watch.take_marked(now_ns);
      looks += marked.size();
      for (; !marked.empty(); ++reads) watch.judge(read_services(view, marked, watch.down_nodes()), now_ns);
      for (Event& due : watch.book().due(now_ns)) {
        logged.push_back(due.has_problem_began() ? "+" + due.problem_began().problem().code()
                                                 : "-" + due.problem_ended().problem().code());
        *record_.add_events() = std::move(due);
      }
      if (!record_.events().empty()) commit();
    }
  }
  std::vector<std::string> present() const {
    std::vector<std::string> codes;
    for (const Problem& problem : watch.book().present()) codes.push_back(problem.code());
    return codes;
  }
  void change_leader() {
    view = View::from_snapshot(view.to_snapshot());
    watch = ProblemWatch{*view.singletons().get<ProblemList>(), now_ns};
    watch.follow(Change{Aggregate::service, "web", false, view.service("web")}, now_ns);
    std::vector<TaskPtr> tasks = view.tasks();
    std::ranges::sort(tasks, {}, [](const TaskPtr& task) { return task->created_at_ns(); });
    for (const TaskPtr& task : tasks) watch.follow(Change{Aggregate::task, task->id(), false, task}, now_ns);
  }
  Event& event(const std::string& id) {
    Event& added = *record_.add_events();
    added.set_id(id);
    return added;
  }
  void commit() {
    record_.set_index(view.index().value() + 1);
    record_.set_term(1);
    record_.set_at_ns(++now_ns);
    for (const Change& change : view.apply(record_)) watch.follow(change, now_ns);
    for (const Event& each : record_.events()) watch.follow(each, now_ns);
    record_.Clear();
  }

  std::int64_t now_ns = 1000 * kSecondNs;
  View view;
  ProblemWatch watch{{}, now_ns};
  std::vector<std::string> logged;
  std::size_t looks = 0, reads = 0;
  bool keeps_history = false;

 private:
  Record record_;
  std::string task_;
};

}  // namespace skein::plan
