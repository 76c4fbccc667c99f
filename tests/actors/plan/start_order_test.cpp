// What the first tasks of a service wait for, told by example over a small View.
#include "actors/plan/service/start_order.h"

#include <gtest/gtest.h>

#include <utility>

#include "actors/plan/service/restart_order.h"

namespace skein::plan {
namespace {

void set_label(ServiceSpec& spec, const std::string& key, const std::string& value) {
  Label& label = *spec.add_labels();
  label.set_key(key);
  label.set_value(value);
}

class StartOrderTest : public testing::Test {
 protected:
  void create(const std::string& name, ServiceSpec spec) {
    spec.set_name(name);
    *event(name).mutable_service_created()->mutable_spec() = std::move(spec);
    commit();
  }
  void bear(const std::string& task, const std::string& service, std::uint64_t slot) {
    TaskCreated& created = *event(task).mutable_task_created();
    created.set_service_id(service);
    created.set_spec_version(view.service(service)->spec_version());
    created.set_slot(slot);
    created.set_desired(view.service(service)->spec().has_replicated_job() ? TASK_COMPLETE : TASK_RUNNING);
    created.set_state(TASK_PENDING);
    created.set_job_iteration(view.service(service)->job_status().iteration());
    commit();
  }
  void observe(const std::string& task, TaskState state) {
    event(task).mutable_task_observed()->mutable_status()->set_state(state);
    commit();
  }
  void update(const std::string& name, ServiceSpec spec) {
    spec.set_name(name);
    *event(name).mutable_service_updated()->mutable_spec() = std::move(spec);
    commit();
  }
  void create_failed_job(const std::string& name) {
    ServiceSpec job;
    job.mutable_replicated_job()->set_total_completions(1);
    job.mutable_task()->mutable_restart()->set_condition(RestartPolicy::NONE);
    create(name, job);
    bear(name + "1", name, 0);
    observe(name + "1", TASK_FAILED);
    event(name + "1").mutable_task_desired_state_set()->set_desired(TASK_SHUTDOWN);
    commit();
  }
  void kill(const std::string& task) {
    TaskStatus& status = *event(task).mutable_task_observed()->mutable_status();
    status.set_state(TASK_FAILED);
    status.set_exit_code(137);
    commit();
  }
  void fail_with(const std::string& task, const TaskError& error) {
    TaskStatus& status = *event(task).mutable_task_observed()->mutable_status();
    status.set_state(TASK_FAILED);
    status.set_error(error.text);
    status.set_reason(error.reason);
    commit();
  }
  // A log that has dropped the reason must find it in the text.
  static std::string text_of(const TaskError& wait) {
    TaskStatus status;
    status.set_error(wait.text);
    EXPECT_EQ(reasons::of(status), wait.reason) << wait.text;
    return wait.text;
  }
  // Of a task that replaces "a1" of the service "app". The tasks of this View have no node.
  std::optional<std::string> replacement_waits(const SessionTimes& sessions) const {
    Task task;
    task.set_service_id("app");
    task.set_spec_version(view.service("app")->spec_version());
    task.set_replaces("a1");
    return RestartOrder{view, sessions, 60 * kSecondNs}.waits_for(task, view.service("app")->spec()).transform(text_of);
  }
  static ServiceSpec depending_on(const std::string& others) {
    ServiceSpec spec = replicas(1);
    set_label(spec, "skein.depends-on", others);
    return spec;
  }
  std::string waits(const std::string& for_what, const std::string& stack = {}) const {
    ServiceSpec spec;
    set_label(spec, "skein.depends-on", for_what);
    if (!stack.empty()) set_label(spec, "com.docker.stack.namespace", stack);
    return text_of(waits_for(view, spec));
  }
  static ServiceSpec replicas(std::uint64_t number) {
    ServiceSpec spec;
    spec.mutable_replicated()->set_replicas(number);
    return spec;
  }

  View view;

 private:
  Event& event(const std::string& id) {
    Event& added = *record_.add_events();
    added.set_id(id);
    return added;
  }
  void commit() {
    record_.set_index(view.index().value() + 1);
    record_.set_term(1);
    view.apply(std::exchange(record_, Record{}));
  }
  Record record_;
};

TEST_F(StartOrderTest, AServiceIsUpWhenAllItsReplicasRun) {
  EXPECT_EQ(waits("db"), "waits for service db, which does not exist");
  create("db", replicas(2));
  bear("t1", "db", 1);
  bear("t2", "db", 2);
  observe("t1", TASK_RUNNING);
  observe("t2", TASK_STARTING);
  EXPECT_EQ(waits("db"), "waits for service db") << "a health check has not passed yet";
  observe("t2", TASK_RUNNING);
  EXPECT_EQ(waits("db"), "");
}

TEST_F(StartOrderTest, AJobIsUpWhenItsRunIsComplete) {
  ServiceSpec job;
  job.mutable_replicated_job()->set_total_completions(2);
  job.mutable_replicated_job()->set_max_concurrent(1);
  create("migrate", job);
  bear("t1", "migrate", 0);
  observe("t1", TASK_RUNNING);
  EXPECT_EQ(waits("migrate"), "waits for service migrate") << "it runs, and is not done";
  observe("t1", TASK_COMPLETE);
  EXPECT_EQ(waits("migrate"), "waits for service migrate") << "one of two";
  bear("t2", "migrate", 1);
  observe("t2", TASK_FAILED);
  EXPECT_EQ(waits("migrate"), "waits for service migrate");
  bear("t3", "migrate", 1);
  observe("t3", TASK_COMPLETE);
  EXPECT_EQ(waits("migrate"), "");
}

TEST_F(StartOrderTest, ANameIsLookedForInTheOwnStackFirst) {
  create("db", replicas(0));  // up: nothing is wanted
  EXPECT_EQ(waits("db", "shop"), "") << "the stack has none of that name";
  create("shop_db", replicas(1));
  EXPECT_EQ(waits("db", "shop"), "waits for service db");
  EXPECT_EQ(waits("shop_db", "shop"), "waits for service shop_db") << "in full";
  EXPECT_EQ(waits("db", "other"), "");
  EXPECT_EQ(waits("db"), "");
}

TEST_F(StartOrderTest, OneThatIsNotUpIsEnoughToWaitFor) {
  create("cache", replicas(0));
  create("db", replicas(1));
  EXPECT_EQ(waits("cache,db"), "waits for service db");
}

TEST_F(StartOrderTest, AFailedJobIsNamedAlsoBehindAnotherService) {
  create_failed_job("migrate");
  EXPECT_EQ(waits("migrate"), "waits for service migrate, which has failed");
  create("api", depending_on("migrate"));
  bear("a1", "api", 1);
  EXPECT_EQ(waits("api"), "waits for service api, and so for migrate, which has failed");
  observe("a1", TASK_STARTING);
  EXPECT_EQ(waits("api"), "waits for service api");
}

TEST_F(StartOrderTest, ACycleIsNamed) {
  create("db", depending_on("app"));
  create("app", depending_on("db"));
  bear("d1", "db", 1);
  bear("a1", "app", 1);
  EXPECT_EQ(text_of(waits_for(view, view.service("app")->spec())),
            "waits for service db, which cannot start before this service");
}

TEST_F(StartOrderTest, ANewVersionWaitsForItsMigrationAlsoIfTheOldTaskWasKilled) {
  create_failed_job("migrate");
  ServiceSpec spec = depending_on("migrate:restart");
  create("app", spec);
  bear("a1", "app", 1);
  kill("a1");
  spec.mutable_task()->mutable_container()->set_image("new");
  update("app", spec);
  EXPECT_EQ(replacement_waits({}), "waits for service migrate, which has failed");
  update("app", depending_on("migrate:restart"));
  EXPECT_EQ(replacement_waits({}), "") << "the version that ran before";
}

TEST_F(StartOrderTest, AKilledTaskIsReplacedWhenANodeHasConfirmedItsDependency) {
  create("db", replicas(1));
  create("app", depending_on("db"));
  bear("d1", "db", 1);
  bear("a1", "app", 1);
  observe("d1", TASK_RUNNING);
  kill("a1");
  EXPECT_EQ(replacement_waits({}), "waits for service db");
  EXPECT_EQ(replacement_waits({{"", 59 * kSecondNs}}), std::nullopt) << "the node may still report";
  EXPECT_EQ(replacement_waits({{"", 0}}), "");
}

TEST_F(StartOrderTest, ALostContainerIsKnownInAnyWords) {
  create("db", replicas(1));
  create("app", depending_on("db"));
  bear("d1", "db", 1);
  bear("a1", "app", 1);
  fail_with("a1", {"reworded", TaskStatus::CONTAINER_GONE});
  EXPECT_EQ(replacement_waits({}), "waits for service db");
}

TEST_F(StartOrderTest, ATaskThatFailedByItselfIsReplacedAtOnce) {
  create("db", replicas(1));
  create("app", depending_on("db"));
  bear("d1", "db", 1);
  bear("a1", "app", 1);
  observe("a1", TASK_FAILED);
  EXPECT_EQ(replacement_waits({}), "");
}

TEST_F(StartOrderTest, ServicesThatDependOnEachOtherStartAfterAPowerCut) {
  create("db", depending_on("app"));
  create("app", depending_on("db"));
  bear("d1", "db", 1);
  bear("a1", "app", 1);
  kill("a1");
  EXPECT_EQ(replacement_waits({}), "");
}

TEST_F(StartOrderTest, AfterAPowerCutTheDependenciesOfAJobTakeItsPlace) {
  ServiceSpec job = depending_on("db");
  job.mutable_replicated_job()->set_total_completions(1);
  create("migrate", job);
  create("db", replicas(1));
  create("app", depending_on("migrate"));
  bear("d1", "db", 1);
  bear("a1", "app", 1);
  kill("a1");
  EXPECT_EQ(replacement_waits({}), "waits for service db");
}

}  // namespace
}  // namespace skein::plan
