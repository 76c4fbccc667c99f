// The cases of a revert that random commands do not reach: its default moment, its waits, refusals and failures.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/actors/revert/revert_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;

class RevertOfShop : public testing::Test {
 protected:
  RevertOfShop() {
    use_object(web, Aggregate::network, "shop_net");
    use_object(web, Aggregate::config, "shop_conf");
    publish(web, 80, 8080);
    publish(web, 81, 0);
    use_object(db, Aggregate::secret, "shop_key");
    deploy();
    cluster.swarm.pass(1s);
    deployed = cluster.index();
  }

  static void ok(const Outcome& outcome) { EXPECT_EQ(outcome.code(), 0U) << outcome.text(); }
  void deploy() {
    if (!cluster.specs().contains("network shop_net")) ok(cluster.add_network("shop_net", "10.9.0.0/24"));
    ok(cluster.put_file(Aggregate::secret, "shop_key", key));
    ok(cluster.put_file(Aggregate::config, "shop_conf", "conf"));
    ok(cluster.put_service(db));
    ok(cluster.put_service(web));
  }
  void remove_stack() {
    ok(cluster.remove(Aggregate::service, "shop_db"));
    ok(cluster.remove(Aggregate::service, "shop_web"));
    ok(cluster.remove(Aggregate::secret, "shop_key"));
    ok(cluster.remove(Aggregate::config, "shop_conf"));
    ok(cluster.remove(Aggregate::network, "shop_net"));
  }
  RevertPlan plan_of(const RevertRequest& request) {
    const Result<PreparedRevert> prepared = cluster.prepare(request);
    EXPECT_TRUE(prepared) << prepared.refusal().text;
    return prepared ? prepared->plan : RevertPlan{};
  }
  // Its refusals, after a try to carry it out anyway.
  std::vector<std::string> refusals_of(const RevertRequest& request) {
    const RevertPlan plan = plan_of(request);
    const SpecTexts before = cluster.specs();
    EXPECT_FALSE(cluster.begin(request, plan.digest()));
    cluster.swarm.pass(100ms);
    EXPECT_EQ(cluster.specs(), before);
    return {plan.refusals().begin(), plan.refusals().end()};
  }
  // Begins the revert of `stack rm` while the old tasks do not stop.
  std::uint64_t begin_and_wait() {
    executor().waits = true;
    remove_stack();
    const Result<std::uint64_t> begun = cluster.begin(shop, plan_of(shop).digest());
    cluster.swarm.pass(5s);
    return *begun;
  }
  void let_tasks_stop() {
    executor().waits = false;
    executor().answer_all();
  }
  FakeExecutor& executor() { return cluster.swarm.host(1).executor; }

  RevertSwarm cluster;
  ServiceSpec web = service_spec("shop_web", 2), db = service_spec("shop_db");
  std::string key = "first key";
  const RevertRequest shop = revert_to(0, "shop");
  const std::string first_image = cluster.name_image("bb:1", '1');
  std::uint64_t deployed = 0;
};

TEST_F(RevertOfShop, ARemovedStackComesBackWithItsPortsWhenItsOldTasksHaveStopped) {
  const std::uint64_t begun = begin_and_wait();
  EXPECT_FALSE(cluster.specs().contains("network shop_net")) << "nothing is changed while old tasks run";
  EXPECT_THAT(plan_of(revert_to(deployed)).refusals(), Contains(HasSubstr("is under way")));
  let_tasks_stop();
  EXPECT_EQ(cluster.follow(begun).failure(), "");
  EXPECT_EQ(cluster.specs(), cluster.specs_at(deployed));
  cluster.swarm.pass_until("the tasks run",
                           [&] { return cluster.running("shop_web") + cluster.running("shop_db") == 3; });
  for (const auto& [id, container] : executor().containers)
    if (container.running && container.task->service_name() == "shop_db") {
      EXPECT_EQ(container.files.at(0).data, "first key");
    }
}

TEST_F(RevertOfShop, ServicesThatExchangedRoutesGetThemBackWithTheirPasswords) {
  const auto routed = [](ServiceSpec spec, const std::map<std::string, std::string>& labels) {
    for (const auto& [name, value] : labels) {
      spec.add_labels()->set_key("skein.http." + name);
      spec.mutable_labels()->rbegin()->set_value(value);
    }
    return spec;
  };
  ok(cluster.put_file(Aggregate::secret, "shop_users", "ann:$6$salt$hash"));
  ok(cluster.put_service(routed(web, {{"host", "a.test"}, {"passwords", "users"}, {"port", "90"}})));
  ok(cluster.put_service(routed(db, {{"host", "b.test"}, {"port", "80"}})));
  const std::uint64_t before = cluster.index();
  ok(cluster.put_service(web));
  ok(cluster.remove(Aggregate::secret, "shop_users"));
  ok(cluster.put_service(routed(db, {{"host", "a.test"}, {"port", "80"}})));
  ok(cluster.put_service(routed(web, {{"host", "b.test"}, {"port", "80"}})));
  EXPECT_EQ(cluster.revert(revert_to(before, "shop")).failure(), "");
  EXPECT_EQ(cluster.specs(), cluster.specs_at(before));
}

TEST_F(RevertOfShop, AServiceGetsTheImageThatItRanAlsoInTheTasksThatItGains) {
  const auto containers_of = [this](const std::string& service) {
    std::map<std::string, std::string> images;
    for (const auto& [id, container] : executor().containers)
      if (container.running && container.task->service_name() == service) images[id] = container.image->id();
    return images;
  };
  web.mutable_replicated()->set_replicas(1);
  ok(cluster.put_service(web));
  EXPECT_EQ(plan_of(revert_to(deployed)).items(0).fields_size(), 1) << "only its replicas; no pin, so no restart";
  const std::string second_image = cluster.name_image("bb:1", '2');
  db.mutable_task()->set_force_update(1);
  ok(cluster.put_service(db));
  cluster.swarm.pass(7s);
  ASSERT_THAT(containers_of("shop_db"), ElementsAre(Pair(testing::_, second_image)));
  cluster.missing_images = {first_image};
  EXPECT_THAT(refusals_of(revert_to(deployed)),
              ElementsAre(HasSubstr("no node has the image bb:1 (111111111111) of services shop_db, shop_web")));
  cluster.missing_images.clear();
  cluster.revert(revert_to(deployed));
  cluster.swarm.pass(7s);
  EXPECT_THAT(containers_of("shop_db"), ElementsAre(Pair(testing::_, first_image)));
  EXPECT_THAT(containers_of("shop_web"), ElementsAre(Pair(testing::_, first_image), Pair(testing::_, first_image)));
}

TEST_F(RevertOfShop, APortThatTheClusterChoseComesBackIfItIsFree) {
  ServiceSpec other = service_spec("other", 0);
  publish(other, 81, 0);
  ok(cluster.put_service(other));
  ok(cluster.remove(Aggregate::service, "shop_web"));
  const Outcome removed = cluster.remove(Aggregate::service, "other");
  cluster.revert(revert_of_command(removed.command_id()));
  EXPECT_EQ(cluster.service("other")->endpoint().ports(0).published_port(), 30001U) << "although 30000 is free";
  other.set_name("third");
  ok(cluster.put_service(other));
  EXPECT_THAT(plan_of(shop).items(0).notes(), Contains("it gets the published port 30002, because 30000 is taken"));
}

TEST_F(RevertOfShop, TwoServicesGetBackThePortsThatTheyHaveExchanged) {
  publish(db, 80, 8081);
  ok(cluster.put_service(db));
  const std::uint64_t before = cluster.index();
  for (const auto& [spec, port] : {std::pair{&db, 8082U}, {&web, 8081U}, {&db, 8080U}}) {
    spec->mutable_endpoint()->mutable_ports(0)->set_published_port(port);
    ok(cluster.put_service(*spec));
  }
  EXPECT_EQ(cluster.revert(revert_to(before, "shop")).steps_done(), 3U);
  EXPECT_EQ(cluster.specs(), cluster.specs_at(before));
}

TEST_F(RevertOfShop, WithoutAMomentItUndoesTheLastDeploymentThatChangedSomething) {
  key = "second key";
  web.mutable_task()->mutable_container()->set_image("bb:2");
  deploy();
  cluster.swarm.pass(20s);
  const SpecTexts second = cluster.specs();
  deploy();
  cluster.revert(shop);
  EXPECT_EQ(cluster.specs(), cluster.specs_at(deployed));
  EXPECT_THAT(plan_of(shop).undoes(), HasSubstr("the revert"));
  cluster.revert(shop);
  EXPECT_EQ(cluster.specs(), second);
  EXPECT_EQ(cluster.prepare(revert_to(0, "shoop")).refusal().code, Errc::not_found);
  EXPECT_EQ(cluster.prepare(revert_to(deployed, "shoop")).refusal().code, Errc::not_found);
}

TEST_F(RevertOfShop, TheRolloutOfASecretIsTheLastChangeOfAServiceThatUsesIt) {
  RevertRequest of_db;
  of_db.set_service("shop_db");
  const std::string before = cluster.specs().at("service shop_db");
  cluster.swarm.pass(20s);
  ok(cluster.put_file(Aggregate::secret, "shop_key", "second key"));
  cluster.swarm.pass(20s);
  const SpecTexts updated = cluster.specs();
  ASSERT_NE(updated.at("service shop_db"), before);
  EXPECT_THAT(plan_of(of_db).undoes(), HasSubstr("the rollout of secret shop_key"));
  EXPECT_THAT(plan_of(shop).undoes(), HasSubstr("1 command"));
  cluster.revert(of_db);
  cluster.swarm.pass(20s);
  EXPECT_EQ(cluster.specs().at("service shop_db"), before);
  EXPECT_EQ(cluster.specs().at("secret shop_key"), updated.at("secret shop_key"));
  EXPECT_THAT(plan_of(of_db).undoes(), HasSubstr("the revert"));
}

TEST_F(RevertOfShop, AChangeDuringACanaryIsADeploymentOfItsOwn) {
  Label& policy = *web.add_labels();
  policy.set_key("skein.canary");
  policy.set_value("manual");
  web.mutable_task()->mutable_container()->set_image("bb:2");
  deploy();
  cluster.swarm.pass(20s);
  ASSERT_TRUE(cluster.service("shop_web")->canary().active());
  const SpecTexts begun = cluster.specs();
  web.mutable_replicated()->set_replicas(3);
  deploy();
  cluster.swarm.pass(20s);
  deploy();
  cluster.revert(shop);
  EXPECT_EQ(cluster.specs(), begun);
}

TEST_F(RevertOfShop, ACancelledRevertTakesNoFurtherStep) {
  Command cancel;
  cancel.mutable_cancel_revert();
  EXPECT_EQ(cluster.give(cancel).text(), "no revert is under way");
  const std::uint64_t begun = begin_and_wait();
  ok(cluster.give(cancel));
  let_tasks_stop();
  cluster.swarm.pass(3s);
  EXPECT_EQ(cluster.follow(begun).failure(),
            "step 1 of 5 (create network shop_net) was not done: root cancelled the revert");
  EXPECT_FALSE(cluster.specs().contains("network shop_net"));
}

TEST_F(RevertOfShop, AStepThatFailsEndsTheRevertAndASecondOneDoesTheRest) {
  const std::uint64_t begun = begin_and_wait();
  ServiceSpec other = service_spec("other", 0);
  publish(other, 80, 8080);
  ok(cluster.put_service(other));
  let_tasks_stop();
  const RevertEnded ended = cluster.follow(begun);
  EXPECT_EQ(ended.steps_done(), 4U);
  EXPECT_THAT(ended.failure(), HasSubstr("step 5 of 5 (create service shop_web) was not done: port '8080'"));
  ok(cluster.remove(Aggregate::service, "other"));
  EXPECT_EQ(cluster.revert(revert_to(deployed, "shop")).steps_done(), 1U);
  EXPECT_EQ(cluster.specs(), cluster.specs_at(deployed));
}

TEST_F(RevertOfShop, ANetworkIsRemovedOnlyWhenTheRolloutHasLeftIt) {
  ok(cluster.add_network("shop_new"));
  use_object(web, Aggregate::network, "shop_new");
  ok(cluster.put_service(web));
  cluster.swarm.pass(12s);
  executor().waits = true;
  const std::uint64_t begun = *cluster.begin(shop, plan_of(shop).digest());
  cluster.swarm.pass(5s);
  EXPECT_TRUE(cluster.specs().contains("network shop_new"));
  let_tasks_stop();
  EXPECT_EQ(cluster.follow(begun).failure(), "");
  EXPECT_EQ(cluster.specs(), cluster.specs_at(deployed));
}

TEST_F(RevertOfShop, TheRemovalOfANetworkAlsoWaitsForTasksWithoutANode) {
  ok(cluster.add_network("shop_new"));
  use_object(web, Aggregate::network, "shop_new");
  web.mutable_task()->mutable_placement()->add_constraints("node.id==none");
  web.mutable_update()->set_parallelism(0);
  ok(cluster.put_service(web));
  cluster.swarm.pass(12s);
  EXPECT_EQ(cluster.revert(shop).failure(), "");
  EXPECT_EQ(cluster.specs(), cluster.specs_at(deployed));
}

TEST_F(RevertOfShop, ItDoesNotWaitForATaskThatNoRolloutWillReplace) {
  ServiceSpec agent = service_spec("shop_agent");
  agent.mutable_global();
  const Outcome created = cluster.put_service(agent);
  ok(cluster.add_network("shop_new"));
  use_object(agent, Aggregate::network, "shop_new");
  ok(cluster.put_service(agent));
  cluster.swarm.pass(6s);
  cluster.swarm.update(cluster.leader().id(), [](NodeSpec& spec) { spec.set_availability(NodeSpec::PAUSE); });
  EXPECT_THAT(cluster.revert(revert_to(created.index(), "shop")).failure(),
              HasSubstr("(remove network shop_new) was not done: an old task of service shop_agent uses it on node"));
}

TEST_F(RevertOfShop, ItIsRefusedAsAWholeWithAllThatIsInItsWay) {
  remove_stack();
  Command purge;
  purge.mutable_purge_secret()->set_name("shop_key");
  ok(cluster.give(purge));
  ok(cluster.add_network("other", "10.9.0.0/25"));
  ServiceSpec other = service_spec("other", 0);
  publish(other, 80, 8080);
  ok(cluster.put_service(other));
  other = service_spec("shop_db", 0);
  other.clear_labels();
  ok(cluster.put_service(other));
  EXPECT_THAT(refusals_of(revert_to(deployed, "shop")),
              ElementsAre(HasSubstr("the name of service shop_db is taken"), HasSubstr("subnet 10.9.0.0/24"),
                          HasSubstr("secret shop_key: its content of that moment was destroyed (by a purge"),
                          HasSubstr("port '8080' is already in use by service 'other'")));
}

TEST_F(RevertOfShop, ASecretThatWasDestroyedCanBeLeftAsItIs) {
  key = "second key";
  db.mutable_task()->mutable_container()->add_env("A=1");
  deploy();
  cluster.swarm.pass(12s);
  Command purge;
  purge.mutable_purge_secret()->set_name("shop_key");
  cluster.read(
      [&](const View& view) { purge.mutable_purge_secret()->set_secret_id(view.secret_named("shop_key")->id()); });
  ok(cluster.give(purge));
  RevertRequest request = revert_to(deployed, "shop");
  EXPECT_THAT(refusals_of(request), ElementsAre(HasSubstr("--current-secrets keeps the present one")));
  request.set_current_secrets(true);
  EXPECT_EQ(cluster.revert(request).steps_done(), 1U);
  EXPECT_THAT(cluster.specs().at("service shop_db"), HasSubstr("second key"));
  EXPECT_THAT(cluster.service("shop_db")->spec().task().container().env(), IsEmpty());
}

TEST_F(RevertOfShop, ANewSecretOfTheSameNameIsNamedAsTheObstacle) {
  remove_stack();
  ok(cluster.put_file(Aggregate::secret, "shop_key", "another key"));
  RevertRequest request = revert_to(deployed);
  request.set_service("shop_db");
  EXPECT_THAT(refusals_of(request), ElementsAre(HasSubstr("secret shop_key is a new one with the same name")));
  ok(cluster.remove(Aggregate::secret, "shop_key"));
  EXPECT_THAT(plan_of(request).refusals(), IsEmpty());
}

TEST_F(RevertOfShop, RulesApplyToEachStep) {
  remove_stack();
  cluster.admit = [](const Command& command) {
    return command.has_restore_secret() ? Result<void>{Refusal{Errc::forbidden, "a rule"}} : Result<void>{};
  };
  EXPECT_THAT(refusals_of(shop), ElementsAre("cannot create secret shop_key: a rule"));
}

TEST_F(RevertOfShop, APlanIsNotCarriedOutIfItsObjectsHaveChanged) {
  web.mutable_replicated()->set_replicas(3);
  ok(cluster.put_service(web));
  RevertRequest request = revert_to(deployed, "shop");
  Result<PreparedRevert> prepared = cluster.prepare(request);
  web.mutable_replicated()->set_replicas(4);
  ok(cluster.put_service(web));
  EXPECT_THAT(cluster.begin(request, prepared->plan.digest()).refusal().text, HasSubstr("since the plan was shown"));
  request.set_confirmed(prepared->plan.digest());
  SeededRng rng{7};
  EXPECT_EQ(begin_revert(cluster, *prepared, request, {"alice", "test"}, rng).refusal().text,
            "cannot update service shop_web: it has changed since the plan was made; nothing was changed")
      << "the leader checks again";
}

TEST_F(RevertOfShop, OneCommandIsUndoneUnlessItsObjectHasChangedSince) {
  web.mutable_replicated()->set_replicas(3);
  const Outcome first = cluster.put_service(web);
  db.mutable_replicated()->set_replicas(0);
  const Outcome other = cluster.put_service(db);
  web.mutable_replicated()->set_replicas(4);
  ok(cluster.put_service(web));
  EXPECT_THAT(refusals_of(revert_of_command(first.command_id())), ElementsAre(HasSubstr("has changed since")));
  cluster.revert(revert_of_command(other.command_id().substr(0, 8)));
  EXPECT_EQ(cluster.service("shop_db")->spec().replicated().replicas(), 1U);
  EXPECT_EQ(cluster.service("shop_web")->spec().replicated().replicas(), 4U);
}

TEST_F(RevertOfShop, AServiceGetsBackWhatItNeedsButNotItsRegistryLogin) {
  Command login;
  login.mutable_update_service()->set_service_id(cluster.service("shop_db")->id());
  login.mutable_update_service()->set_expected_revision(cluster.service("shop_db")->revision());
  *login.mutable_update_service()->mutable_spec() = cluster.service("shop_db")->spec();
  login.mutable_update_service()->set_registry_auth("password");
  ok(cluster.give(login));
  remove_stack();
  RevertRequest request;
  request.set_service("shop_db");
  const RevertPlan plan = plan_of(request);
  EXPECT_THAT(plan.items(0).notes(), Contains("service shop_db needs it"));
  EXPECT_THAT(plan.items(1).notes(), Contains(HasSubstr("its registry login is not restored")));
  EXPECT_EQ(cluster.revert(request).steps_done(), 2U);
  EXPECT_FALSE(cluster.service("shop_db")->spec().task().container().has_pull());
}

TEST_F(RevertOfShop, NodesChangeOnlyOnRequestAndAreNeverReadmitted) {
  TestHost& worker = cluster.swarm.add();
  cluster.swarm.join(worker, WORKER);
  const std::uint64_t before = cluster.index();
  Command remove;
  remove.mutable_remove_node()->set_node_id(worker.id());
  remove.mutable_remove_node()->set_force(true);
  const Outcome removed = cluster.give(remove);
  cluster.swarm.update(cluster.leader().id(), [](NodeSpec& spec) { spec.add_labels()->set_key("rack"); });
  RevertRequest request = revert_to(before);
  EXPECT_EQ(plan_of(request).steps(), 0U);
  request.set_nodes(true);
  EXPECT_THAT(plan_of(request).warnings(), Contains(HasSubstr("it is not readmitted")));
  EXPECT_EQ(cluster.revert(request).steps_done(), 1U);
  EXPECT_FALSE(cluster.specs().contains("node " + worker.id()));
  EXPECT_EQ(cluster.prepare(revert_of_command(removed.command_id())).refusal().code, Errc::invalid);
}

TEST_F(RevertOfShop, AJobThatComesBackDoesNotRunButLetsOthersStart) {
  ServiceSpec job = service_spec("jobs_migrate"), app = service_spec("jobs_app");
  job.mutable_replicated_job()->set_max_concurrent(1);
  job.mutable_replicated_job()->set_total_completions(1);
  Label& label = *app.add_labels();
  label.set_key("skein.depends-on");
  label.set_value("migrate");
  ok(cluster.put_service(job));
  ok(cluster.put_service(app));
  ok(cluster.remove(Aggregate::service, "jobs_app"));
  ok(cluster.remove(Aggregate::service, "jobs_migrate"));
  cluster.revert(revert_to(0, "jobs"));
  cluster.swarm.pass_until("the application runs", [&] { return cluster.running("jobs_app") == 1; });
  EXPECT_EQ(cluster.running("jobs_migrate"), 0U);
  ok(cluster.put_service(job));
  cluster.swarm.pass_until("an update runs the job", [&] { return cluster.running("jobs_migrate") == 1; });
}

TEST_F(RevertOfShop, AMomentWithinADeploymentIsNamedWithTheMomentsAroundIt) {
  db.mutable_replicated()->set_replicas(2);
  web.mutable_replicated()->set_replicas(3);
  const Outcome first = cluster.put_service(db), second = cluster.put_service(web);
  cluster.swarm.pass(1s);
  remove_stack();
  const RevertPlan plan = plan_of(revert_to(first.index(), "shop"));
  EXPECT_THAT(plan.warnings(), ElementsAre(HasSubstr("within a deployment")));
  ASSERT_EQ(plan.offered_size(), 2);
  EXPECT_EQ(plan.offered(0).index(), first.index() - 1);
  EXPECT_EQ(plan.offered(1).index(), second.index());
  EXPECT_THAT(plan_of(revert_to(second.index(), "shop")).warnings(), IsEmpty());
}

TEST_F(RevertOfShop, AMomentWithinAnUpdateThatFailedLaterIsNamed) {
  executor().missing_image = "bb:broken";
  web.mutable_task()->mutable_container()->set_image("bb:broken");
  web.mutable_update()->set_failure_action(UpdateConfig::ROLLBACK);
  const Outcome broken = cluster.put_service(web);
  cluster.swarm.pass(20s);
  ASSERT_EQ(cluster.service("shop_web")->spec().task().container().image(), "bb:1");
  const RevertPlan plan = plan_of(revert_to(broken.index(), "shop"));
  EXPECT_THAT(plan.warnings(), ElementsAre("This moment lies within an update of service shop_web that failed."));
  ASSERT_EQ(plan.offered_size(), 2);
  for (const OfferedMoment& offered : plan.offered()) EXPECT_EQ(cluster.specs_at(offered.index()), cluster.specs());
}

TEST_F(RevertOfShop, AChangeOfLabelsDoesNotHideThatAnUpdateFailed) {
  web.mutable_task()->mutable_container()->set_image("bb:2");
  web.mutable_update()->set_monitor_ns(60 * kSecondNs);
  web.mutable_update()->set_parallelism(1);
  web.mutable_update()->set_delay_ns(20 * kSecondNs);
  const Outcome broken = cluster.put_service(web);
  cluster.swarm.pass(15s);
  web.add_labels()->set_key("team");
  cluster.put_service(web);
  cluster.swarm.pass(15s);
  for (const auto& [task, container] : executor().containers)
    if (container.running) executor().exit(task, 1);
  cluster.swarm.pass(5s);
  ASSERT_EQ(cluster.service("shop_web")->update_status().state(), UpdateStatus::PAUSED);
  EXPECT_THAT(plan_of(revert_to(broken.index(), "shop")).warnings(),
              testing::Contains(HasSubstr("shop_web that failed")));
}

}  // namespace
}  // namespace skein::test
