// Random commands, then a revert to a random index, while the leader is killed. The truth is the fold of the log up to
// that index, as text (RevertSwarm::specs_at), which shares no code with the planner.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <set>

#include "events/domain/service.h"
#include "tests/actors/revert/revert_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

struct RevertCounts {
  int reverts = 0, refused = 0, kills_during = 0;
  std::set<std::string> actions;  // "service REPLACE"
};

class RandomReverts {
 public:
  RandomReverts(std::uint64_t seed, RevertCounts& counts) : cluster_{seed, 3}, rng_{seed}, counts_{counts} {}

  void round() {
    for (int i = 0; i < 40; ++i) random_command();
    cluster_.swarm.pass(3s);  // until services have the new contents of their files
    RevertRequest request = revert_to(first_ + rng_.below(cluster_.index() - first_), one_in(3) ? "a" : "");
    request.set_nodes(request.stack().empty());
    const SpecTexts before = cluster_.specs();
    const Result<PreparedRevert> planned = cluster_.prepare(request);
    if (!planned && !request.stack().empty() && planned.refusal().code == Errc::not_found) return;
    ASSERT_TRUE(planned) << planned.refusal().text;
    if (!planned->plan.refusals().empty()) return expect_refused(request, planned->plan);
    const SpecTexts wanted = expected(request, before);
    if (planned->plan.steps() == 0) return expect_specs(wanted, "no steps were planned");
    for (const RevertItem& item : planned->plan.items())
      counts_.actions.insert(item.part().kind() + " " + RevertPart::Action_Name(item.part().action()));
    const std::string id = revert_while_leader_dies(request, planned->plan);
    expect_specs(wanted, "after the revert");
    expect_nothing_to_do(request);
    if (one_in(3)) return;
    const Result<PreparedRevert> back = cluster_.prepare(revert_of_command(id));
    ASSERT_TRUE(back) << back.refusal().text;
    ASSERT_THAT(back->plan.refusals(), testing::IsEmpty());
    // No steps: the revert has only pinned the image that ran.
    if (back->plan.steps() > 0) revert_while_leader_dies(revert_of_command(id), back->plan);
    expect_specs(before, "after the revert of the revert");
    expect_nothing_to_do(revert_of_command(id));
  }

  void check_log() {
    cluster_.swarm.expect_agreement();
    const Result<std::uint64_t> verified = cluster_.verify({});
    ASSERT_TRUE(verified) << verified.refusal().text;
    std::set<std::string> commands;
    std::set<std::uint64_t> jobs_of_reverts;  // spec versions
    RevertBegun begun;
    for (const RecordPtr& record : cluster_.records_after(0)) {
      const Origin& origin = record->origin();
      const Event& first = record->events(0);
      EXPECT_TRUE(origin.command_id().empty() || commands.insert(origin.command_id()).second) << record->index();
      if (first.has_revert_begun()) begun = first.revert_begun();
      if (first.has_revert_ended()) {
        EXPECT_FALSE(cluster_.payload(begun.steps_payload())) << "the steps are erased";
      }
      for (const Event& event : record->events())
        EXPECT_FALSE(jobs_of_reverts.contains(event.task_created().spec_version())) << "a job ran again";
      if (origin.revert_index() == 0) continue;
      EXPECT_EQ(origin.principal() + ", " + origin.reason(), "alice, ticket 1");
      EXPECT_EQ(origin.revert_id(), begun.revert_id());
      EXPECT_EQ(origin.cause_index(), begun.intent().to_index());
      if (service::is_job(first.service_created().spec()) || service::is_job(first.service_updated().spec()))
        jobs_of_reverts.insert(record->index());
    }
  }

 private:
  bool one_in(std::uint64_t n) { return rng_.below(n) == 0; }
  std::string number(std::uint64_t end) { return std::to_string(rng_.below(end)); }

  ServiceSpec random_service(const std::string& stack) {
    ServiceSpec spec = service_spec(stack + "_web" + number(3), rng_.below(3));
    const ServicePtr now = cluster_.service(spec.name());
    if (now ? now->spec().has_global() : one_in(6)) spec.mutable_global();
    if (now ? now->spec().has_replicated_job() : one_in(5)) {
      spec.mutable_replicated_job()->set_max_concurrent(1);
      spec.mutable_replicated_job()->set_total_completions(1);
    } else {
      spec.mutable_update()->set_monitor_ns(kSecondNs / 10);
    }
    spec.mutable_task()->mutable_container()->set_image("bb:" + number(2));
    spec.mutable_task()->mutable_container()->add_env("MODE=" + number(2));
    if (one_in(2)) publish(spec, 80, static_cast<std::uint32_t>(8080 + rng_.below(3)));
    if (one_in(3)) publish(spec, 81, 0);
    if (service::is_job(spec)) return spec;  // it never ends here, and its objects could not be removed
    const SpecTexts there = cluster_.specs();
    for (const Aggregate kind : {Aggregate::network, Aggregate::secret, Aggregate::config})
      if (const std::string name = random_name(stack, kind); there.contains(aggregate_name(kind) + (" " + name)))
        use_object(spec, kind, name);
    return spec;
  }
  std::string random_name(const std::string& stack, Aggregate kind) {
    return stack + "_" + aggregate_name(kind) + number(2);
  }

  void roll_back(const std::string& name) {
    const ServicePtr now = cluster_.service(name);
    if (!now) return;
    Command command;
    command.mutable_update_service()->set_service_id(now->id());
    command.mutable_update_service()->set_expected_revision(now->revision());
    command.mutable_update_service()->set_rollback(true);
    cluster_.give(command);
  }

  // Many are refused, which is as it should be.
  void random_command() {
    const std::string stack = one_in(4) ? "b" : "a";
    const Aggregate file = one_in(2) ? Aggregate::secret : Aggregate::config;
    const std::uint64_t choice = rng_.below(20);
    if (choice < 6) cluster_.put_service(random_service(stack));
    if (choice >= 6 && choice < 9) cluster_.remove(Aggregate::service, stack + "_web" + number(3));
    if (choice == 9) roll_back(stack + "_web" + number(3));
    if (choice == 10 || choice == 11)
      cluster_.add_network(random_name(stack, Aggregate::network), one_in(3) ? "" : "10.9." + number(3) + ".0/24");
    if (choice == 12 || choice == 13) cluster_.remove(Aggregate::network, random_name(stack, Aggregate::network));
    if (choice >= 14 && choice < 17)
      cluster_.put_file(file, random_name(stack, file), "data " + number(4), one_in(3) ? "x" + number(2) : "");
    if (choice == 17 || choice == 18) cluster_.remove(file, random_name(stack, file));
    if (choice == 19) {
      cluster_.leader();
      cluster_.swarm.update(cluster_.swarm.host(2).id(), [this](NodeSpec& spec) {
        spec.set_availability(one_in(2) ? NodeSpec::ACTIVE : NodeSpec::DRAIN);
        spec.clear_labels();
        spec.add_labels()->set_key("rack" + number(2));
      });
    }
    if (one_in(8)) cluster_.name_image("bb:" + number(2), number(10).front());
    cluster_.swarm.pass(milliseconds{rng_.below(20)});
  }

  SpecTexts expected(const RevertRequest& request, SpecTexts now) {
    SpecTexts past = cluster_.specs_at(request.to_index());
    if (request.stack().empty()) return past;
    const auto is_in_stack = [](const auto& entry) { return entry.first.find(" a_") != std::string::npos; };
    std::erase_if(now, is_in_stack);
    std::erase_if(past, std::not_fn(is_in_stack));
    now.merge(past);
    return now;
  }

  // Only the other stack can be in the way.
  void expect_refused(const RevertRequest& request, const RevertPlan& plan) {
    ++counts_.refused;
    EXPECT_FALSE(request.stack().empty()) << plan.refusals(0);
    EXPECT_THAT(plan.refusals(), testing::Each(testing::AnyOf(testing::HasSubstr("is already in use by service 'b_"),
                                                              testing::HasSubstr("Pool overlaps"))));
    const SpecTexts before = cluster_.specs();
    EXPECT_FALSE(cluster_.begin(request, plan.digest()));
    EXPECT_EQ(cluster_.specs(), before);
  }

  std::string revert_while_leader_dies(const RevertRequest& request, RevertPlan plan) {
    Result<std::uint64_t> begun = cluster_.begin(request, plan.digest());
    if (!begun && begun.refusal().code == Errc::out_of_sequence) {  // tasks have started; as `--yes` does
      plan = cluster_.prepare(request)->plan;
      begun = cluster_.begin(request, plan.digest());
    }
    EXPECT_TRUE(begun) << begun.refusal().text;
    if (!begun) return {};
    ++counts_.reverts;
    for (std::uint64_t kills = rng_.below(3); kills > 0; --kills) {
      cluster_.swarm.pass(milliseconds{rng_.below(4 * plan.steps())});
      cluster_.read([&](const View& view) { counts_.kills_during += view.cluster()->has_revert() ? 1 : 0; });
      TestHost& leader = cluster_.leader();
      leader.kill();
      cluster_.leader();
      leader.start(TestHost::Start::joins);
    }
    const RevertEnded ended = cluster_.follow(*begun);
    EXPECT_EQ(ended.failure(), "");
    EXPECT_EQ(ended.steps_done(), plan.steps());
    return ended.revert_id();
  }

  void expect_specs(const SpecTexts& wanted, const char* when) {
    cluster_.swarm.pass(2500ms);  // the leader must not change them afterwards
    const SpecTexts found = cluster_.specs();
    for (const auto& [name, text] : wanted) EXPECT_EQ(found.contains(name) ? found.at(name) : "", text) << when;
    for (const auto& [name, text] : found) EXPECT_TRUE(wanted.contains(name)) << name << " " << when;
  }

  void expect_nothing_to_do(const RevertRequest& request) {
    const Result<PreparedRevert> again = cluster_.prepare(request);
    if (!again && again.refusal().code == Errc::not_found && !request.stack().empty()) return;  // it did not exist yet
    ASSERT_TRUE(again) << again.refusal().text;
    EXPECT_EQ(again->plan.steps(), 0U) << again->plan.DebugString();
    EXPECT_THAT(again->plan.refusals(), testing::IsEmpty());
  }

  RevertSwarm cluster_;
  SeededRng rng_;
  RevertCounts& counts_;
  const std::uint64_t first_ = cluster_.index();
};

// SKEIN_SEEDS=500 runs more of them; the highest comes first.
TEST(RevertProperty, ARevertGivesTheSpecsOfItsMomentAndCanBeReverted) {
  const char* asked = std::getenv("SKEIN_SEEDS");
  const std::uint64_t seeds = asked != nullptr ? std::strtoull(asked, nullptr, 10) : 20;
  RevertCounts counts;
  for (std::uint64_t seed = seeds; seed > 0 && !HasFailure(); --seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomReverts run{seed, counts};
    for (int round = 0; round < 4 && !HasFailure(); ++round) run.round();
    run.check_log();
  }
  RecordProperty("reverts", counts.reverts);
  RecordProperty("refused", counts.refused);
  RecordProperty("kills_during", counts.kills_during);
  EXPECT_GT(counts.kills_during, 10);
  EXPECT_THAT(counts.actions,
              testing::IsSupersetOf({"service CREATE", "service UPDATE", "service REMOVE", "service REPLACE",
                                     "network CREATE", "network REMOVE", "network REPLACE", "secret CREATE",
                                     "secret UPDATE", "config UPDATE", "config REMOVE", "node UPDATE"}));
}

}  // namespace
}  // namespace skein::test
