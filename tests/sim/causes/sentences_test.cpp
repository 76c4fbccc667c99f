// One cause after the other, on the actors as they ship: what the sentence says, and which record it names.
#include <gmock/gmock.h>

#include <algorithm>
#include <regex>

#include "actors/plan/service/slots.h"
#include "tests/sim/causes/cause_swarm.h"

namespace skein::sim {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

constexpr control::Kind kStack = control::CLUSTER;

class Sentences : public testing::Test {
 protected:
  explicit Sentences(std::size_t managers = 1) : cluster_{7, managers, 1} {}

  // With "T" for times, and host names without their padding.
  static std::string shortened(const std::string& text) {
    static const std::regex kTime{R"(\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ)"}, kPadding{"xx+"};
    return std::regex_replace(std::regex_replace(text, kTime, "T"), kPadding, "");
  }
  std::string say(control::Kind kind, const std::string& typed, std::uint64_t at = 0) {
    cluster_.settle();
    return shortened(cluster_.why(kind, typed, at).explanation.sentence());
  }
  std::string say(const std::string& service, std::uint64_t slot = 1) {
    cluster_.settle();
    return say(control::TASKS, cluster_.newest(service, slot)->id());
  }
  std::uint64_t create(const std::string& name, std::uint64_t replicas, const EditService& edit = {}) {
    const std::uint64_t index = cluster_.done("alice", CauseSwarm::creation(name, replicas, edit));
    cluster_.settle();
    return index;
  }
  std::uint64_t set(std::size_t host, NodeSpec::Availability availability, const char* person = "root") {
    return cluster_.done(
        person, cluster_.update_node(cluster_.id(host), [&](NodeSpec& spec) { spec.set_availability(availability); }));
  }
  // db.1 on node2, and node1 is free.
  void create_on_worker(const EditService& edit = {}) {
    set(1, NodeSpec::PAUSE);
    create("db", 1, edit);
    set(1, NodeSpec::ACTIVE);
  }
  std::uint64_t remove(const std::string& service) {
    Command command;
    command.mutable_remove_service()->set_service_id(cluster_.log.view().service_named(service)->id());
    return cluster_.done("bob", command);
  }
  static EditService labelled(const std::string& key, const std::string& value) {
    return [=](ServiceSpec& spec) { set_label(*spec.mutable_labels(), key, value); };
  }
  static void in_zone(ServiceSpec& spec) {
    spec.mutable_task()->mutable_placement()->add_constraints("node.labels.zone==a");
  }
  // The same log, as another leader would have written it.
  void rewrite(const std::function<void(Record&)>& edit) {
    cluster_.settle();
    for (const RecordPtr& record : cluster_.log.records()) {
      auto copy = std::make_shared<Record>(*record);
      edit(*copy);
      other_.append(copy);
    }
  }
  Reasons why_in_other(control::Kind kind, const std::string& typed) {
    return *why(other_, kind, typed, std::nullopt, [] { return false; });
  }

  CauseSwarm cluster_;
  RecordedLog other_;
};

TEST_F(Sentences, ADrainIsTheCauseOfTheNewTaskAndOfTheStopOfTheOldOne) {
  create_on_worker();
  const std::string old = cluster_.newest("db", 1)->id();
  const std::uint64_t drain = set(2, NodeSpec::DRAIN);
  EXPECT_EQ(say("db"), "db.1 runs on node1 because root drained node2 at T (ticket of root).");
  EXPECT_EQ(say(control::TASKS, old), "db.1 was stopped on node2 because root drained node2 at T (ticket of root).");
  EXPECT_EQ(say(control::NODES, cluster_.id(2)),
            "node2 is ready and drained because root drained it at T (ticket of root).");
  const Reasons reasons = cluster_.why(control::TASKS, cluster_.newest("db", 1)->id());
  EXPECT_EQ(reasons.explanation.cause_index(), drain);
  std::vector<std::string> steps;
  for (const control::ExplainedStep& step : reasons.explanation.steps())
    steps.push_back(step.type() + " " + shortened(step.text()));
  EXPECT_THAT(steps, ElementsAre("NodeSpecChanged root drained node2 (ticket of root)",
                                 "TaskCreated db.1 was created in place of the task on node2",
                                 "TaskAssigned db.1 was assigned to node1", "TaskObserved db.1 began to run"));
  EXPECT_GT(reasons.explanation.steps(3).folded(), 0U);
}

TEST_F(Sentences, TheRemovalOfANodeIsToldWithItsName) {
  create_on_worker();
  Command command;
  command.mutable_remove_node()->set_node_id(cluster_.id(2));
  command.mutable_remove_node()->set_force(true);
  cluster_.done("bob", command);
  EXPECT_EQ(say("db"), "db.1 runs on node1 because bob removed node2 at T (ticket of bob).");
  EXPECT_EQ(say(control::NODES, cluster_.id(2)),
            "node node2 does not exist because bob removed it at T (ticket of bob).");
}

TEST_F(Sentences, AFailureIsTheCauseOfTheRestart) {
  create_on_worker();
  const std::string old = cluster_.newest("db", 1)->id();
  cluster_.swarm.host(2).executor.exit(old, 3);
  EXPECT_THAT(say("db"), HasSubstr(" because the task before it failed on node2 at T (exit code 3)."));
  EXPECT_EQ(say(control::TASKS, old),
            "db.1 failed on node2 at T (exit code 3); it was created because alice created service db at T (ticket of "
            "alice).");
  rewrite([](Record& record) {
    for (Event& event : *record.mutable_events())
      if (event.task_observed().status().state() == TASK_FAILED)
        event.mutable_task_observed()->mutable_status()->set_reason(TaskStatus::UNHEALTHY);
  });
  EXPECT_THAT(why_in_other(control::TASKS, cluster_.newest("db", 1)->id()).explanation.sentence(),
              HasSubstr("because the task before it failed its health check on node2"));
}

TEST_F(Sentences, ManyFailuresAtOnceShareARecordAndEachTaskKeepsItsOwnCause) {
  constexpr std::uint64_t kReplicas = 80;
  set(2, NodeSpec::PAUSE);
  create("web", kReplicas);
  for (std::uint64_t slot = 1; slot <= kReplicas; ++slot)
    cluster_.swarm.host(1).executor.exit(cluster_.newest("web", slot)->id(), static_cast<int>(slot));
  cluster_.settle();
  const auto is_shared = [](const RecordPtr& record) {
    return record->origin().cause().kind() == Cause::TASK_ENDED && record->events_size() > 1;
  };
  EXPECT_TRUE(std::ranges::any_of(cluster_.log.records(), is_shared));
  for (std::uint64_t slot = 1; slot <= kReplicas; ++slot)
    EXPECT_THAT(cluster_.why(control::TASKS, cluster_.newest("web", slot)->id()).explanation.sentence(),
                HasSubstr("(exit code " + std::to_string(slot) + ")"));
}

TEST_F(Sentences, AServiceSaysWhyItLacksTasksAndATaskWhatEndedItsWait) {
  create("waits", 1, in_zone);
  EXPECT_EQ(say(control::SERVICES, "waits"),
            "waits runs 0 of 1 tasks because waits.1 waits for a node: no suitable node (scheduling constraints not "
            "satisfied on 2 nodes).");
  create("agent", 0, [](ServiceSpec& spec) { in_zone(spec), spec.mutable_global(); });
  EXPECT_THAT(say(control::SERVICES, "agent"), HasSubstr("because no node that meets its constraints is ready"));
  cluster_.done("bob", cluster_.update_node(cluster_.id(2),
                                            [](NodeSpec& spec) { set_label(*spec.mutable_labels(), "zone", "a"); }));
  EXPECT_EQ(say("waits"),
            "waits.1 runs on node2 because alice created service waits at T (ticket of alice); it waited until bob "
            "changed the labels of node2 (+zone) at T (ticket of bob).");
  EXPECT_EQ(say("agent", 0),
            "agent.node2 runs on node2 because bob changed the labels of node2 (+zone) at T (ticket of bob).");
}

TEST_F(Sentences, AServiceSaysThatATaskWasNotRestartedOrThatItWasScaledToZero) {
  create_on_worker(
      [](ServiceSpec& spec) { spec.mutable_task()->mutable_restart()->set_condition(RestartPolicy::NONE); });
  EXPECT_EQ(say(control::SERVICES, "db"),
            "db runs 1 of 1 tasks, with the spec that it got when alice created it at T (ticket of alice).");
  cluster_.swarm.host(2).executor.exit(cluster_.newest("db", 1)->id(), 3);
  EXPECT_EQ(say(control::SERVICES, "db"),
            "db runs 0 of 1 tasks because task db.1 failed on node2 at T (exit code 3), and was not restarted.");
  cluster_.done("bob", cluster_.update("db", [](ServiceSpec& spec) { spec.mutable_replicated()->set_replicas(0); }));
  cluster_.done("mallory", cluster_.update("db", labelled("a", "b")));
  EXPECT_EQ(say(control::SERVICES, "db"), "db runs 0 of 0 tasks because bob scaled it to 0 at T (ticket of bob).");
}

TEST_F(Sentences, ATaskThatWaitsForAPortGetsItFromOneThatEnds) {
  set(1, NodeSpec::PAUSE);
  const auto with_port = [](ServiceSpec& spec) {
    PortConfig& port = *spec.mutable_endpoint()->add_ports();
    port.set_publish_mode(PortConfig::HOST);
    port.set_target_port(80);
    port.set_published_port(8080);
  };
  create("old", 1, with_port);
  create("new", 1, with_port);
  remove("old");
  EXPECT_THAT(say("new"),
              HasSubstr("; it waited until old.1 ended on node2 at T, because bob removed old at T (ticket of bob)."));
}

TEST_F(Sentences, ATaskWaitsUntilItsVolumeIsReleased) {
  create_on_worker([](ServiceSpec& spec) {
    Mount& mount = *spec.mutable_task()->mutable_container()->add_mounts();
    mount.set_type(Mount::VOLUME);
    mount.set_source("data");
    mount.set_target("/data");
  });
  set(2, NodeSpec::DRAIN);
  EXPECT_THAT(say(control::SERVICES, "db"), HasSubstr("volume data is on node2"));
  Command release;
  release.mutable_release_volume()->set_volume("data");
  cluster_.done("bob", release);
  EXPECT_EQ(say("db"),
            "db.1 runs on node1 because root drained node2 at T (ticket of root); it waited until bob released volume "
            "data at T (ticket of bob).");
}

TEST_F(Sentences, ANodeWithFewerResourcesIsTheCauseOfAnEviction) {
  const auto describe = [&](std::size_t host, std::int64_t memory_bytes) {
    Command command;
    command.mutable_describe_node()->set_node_id(cluster_.id(host));
    NodeDescription& description = *command.mutable_describe_node()->mutable_description();
    description = test::description_of(cluster_.id(host));
    description.mutable_resources()->set_memory_bytes(memory_bytes);
    return cluster_.done("node", command);
  };
  describe(1, 1 << 30);
  describe(2, 1 << 30);
  create_on_worker([](ServiceSpec& spec) {
    spec.mutable_task()->mutable_resources()->mutable_reservations()->set_memory_bytes(1 << 29);
  });
  const std::uint64_t shrunk = describe(2, 1 << 28);
  EXPECT_EQ(say("db"),
            "db.1 runs on node1 because node2 reported other resources or properties at T (ticket of node).");
  EXPECT_EQ(cluster_.why(control::TASKS, cluster_.newest("db", 1)->id()).explanation.cause_index(), shrunk);
}

TEST_F(Sentences, ADependencyEndsAWait) {
  create("app", 1, labelled("skein.depends-on", "db"));
  EXPECT_EQ(say(control::SERVICES, "app"),
            "app runs 0 of 1 tasks because app.1 waits for service db, which does not exist.");
  create("db", 1);
  EXPECT_THAT(say("app"), HasSubstr("; it waited until service db was up at T."));
}

TEST_F(Sentences, AScheduleStartsAJobAndNobodyIsNamed) {
  create("backup", 0, [](ServiceSpec& spec) {
    spec.mutable_replicated_job()->set_total_completions(1);
    spec.mutable_replicated_job()->set_max_concurrent(1);
    spec.clear_update();
    spec.clear_rollback();
    spec.mutable_task()->mutable_restart()->set_condition(RestartPolicy::ON_FAILURE);
    set_label(*spec.mutable_labels(), "skein.cron", "* * * * *");
  });
  EXPECT_THAT(say(control::SERVICES, "backup"), HasSubstr("job backup waits for the first time of its schedule"));
  cluster_.until("the job runs", [](const View& view) { return view.task_count() > 0; });
  EXPECT_THAT(say("backup", 0), HasSubstr(" because the schedule of backup was due at T."));
}

TEST_F(Sentences, RebalancingMovesATaskAndNobodyIsNamed) {
  set(2, NodeSpec::PAUSE);
  create("web", 2, labelled("skein.rebalance", "true"));
  const std::string old = cluster_.newest("web", 2)->id();
  set(2, NodeSpec::ACTIVE);
  cluster_.until("a task moves", [](const View& view) { return view.task_count() > 2; });
  EXPECT_EQ(say("web", 2), "web.2 runs on node2 because web was rebalanced (skein.rebalance).");
  EXPECT_EQ(say(control::TASKS, old), "web.2 was stopped on node1 because web was rebalanced (skein.rebalance).");
}

TEST_F(Sentences, ANodeThatJoinsGetsATaskOfAGlobalService) {
  create("agent", 0, [](ServiceSpec& spec) { spec.mutable_global(); });
  cluster_.swarm.join(cluster_.swarm.add(), WORKER);
  EXPECT_EQ(say("agent", 0), "agent.node3 runs on node3 because node3 joined and became ready at T.");
}

TEST_F(Sentences, AGlobalServiceNamesTheNodesThatItOmits) {
  set(2, NodeSpec::PAUSE);
  create("agent", 0, [](ServiceSpec& spec) { spec.mutable_global(); });
  create("zoned", 0, [](ServiceSpec& spec) { in_zone(spec), spec.mutable_global(); });
  set(1, NodeSpec::PAUSE);  // its task stays
  EXPECT_THAT(say(control::SERVICES, "agent"), HasSubstr("; node2 has no task because it is paused."));
  EXPECT_THAT(say(control::SERVICES, "zoned"), Not(HasSubstr("paused")));
  set(1, NodeSpec::DRAIN);
  EXPECT_THAT(say(control::SERVICES, "agent"), HasSubstr("; 2 nodes that are not ready and active have no task"));
  set(2, NodeSpec::ACTIVE);
  EXPECT_THAT(say(control::SERVICES, "agent"), HasSubstr("; node1 has no task because it is drained."));
}

TEST_F(Sentences, AFailureOnAnOmittedNodeIsNoCauseOfAMissingTask) {
  create("agent", 0, [](ServiceSpec& spec) { in_zone(spec), spec.mutable_global(); });
  const auto add_zone = [](NodeSpec& spec) { set_label(*spec.mutable_labels(), "zone", "a"); };
  cluster_.done("bob", cluster_.update_node(cluster_.id(2), add_zone));
  cluster_.settle();
  set(2, NodeSpec::PAUSE);
  cluster_.swarm.host(2).executor.exit(cluster_.newest("agent", 0)->id(), 3);
  cluster_.done("bob", cluster_.update_node(cluster_.id(1), add_zone));
  EXPECT_EQ(say(control::SERVICES, "agent"),
            "agent runs 1 of 1 tasks, with the spec that it got when alice created it at T (ticket of alice); node2 "
            "has no task because it is paused.");
}

TEST_F(Sentences, AGlobalServiceCountsANodeWhoseTaskWaitsForItsRestart) {
  create("agent", 0, [](ServiceSpec& spec) {
    spec.mutable_global();
    spec.mutable_task()->mutable_restart()->set_delay_ns(3600 * kSecondNs);
  });
  const auto fail_on = [&](std::size_t host) {
    cluster_.swarm.host(host).executor.exit(cluster_.log.view().tasks_on_node(cluster_.id(host)).at(0)->id(), 3);
  };
  fail_on(2);
  EXPECT_THAT(say(control::SERVICES, "agent"), HasSubstr("agent runs 1 of 2 tasks because task agent.node2 failed"));
  EXPECT_THAT(say("agent", 0), HasSubstr("agent.node2 waits on node2 until its restart delay ends at T; it was created "
                                         "because the task before it failed"));
  fail_on(1);
  EXPECT_THAT(say(control::SERVICES, "agent"), HasSubstr("agent runs 0 of 2 tasks because task agent.node"));
}

TEST_F(Sentences, AGlobalServiceCountsANodeWithoutARestartWhileItMeetsTheConstraints) {
  const auto move_to = [&](std::size_t host, const char* zone) {
    const auto label = [&](NodeSpec& spec) { set_label(*spec.mutable_labels(), "zone", zone); };
    cluster_.done("bob", cluster_.update_node(cluster_.id(host), label));
  };
  move_to(2, "a");
  create("agent", 0, [](ServiceSpec& spec) {
    in_zone(spec), spec.mutable_global();
    spec.mutable_task()->mutable_restart()->set_condition(RestartPolicy::NONE);
  });
  cluster_.swarm.host(2).executor.exit(cluster_.newest("agent", 0)->id(), 3);
  move_to(1, "a");
  EXPECT_EQ(say(control::SERVICES, "agent"),
            "agent runs 1 of 2 tasks because task agent.node2 failed on node2 at T (exit code 3), and was not "
            "restarted.");
  set(2, NodeSpec::DRAIN);
  EXPECT_THAT(say(control::SERVICES, "agent"), HasSubstr("agent runs 1 of 1 tasks, with the spec"));
  set(2, NodeSpec::ACTIVE);
  move_to(2, "b");
  EXPECT_THAT(say(control::SERVICES, "agent"), HasSubstr("agent runs 1 of 1 tasks, with the spec"));
}

TEST_F(Sentences, AGlobalServiceSaysThatItsUpdateWaits) {
  set(1, NodeSpec::DRAIN);
  create("agent", 0, [](ServiceSpec& spec) { spec.mutable_global(); });
  set(2, NodeSpec::PAUSE);
  cluster_.done("bob", cluster_.update("agent", [](ServiceSpec& spec) {
    spec.mutable_update()->set_order(UpdateConfig::START_FIRST);
    spec.mutable_task()->mutable_resources()->mutable_reservations()->set_memory_bytes(std::int64_t{1} << 50);
  }));
  EXPECT_THAT(say(control::SERVICES, "agent"),
              HasSubstr("but 1 of them without the spec that it got when bob updated it at T (ticket of bob); node2 is "
                        "paused, and is updated when it is active"));
  set(2, NodeSpec::ACTIVE);
  EXPECT_THAT(say(control::SERVICES, "agent"), HasSubstr("; the next task of agent.node2 waits for a node: "));
}

TEST_F(Sentences, ATaskSaysThatItsNodeIsDown) {
  create_on_worker(labelled("skein.failover-after", "1h"));
  cluster_.swarm.host(2).kill();
  cluster_.swarm.pass(std::chrono::seconds{30});
  EXPECT_THAT(say("db"), HasSubstr("; that is its last known state, as node2 is down."));
}

TEST_F(Sentences, ATaskOfAnOlderLeaderSaysWhichCauseIsMissing) {
  create("waits", 1, in_zone);
  rewrite([](Record& record) { record.mutable_origin()->clear_cause(); });
  EXPECT_THAT(why_in_other(control::TASKS, cluster_.newest("waits", 1)->id()).explanation.sentence(),
              HasSubstr("nodes); the cause of its creation was not recorded."));
}

TEST_F(Sentences, AFailedUpdateIsRolledBackOrPaused) {
  for (const auto& host : cluster_.swarm.hosts()) host->executor.missing_image = "missing:1";
  const auto missing = [](ServiceSpec& spec) { spec.mutable_task()->mutable_container()->set_image("missing:1"); };
  create("web", 1, [](ServiceSpec& spec) { spec.mutable_update()->set_failure_action(UpdateConfig::ROLLBACK); });
  cluster_.done("bob", cluster_.update("web", missing));
  EXPECT_THAT(say(control::SERVICES, "web"),
              HasSubstr("when it was rolled back automatically at T, after task web.1 could not start on node"));
  create("api", 2,
         [](ServiceSpec& spec) { spec.mutable_task()->mutable_restart()->set_condition(RestartPolicy::NONE); });
  cluster_.done("bob", cluster_.update("api", missing));
  EXPECT_THAT(say(control::SERVICES, "api"), HasSubstr("; its update is paused because task api."));
}

TEST_F(Sentences, SecretsNetworksAndStacksAreExplainedAlsoWhenTheyAreGone) {
  Command secret;
  secret.mutable_create_secret()->mutable_spec()->set_name("pw");
  secret.mutable_create_secret()->set_data("x");
  cluster_.done("carol", secret);
  const std::string id = cluster_.log.view().secret_named("pw")->id();
  create("shop_web", 1, [&](ServiceSpec& spec) {
    set_label(*spec.mutable_labels(), "com.docker.stack.namespace", "shop");
    FileReference& file = *spec.mutable_task()->mutable_container()->add_secrets();
    file.set_id(id);
    file.set_name("pw");
    file.set_file_name("pw");
    file.set_uid("0");
    file.set_gid("0");
  });
  const std::string used = "secret pw exists because carol created it at T (ticket of carol); it is used by shop_web.";
  EXPECT_EQ(say(control::SECRETS, "pw"), used);
  EXPECT_EQ(
      say(kStack, "shop"),
      "stack shop runs 1 of 1 services; it last changed when alice created service shop_web at T (ticket of alice).");
  const std::uint64_t before = remove("shop_web") - 1;
  cluster_.settle();
  Command removal;
  removal.mutable_remove_secret()->set_secret_id(id);
  const std::uint64_t removed = cluster_.done("dave", removal);
  EXPECT_EQ(say(kStack, "shop"),
            "stack shop does not exist; its last part went when bob removed shop_web at T (ticket of bob).");
  cluster_.done("erin", secret);
  EXPECT_EQ(say(control::SECRETS, "pw", before), used);
  EXPECT_EQ(say(control::SECRETS, "pw", removed),
            "secret pw does not exist because dave removed it at T (ticket of dave).");
  EXPECT_THAT(say(control::SECRETS, "pw"), HasSubstr("because erin created it"));
}

TEST_F(Sentences, OfAnOlderLeadersDecisionTheCircumstancesAreToldAndNobodyIsNamed) {
  create_on_worker();
  const std::uint64_t update = cluster_.done("mallory", cluster_.update("db", labelled("a", "b")));
  set(2, NodeSpec::DRAIN);
  rewrite([&](Record& record) {
    if (record.origin().via() == "orchestrator" && record.index() > update)
      record.mutable_origin()->set_cause_index(update);
    record.mutable_origin()->clear_cause();
  });
  const control::Explanation told = why_in_other(control::TASKS, cluster_.newest("db", 1)->id()).explanation;
  EXPECT_EQ(shortened(told.sentence()),
            "db.1 runs on node1, in place of a task on node2, which was drained then; the cause was not recorded.");
  EXPECT_FALSE(told.has_cause_kind());
  EXPECT_THAT(told.notes(), ElementsAre(HasSubstr("before 0.3")));
  EXPECT_THAT(told.DebugString(), Not(HasSubstr("mallory")));
}

TEST_F(Sentences, AnActiveNodeNamesWhoActivatedIt) {
  EXPECT_THAT(say(control::NODES, cluster_.id(2)), HasSubstr("node2 is ready and active; "));
  set(2, NodeSpec::PAUSE);
  set(2, NodeSpec::ACTIVE, "bob");
  cluster_.done("mallory", cluster_.update_node(
                               cluster_.id(2), [](NodeSpec& spec) { set_label(*spec.mutable_labels(), "rack", "1"); }));
  EXPECT_THAT(say(control::NODES, cluster_.id(2)),
              HasSubstr("and active because bob activated it at T (ticket of bob); "));
}

TEST_F(Sentences, TheChainEndsWhereTheLogBegins) {
  create_on_worker();
  const std::uint64_t drain = set(2, NodeSpec::DRAIN);
  rewrite([](Record&) {});
  other_.drop(drain);
  const Reasons reasons = why_in_other(control::TASKS, cluster_.newest("db", 1)->id());
  EXPECT_EQ(shortened(reasons.explanation.sentence()), "db.1 runs on node1 because node2 was drained.");
  EXPECT_THAT(reasons.explanation.notes(), ElementsAre(HasSubstr("older records were dropped")));
  EXPECT_TRUE(reasons.cut_short);
  EXPECT_EQ(why_in_other(control::SERVICES, "db").explanation.sentence(), "db runs 1 of 1 tasks.");
}

class WithFollowers : public Sentences {
 protected:
  WithFollowers() : Sentences{3} {}
};

TEST_F(WithFollowers, ACommandHasTheNodeOnWhichItWasGiven) {
  for (std::size_t host = 1; host <= 3; ++host) {
    const Command command = CauseSwarm::creation("s" + std::to_string(host), 0);
    const Outcome outcome = cluster_.wait_for(cluster_.submit("alice", command, &cluster_.swarm.host(host)));
    EXPECT_EQ(cluster_.log.records().at(outcome.index() - 1)->origin().node_id(), cluster_.id(host));
  }
}

}  // namespace
}  // namespace skein::sim
