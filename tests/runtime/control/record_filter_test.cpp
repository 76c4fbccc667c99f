// What each filter selects; that it selects the same from any starting point; that the terms of segments hide nothing.
#include "runtime/history/record_filter.h"

#include <gmock/gmock.h>

#include <algorithm>

#include "actors/manager/fold_record.h"
#include "actors/manager/past/segment_recorder.h"
#include "runtime/history/filter_check.h"
#include "tests/support/history.h"

namespace skein {
namespace {

using Steps = std::vector<std::string>;

class RecordFilterTest : public testing::Test {
 protected:
  static std::string id_of(const std::string& word) { return word + std::string(25 - word.size(), '0'); }

  Event& add(const std::string& step, const std::string& id, const std::string& principal = "skein") {
    Record& record = records_.emplace_back();
    steps_.push_back(step);
    record.mutable_origin()->set_principal(principal);
    record.mutable_origin()->set_node_id(id_of("nodeone"));
    Event& event = *record.add_events();
    event.set_id(id);
    return event;
  }
  Event& command(const std::string& step, const std::string& id) {
    Event& event = add(step, id_of(id), "alice (uid 1000)");
    records_.back().mutable_origin()->set_via("Docker-Client/28.2.2");
    records_.back().mutable_origin()->set_command_id(id_of("c" + std::to_string(100 + steps_.size())));
    return event;
  }
  void access(const std::string& step, const std::string& action, const std::string& id, const std::string& name) {
    AccessLogged& logged = *add(step, id, "bob (uid 1001)").mutable_access_logged();
    logged.set_action(action);
    logged.set_name(name);
    records_.back().mutable_origin()->set_acting_as("root (uid 0)");
    if (action == "container exec") records_.back().mutable_origin()->set_node_id(id_of("nodetwo"));
  }
  void task(const std::string& step, const std::string& id) {
    TaskCreated& created = *add(step, id_of(id)).mutable_task_created();
    created.set_service_id(id_of("service"));
    created.set_node_id(id_of("nodetwo"));
    created.set_spec_version(kCurrentSpec);
  }
  static void put_in_stack(Labels& labels) {
    Label& label = *labels.Add();
    label.set_key("com.docker.stack.namespace");
    label.set_value("shop");
  }
  static ServiceSpec web(bool with_secret) {
    ServiceSpec spec;
    spec.set_name("web");
    put_in_stack(*spec.mutable_labels());
    if (!with_secret) return spec;
    FileReference& secret = *spec.mutable_task()->mutable_container()->add_secrets();
    secret.set_id(id_of("secret"));
    secret.set_name("key");
    return spec;
  }

  void tell_story() {
    for (const char* node : {"one", "two"})
      add(node, id_of(std::string{"node"} + node)).mutable_node_joined()->mutable_description()->set_hostname(node);
    FileSpec& secret = *command("create key", "secret").mutable_secret_created()->mutable_spec();
    secret.set_name("key");
    put_in_stack(*secret.mutable_labels());
    *command("create web", "service").mutable_service_created()->mutable_spec() = web(false);
    task("plain task", "plain");
    *command("give key", "service").mutable_service_updated()->mutable_spec() = web(true);
    task("task with key", "keyed");
    access("enter plain", "container exec", id_of("plain"), "web.1." + id_of("plain"));
    command("take key", "service").mutable_service_rolled_back();
    access("enter with key", "container exec", id_of("keyed"), "web.1." + id_of("keyed"));
    add("reap", id_of("plain")).mutable_task_reaped();
    access("late report", "container exec", id_of("plain"), "web.1." + id_of("plain"));
    access("logs", "service logs", "servi", "servi");
    access("refused rm", "secret rm", id_of("secret"), id_of("secret"));
    access("container called web", "container start", std::string(64, 'e'), "web");
    command("remove web", "service").mutable_service_removed();
    access("enter removed", "container exec", id_of("keyed"), "web.1." + id_of("keyed"));
    command("remove key", "secret").mutable_secret_removed();
  }

  struct Probe {
    std::string text;
    RecordFilter filter;
    Steps selected = {};
  };
  // Each record has a segment of its own, so that no other record provides its terms.
  void fold(std::vector<Probe>& probes) {
    View view;
    SegmentRecorder recorder{LogIndex{}};
    std::uint64_t version = 0;
    for (std::size_t step = 0; step < records_.size(); ++step) {
      Record& record = records_[step];
      record.set_index(view.index().value() + 1);
      for (Event& event : *record.mutable_events()) {
        if (event.has_service_created() || event.has_service_updated()) version = record.index();
        if (event.task_created().spec_version() == kCurrentSpec)
          event.mutable_task_created()->set_spec_version(version);
      }
      const std::vector<Probe*> matched = pick(probes, view, step);
      std::optional<Segment> segment = recorder.take(*fold_record(view, std::make_shared<Record>(record)), view);
      for (const auto empty = std::make_shared<Record>(); !segment;) {
        empty->set_index(view.index().value() + 1);
        segment = recorder.take(*fold_record(view, empty), view);
      }
      const auto occurs = [&](Term32 term) { return std::ranges::binary_search(segment->terms, term); };
      for (const Probe* probe : matched)
        EXPECT_TRUE(may_match(occurs, probe->filter.terms())) << probe->text << " is hidden at " << steps_[step];
    }
  }
  std::vector<Probe*> pick(std::vector<Probe>& probes, const View& before, std::size_t step) {
    std::vector<Probe*> matched;
    for (Probe& probe : probes) {
      RecordFilter seeded = *RecordFilter::parse({probe.text});
      seeded.seed(before);
      const std::vector<int> events = probe.filter.events_of(records_[step]);
      EXPECT_EQ(seeded.events_of(records_[step]), events) << probe.text << " from " << steps_[step];
      if (events.empty()) continue;
      probe.selected.push_back(steps_[step]);
      matched.push_back(&probe);
    }
    return matched;
  }

  static constexpr std::uint64_t kCurrentSpec = ~std::uint64_t{0};
  std::vector<Record> records_;
  Steps steps_;
};

TEST_F(RecordFilterTest, EachKeySelectsWhatItSaysAndTheSearchFindsIt) {
  tell_story();
  const Steps of_web{"create web",     "plain task", "give key",    "task with key", "enter plain", "take key",
                     "enter with key", "reap",       "late report", "logs",          "remove web",  "enter removed"};
  const Steps of_key{"create key",     "give key",   "task with key", "take key",
                     "enter with key", "refused rm", "enter removed", "remove key"};
  const Steps of_alice{"create key", "create web", "give key", "take key", "remove web", "remove key"};
  const Steps of_bob{"enter plain", "enter with key",       "late report",  "logs",
                     "refused rm",  "container called web", "enter removed"};
  const auto with = [](Steps steps, const Steps& more) {
    return steps.insert(steps.end(), more.begin(), more.end()), steps;
  };
  const std::vector<std::pair<std::string, Steps>> expected{
      {"service=web", of_web},
      {"service=service00000", of_web},
      {"secret=key", of_key},
      {"secret=secret000000", of_key},
      {"stack=shop", with(of_web, {"create key", "refused rm", "remove key"})},
      {"object=web", with(of_web, {"container called web"})},
      {"object=key", {"create key", "refused rm", "remove key"}},
      {"node=two",
       {"two", "plain task", "task with key", "enter plain", "enter with key", "reap", "late report", "enter removed"}},
      {"node=one", {"one", "logs", "refused rm", "container called web"}},
      {"id=eeeeeeeeeeee", {"container called web"}},
      {"id=keye", {"task with key", "enter with key", "enter removed"}},
      {"id=key", {}},
      {"command=c10300000000", {"create key"}},
      {"principal=alice", of_alice},
      {"principal=alice (uid 1000)", of_alice},
      {"principal=ali", {}},
      {"principal=bob (uid 1001) as root (uid 0)", of_bob},
      {"via=docker-client", of_alice},
      {"via=Docker-Client", of_alice},
      {"by=people", with(of_alice, of_bob)},
      {"reason=", steps_}};
  std::vector<Probe> probes;
  probes.reserve(expected.size());
  for (const auto& [text, steps] : expected) probes.push_back({text, *RecordFilter::parse({text})});
  fold(probes);
  for (std::size_t i = 0; i < probes.size(); ++i)
    EXPECT_THAT(probes[i].selected, testing::UnorderedElementsAreArray(expected[i].second)) << probes[i].text;
}

TEST_F(RecordFilterTest, AChangeConcernsTheSecretOfASpecThatIsNotKept) {
  command("create key", "secret").mutable_secret_created()->mutable_spec()->set_name("key");
  *command("create web", "service").mutable_service_created()->mutable_spec() = web(false);
  *command("give key", "service").mutable_service_updated()->mutable_spec() = web(true);
  add("automatic rollback", id_of("service")).mutable_service_rolled_back()->set_automatic(true);
  *command("begin canary", "service").mutable_service_updated()->mutable_spec() = web(true);
  for (const char* step : {"change canary", "repeat"}) {
    ServiceUpdated& updated = *command(step, "service").mutable_service_updated();
    *updated.mutable_spec() = web(false);
    updated.set_keeps_previous(true);
  }
  std::vector<Probe> probes;
  probes.push_back({"secret=key", *RecordFilter::parse({"secret=key"})});
  fold(probes);
  EXPECT_EQ(probes[0].selected,
            (Steps{"create key", "give key", "automatic rollback", "begin canary", "change canary"}));
}

// Here all records share one segment, and the View is the truth.
TEST_F(RecordFilterTest, InRandomHistoriesAFilterSelectsWhatTheViewSays) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    History history{seed};
    View view;
    for (int i = 0; i < 150; ++i) view.apply(history.next(1));
    std::vector<std::pair<std::string, RecordFilter>> filters;
    for (const ServicePtr& service : view.services()) {
      filters.emplace_back(service->id(), *RecordFilter::parse({"object=" + service->id().substr(0, 12)}));
      filters.back().second.seed(view);
    }
    std::size_t selected = 0;
    for (int i = 0; i < 400; ++i) {
      const Record record = history.next(1);
      const Event& event = record.events(0);
      const TaskPtr before = view.task(event.id());
      view.apply(record);
      const TaskPtr task = before ? before : view.task(event.id());
      for (auto& [id, filter] : filters) {
        const bool belongs = event.id() == id || (task && task->service_id() == id);
        EXPECT_EQ(filter.events_of(record).size(), belongs ? 1U : 0U) << record.ShortDebugString();
        selected += belongs ? 1 : 0;
      }
    }
    EXPECT_GT(selected, 0U) << seed;
  }
}

TEST(FilterForms, WhatNoLogCanMatchIsRefusedWithASuggestion) {
  const std::vector<std::pair<Steps, std::string>> refused{
      {{"servce=web"}, "did you mean \"service\"?"},
      {{"user=root"}, "did you mean \"principal\"?"},
      {{"aggregate=servces"}, "did you mean \"service\"?"},
      {{"aggregate=pod"}, "use one of log, cluster"},
      {{"kind=CreateServce"}, "did you mean \"CreateService\"?"},
      {{"type=TaskObservd"}, "did you mean \"TaskObserved\"?"},
      {{"service="}, "it needs a value"},
      {{"by=alice"}, "use by=people"},
      {{"type=Task*", "aggregate=node"}, "belongs to another aggregate"}};
  for (const auto& [filters, text] : refused) {
    const Result<void> checked = check_filter_forms(filters);
    ASSERT_FALSE(checked) << filters.front();
    EXPECT_THAT(checked.refusal().text, testing::HasSubstr(text));
  }
  EXPECT_TRUE(
      check_filter_forms({"type=Task*", "type=NodeJoined", "aggregate=node", "kind=", "command=", "service=x"}));
}

}  // namespace
}  // namespace skein
