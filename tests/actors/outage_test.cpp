// The rehearsal of a failure. The truth is what the containers of the other machines run after the nodes were cut off.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

#include "actors/rehearsal/failed_nodes.h"
#include "actors/rehearsal/outage_rehearsal.h"
#include "actors/rehearsal/virtual_copy.h"
#include "events/domain/settings.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

using outage::NodeIds;
using TasksByService = std::map<std::string, std::uint64_t>;

// As TestSwarm names them.
std::string machine_id(int number) { return fmt::format("node{:x<21}", std::to_string(number)); }

std::string without_padding(std::string text) {
  for (std::size_t at = 0; (at = text.find(std::string(20, 'x'))) != std::string::npos;) text.erase(at, 20);
  return text;
}

void put_outage_label(google::protobuf::RepeatedPtrField<Label>& labels, const std::string& key,
                      const std::string& value) {
  Label& label = *labels.Add();
  label.set_key(key);
  label.set_value(value);
}

// Only service 0 reserves memory, because it is a matter of chance which of two services gets the last place.
ServiceSpec drawn_service(std::size_t number, Rng& rng) {
  ServiceSpec spec = create_service("s" + std::to_string(number)).create_service().spec();
  TaskSpec& task = *spec.mutable_task();
  spec.mutable_replicated()->set_replicas(1 + rng.below(4));
  if (number == 0) {
    task.mutable_resources()->mutable_reservations()->set_memory_bytes(3LL << 30);
    spec.mutable_replicated()->set_replicas(4 + rng.below(8));
  }
  if (rng.below(3) == 0) task.mutable_placement()->add_constraints(fmt::format("node.labels.zone=={}", rng.below(3)));
  if (rng.below(4) == 0) task.mutable_placement()->set_max_replicas(1);
  if (rng.below(6) == 0) task.mutable_restart()->set_condition(RestartPolicy::NONE);
  if (rng.below(6) == 0) put_outage_label(*spec.mutable_labels(), "skein.failover-after", "10s");
  const std::uint64_t kind = number == 0 ? 0 : rng.below(5);
  if (kind == 1) spec.mutable_global();
  if (kind == 2) {
    spec.mutable_replicated()->set_replicas(1);
    Mount& mount = *task.mutable_container()->add_mounts();
    mount.set_type(Mount::VOLUME);
    mount.set_source("data-" + spec.name());
    mount.set_target("/data");
  }
  if (kind == 3) {
    PortConfig& port = *spec.mutable_endpoint()->add_ports();
    port.set_publish_mode(PortConfig::HOST);
    port.set_target_port(80);
    port.set_published_port(8000 + static_cast<std::uint32_t>(number));
  }
  return spec;
}

class OutageSwarm {
 public:
  OutageSwarm(std::uint64_t seed, std::size_t managers, std::size_t workers) : swarm{{.seed = seed}} {
    swarm.found(managers);
    for (std::size_t i = 0; i < workers; ++i) swarm.join(swarm.add(), WORKER);
    std::size_t number = 0;
    for (const auto& host : swarm.hosts())
      swarm.update(host->id(), [&](NodeSpec& spec) {
        put_outage_label(*spec.mutable_labels(), "zone", std::to_string(number++ % 3));
      });
    Command command;
    command.mutable_update_cluster()->set_expected_revision(state().cluster()->revision());
    command.mutable_update_cluster()->mutable_spec()->set_dispatcher_heartbeat_ns(kSecondNs);
    command.mutable_update_cluster()->mutable_spec()->set_task_history_limit(5);
    give(command);
    swarm.pass(milliseconds{1000});
  }

  void give(const Command& command) {
    const Outcome outcome = swarm.done(*swarm.leader(), command);
    EXPECT_EQ(outcome.code(), 0U) << outcome.text();
  }
  void create(const ServiceSpec& spec) {
    Command command;
    *command.mutable_create_service()->mutable_spec() = spec;
    give(command);
    swarm.pass(milliseconds{200});
  }
  View state() {
    Snapshot snapshot;
    CHECK(swarm.read(*swarm.leader(), [&](const View& view) { snapshot = view.to_snapshot(); }));
    return View::from_snapshot(snapshot);
  }
  TasksByService running_beside(const NodeIds& failed) {
    TasksByService tasks;
    for (const auto& host : swarm.hosts())
      for (const auto& [id, container] : host->executor.containers)
        if (container.running && !failed.contains(host->id())) ++tasks[container.task->service_name()];
    return tasks;
  }
  bool can_change_beside(const NodeIds& failed) {
    return std::ranges::any_of(swarm.hosts(), [&](const auto& host) {
      return !failed.contains(host->id()) && host->manages() && swarm.read(*host, [](const View&) {});
    });
  }

  TestSwarm swarm;
};

outage::Report rehearsed_outage(const View& state, const NodeIds& failed, outage::Facts facts = {}) {
  auto rehearsal = outage::OutageRehearsal::start(state, std::move(facts));
  CHECK(rehearsal);
  auto report = rehearsal->fail(failed);
  CHECK(report);
  return *report;
}

TasksByService findings_of(const outage::Report& report, outage::Kind kind) {
  TasksByService tasks;
  for (const outage::Finding& finding : report.findings)
    if (finding.kind == kind) tasks[finding.service] += finding.tasks;
  return tasks;
}

// What the report has to say about one service.
struct OutageTruth {
  std::uint64_t before, spared, after;  // running tasks: on all nodes, on the others at first, and there in the end
};

void expect_report_of_service(const outage::Report& report, const ServiceSpec& spec, const OutageTruth& truth) {
  SCOPED_TRACE(spec.ShortDebugString());
  const bool is_by_design = spec.has_global() && truth.after > 0;
  EXPECT_EQ(findings_of(report, outage::Kind::no_node)[spec.name()], is_by_design ? 0 : truth.before - truth.after);
  EXPECT_EQ(findings_of(report, outage::Kind::interruption).contains(spec.name()),
            truth.spared == 0 && truth.after > 0);
  const bool has_lost_data = !spec.task().container().mounts().empty() && truth.spared < truth.before;
  EXPECT_EQ(findings_of(report, outage::Kind::data).contains(spec.name()), has_lost_data);
}

TEST(Outage, TheReportIsWhatHappensWhenTheNodesAreCutOff) {
  std::set<outage::Kind> kinds;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    SeededRng rng{seed};
    OutageSwarm cluster{seed, rng.below(2) == 0 ? 1U : 3U, 2 + rng.below(3)};
    Command wait;
    wait.mutable_change_setting()->set_name(std::string{settings::kVolumesWait});
    wait.mutable_change_setting()->set_value(rng.below(3) == 0 ? "off" : "on");
    cluster.give(wait);
    for (std::size_t number = 0; number < 8; ++number) cluster.create(drawn_service(number, rng));
    const View state = cluster.state();
    const std::string word = rng.below(3) == 0 ? fmt::format("zone={}", rng.below(3))
                                               : fmt::format("node{}", 1 + rng.below(cluster.swarm.hosts().size()));
    const NodeIds failed = outage::failures_named(state, {word})->front();
    const outage::Report report = rehearsed_outage(state, failed);

    TasksByService before = cluster.running_beside({}), spared = cluster.running_beside(failed);
    for (const std::string& node : failed) cluster.swarm.net.cut_off(node);
    cluster.swarm.pass(milliseconds{22'000});
    TasksByService after = cluster.running_beside(failed);
    std::uint64_t moved = 0;
    for (const ServicePtr& service : state.services()) {
      const std::string& name = service->spec().name();
      expect_report_of_service(report, service->spec(), {before[name], spared[name], after[name]});
      moved += after[name] - spared[name];
    }
    EXPECT_EQ(report.moved, moved);
    EXPECT_EQ(findings_of(report, outage::Kind::majority).empty(), cluster.can_change_beside(failed));
    EXPECT_TRUE(std::ranges::is_sorted(report.findings, {}, &outage::Finding::kind));
    for (const outage::Finding& finding : report.findings) kinds.insert(finding.kind);
  }
  EXPECT_EQ(kinds.size(), 4U) << "the clusters must show every kind but that of images";
}

// One manager, which runs nothing, and the workers node2 to node4. The only task is on node2 and moves to node3.
TEST(Outage, AnImageMustComeFromARegistryOrFromANodeThatSharesIt) {
  OutageSwarm cluster{1, 1, 3};
  ServiceSpec spec = create_service("web").create_service().spec();
  spec.mutable_replicated()->set_replicas(1);
  spec.mutable_task()->mutable_placement()->add_constraints("node.labels.zone!=0");
  cluster.swarm.update(machine_id(3), [](NodeSpec& node) { node.set_availability(NodeSpec::PAUSE); });
  cluster.create(spec);
  cluster.swarm.update(machine_id(3), [](NodeSpec& node) { node.set_availability(NodeSpec::ACTIVE); });
  const auto verdict = [&](const std::vector<outage::Facts::Holder>& holders, const NodeIds& silent = {}) {
    const outage::Report report =
        rehearsed_outage(cluster.state(), {machine_id(2)}, {{}, {{{"bb:1", holders}}}, silent});
    if (report.unchecked.contains(outage::Unchecked::registry)) return std::string{"registry"};
    if (report.unchecked.contains(outage::Unchecked::images)) return std::string{"unknown"};
    return without_padding(report.findings.at(0).text);
  };
  const std::string moves = "down until a new task runs on node3";
  const std::string stays = "the service stays down; 1 task cannot start on node3: image bb:1 is only on ";
  EXPECT_EQ(verdict({{machine_id(2)}}), stays + "node2 and did not come from a registry");
  EXPECT_EQ(verdict({{machine_id(2)}, {machine_id(4)}}), stays + "workers without the label skein.images=share: node4");
  EXPECT_EQ(verdict({{machine_id(2)}, {machine_id(3)}}), moves);
  EXPECT_EQ(verdict({{machine_id(1)}, {machine_id(2)}}), moves);
  EXPECT_EQ(verdict({{machine_id(2), true}}), "registry");
  EXPECT_EQ(verdict({{machine_id(2)}}, {machine_id(1)}), "unknown");
  cluster.swarm.update(machine_id(4),
                       [](NodeSpec& node) { put_outage_label(*node.mutable_labels(), "skein.images", "share"); });
  EXPECT_EQ(verdict({{machine_id(2)}, {machine_id(4)}}), moves);
}

TEST(Outage, AManagerThatIsAlreadyGoneCountsAgainstTheMajority) {
  OutageSwarm cluster{1, 3, 0};
  const View state = cluster.state();
  EXPECT_FALSE(rehearsed_outage(state, {machine_id(2)}).stays_down());
  EXPECT_TRUE(rehearsed_outage(state, {machine_id(2)}, {{machine_id(3)}, {}, {}}).stays_down());
}

TEST(Outage, WordsNameNodesTogetherOrInTurn) {
  OutageSwarm cluster{1, 1, 3};
  const View state = cluster.state();
  const auto named = [&](const std::vector<std::string>& words) {
    const auto failures = outage::failures_named(state, words);
    std::string text = failures ? "" : failures.refusal().text;
    if (failures)
      for (const NodeIds& ids : *failures) text += fmt::format("[{}]", fmt::join(ids, " "));
    return without_padding(text);
  };
  EXPECT_EQ(named({"node2", "zone=0"}), "[node1 node2 node4]");
  EXPECT_EQ(named({"node.labels.zone!=0"}), "[node2 node3]");
  EXPECT_EQ(named({"node.role==manager"}), "[node1]");
  EXPECT_EQ(named({"each"}), "[node1][node2][node3][node4]");
  EXPECT_EQ(named({"each", "zone==0"}), "[node1 node2 node4][node1 node3 node4]");
  EXPECT_EQ(named({"zone=7"}), "no node matches node.labels.zone==7");
  for (const char* word : {"", "=", "zone=", "!=", "node9", "node", "a b=c"})
    EXPECT_NE(named({word}).front(), '[') << word;
}

// 100 nodes with 10 tasks each, of 50 services. The copy itself places the tasks.
TEST(Outage, EachOfAHundredNodes) {
  OutageSwarm cluster{1, 1, 1};
  for (int number = 0; number < 50; ++number)
    cluster.create(create_service(fmt::format("s{}", number)).create_service().spec());
  Snapshot large = cluster.state().to_snapshot();
  large.clear_state_digest();
  for (int number = 3; number <= 100; ++number) {
    Node& node = *large.add_nodes() = large.nodes(1);
    node.set_id(machine_id(number));
    node.mutable_description()->set_hostname(node.id());
    node.clear_ingress_address();
  }
  for (Service& service : *large.mutable_services()) service.mutable_spec()->mutable_replicated()->set_replicas(20);
  Snapshot placed;
  ASSERT_TRUE(run_to_rest(large, [&](const View& view) { placed = view.to_snapshot(); }));
  const View state = View::from_snapshot(placed);
  auto rehearsal = outage::OutageRehearsal::start(state, {});
  ASSERT_TRUE(rehearsal);
  const auto failures = outage::failures_named(state, {"each"});
  ASSERT_EQ(failures->size(), 100U);
  for (const NodeIds& failed : *failures) {
    const auto report = rehearsal->fail(failed);
    const bool is_manager = failed.contains(machine_id(1));
    EXPECT_EQ(report->stays_down(), is_manager);
    EXPECT_EQ(report->moved, is_manager ? 0 : state.tasks_on_node(*failed.begin()).size());
  }
  EXPECT_EQ(state.task_count(), 1000U);
}

TEST(Outage, ACronJobNeedsItsImageBetweenItsRuns) {
  OutageSwarm cluster{1, 1, 2};
  ServiceSpec spec = create_service("night").create_service().spec();
  spec.mutable_replicated_job()->set_total_completions(1);
  spec.mutable_replicated_job()->set_max_concurrent(1);
  put_outage_label(*spec.mutable_labels(), "skein.cron", "@yearly");
  cluster.create(spec);
  const auto stays_down = [&](const std::vector<outage::Facts::Holder>& holders) {
    return rehearsed_outage(cluster.state(), {machine_id(2)}, {{}, {{{"bb:1", holders}}}, {}}).stays_down();
  };
  EXPECT_TRUE(stays_down({{machine_id(2)}}));
  EXPECT_FALSE(stays_down({{machine_id(2), true}}));
  EXPECT_FALSE(stays_down({{machine_id(1)}, {machine_id(2)}}));
}

}  // namespace
}  // namespace skein::test
