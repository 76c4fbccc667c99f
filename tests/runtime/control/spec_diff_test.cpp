// `skein diff`, `service history` and the lines of updates in `log tail`, over logs whose authors the tests know.
#include "runtime/history/spec_diff.h"

#include <gmock/gmock.h>

#include <map>
#include <string>

#include "events/domain/image_pins.h"
#include "runtime/history/spec_versions.h"
#include "tests/runtime/control/control_fixture.h"

namespace skein::spec_diff_test {
namespace {

using testing::HasSubstr;
using testing::Not;

class SpecDiff : public ControlFixture {
 protected:
  std::uint64_t log(const std::string& person, Event event) {
    Record record;
    record.mutable_origin()->set_principal(person + " (uid 1000)");
    record.mutable_origin()->set_reason("ticket of " + person);
    record.mutable_origin()->set_command_id("command" + std::to_string(++commands_));
    *record.add_events() = std::move(event);
    return world_.gateway->append(std::move(record));
  }
  std::uint64_t create(const std::string& person, const std::string& id) {
    Event event = event_about(id_ = id);
    *event.mutable_service_created()->mutable_spec() = spec_;
    return log(person, std::move(event));
  }
  std::uint64_t update(const std::string& person, bool keeps_previous = false) {
    Event event = event_about(id_);
    *event.mutable_service_updated()->mutable_spec() = spec_;
    event.mutable_service_updated()->set_keeps_previous(keeps_previous);
    return log(person, std::move(event));
  }
  std::uint64_t roll_back(const std::string& person, bool automatic) {
    Event event = event_about(id_);
    event.mutable_service_rolled_back()->set_automatic(automatic);
    const std::uint64_t index = log(person, std::move(event));
    world_.gateway->read([&](const View& view) { spec_ = view.service(id_)->spec(); });
    return index;
  }
  void progress(UpdateStatus::State state) {
    Event event = event_about(id_);
    event.mutable_service_update_progressed()->mutable_status()->set_state(state);
    log("skein", std::move(event));
  }
  std::uint64_t remove(const std::string& person) {
    Event event = event_about(id_);
    event.mutable_service_removed();
    return log(person, std::move(event));
  }
  ContainerSpec& container() { return *spec_.mutable_task()->mutable_container(); }
  ChangeReport diff(std::uint64_t from, std::uint64_t to, bool complete = false) {
    control::DiffRequest request;
    request.mutable_from()->set_index(from);
    request.mutable_to()->set_index(to);
    request.set_complete(complete);
    return *diff_specs({*world_.gateway, std::string{}, {}}, request);
  }

  ServiceSpec spec_ = simple_spec("shop", "shop:1");
  std::string id_;
  int commands_ = 0;
};

TEST_F(SpecDiff, AnotherImageUnderTheSameNameIsADifference) {
  const std::uint64_t version = create("alice", "s1");
  const auto start = [&](char digit, const char* architecture) {
    Event event = event_about(id_);
    ImageRan& ran = *event.mutable_image_ran();
    ran.set_reference("shop:1");
    ran.set_spec_version(version);
    ran.mutable_image()->set_id("sha256:" + std::string(64, digit));
    ran.mutable_image()->set_architecture(architecture);
    return log("node1", std::move(event));
  };
  const std::uint64_t first = start('1', "amd64"), moved = start('2', "amd64"), other_kind = start('3', "arm64");
  EXPECT_EQ(diff(version, first).objects_size(), 0) << "the image is not known before a task has started";
  EXPECT_EQ(diff(moved, other_kind).objects_size(), 0);
  const ChangeReport report = diff(first, moved);
  ASSERT_EQ(report.objects_size(), 1);
  ASSERT_EQ(report.objects(0).fields_size(), 1);
  const FieldChange& field = report.objects(0).fields(0);
  EXPECT_EQ(change_text(field), "image_last_started: 111111111111 -> 222222222222");
  EXPECT_THAT(field.by(), testing::ElementsAre(moved));
  ASSERT_EQ(report.authors_size(), 1);
  EXPECT_EQ(report.authors(0).origin().principal(), "node1 (uid 1000)");
}

TEST_F(SpecDiff, APinIsADifferenceUnlessItNamesTheImageThatRan) {
  Event event = event_about("s1");
  ImageRan& ran = *event.mutable_image_ran();
  ran.set_reference("shop:1");
  ran.set_spec_version(create("alice", "s1"));
  ran.mutable_image()->set_id("sha256:" + std::string(64, '1'));
  ExactImage image = ran.image();
  const std::uint64_t started = log("node1", event);
  image_pins::pin(spec_, image);
  const std::uint64_t same = update("bob");
  image.set_id("sha256:" + std::string(64, '2'));
  image_pins::pin(spec_, image);
  const std::uint64_t other = update("bob");
  container().clear_pin();
  const std::uint64_t unpinned = update("bob");
  const auto only_change = [&](std::uint64_t from, std::uint64_t to) {
    const ChangeReport report = diff(from, to);
    const bool is_one = report.objects_size() == 1 && report.objects(0).fields_size() == 1;
    return is_one ? change_text(report.objects(0).fields(0)) : report.DebugString();
  };
  EXPECT_EQ(diff(started, same).objects_size(), 0);
  EXPECT_EQ(only_change(started, other), "pinned_image: added: 222222222222");
  EXPECT_EQ(only_change(same, unpinned), "pinned_image: removed: 111111111111");
}

using Variables = std::map<std::string, std::string>;

Variables variables_in(const ContainerSpec& container) {
  Variables all;
  for (const std::string& entry : container.env()) all["env[" + entry.substr(0, 1) + "]"] = entry;
  return all;
}

TEST_F(SpecDiff, EachDifferenceHasTheLastRecordThatChangedIt) {
  SeededRng rng{34};
  std::map<std::uint64_t, Variables> truth{{create("alice", "shop-id"), {}}};
  for (int step = 0; step < 80; ++step) {
    Variables now = variables_in(container());
    const std::string name{static_cast<char>('A' + rng.below(5))};
    if (rng.below(3) == 0)
      now.erase("env[" + name + "]");
    else
      now["env[" + name + "]"] = name + "=" + std::to_string(rng.below(3));
    const bool same = now == variables_in(container());
    container().clear_env();
    for (const auto& [field, entry] : now) container().add_env(entry);
    const std::uint64_t index = step > 9 && rng.below(6) == 0 ? roll_back("bob", false) : update("alice", same);
    truth[index] = variables_in(container());
  }
  const std::uint64_t first = truth.begin()->first;
  for (int round = 0; round < 150; ++round) {
    const std::uint64_t from = first + rng.below(80), to = from + rng.below(first + 81 - from);
    std::map<std::string, std::uint64_t> expected, found;
    for (const char* field : {"env[A]", "env[B]", "env[C]", "env[D]", "env[E]"})
      for (std::uint64_t at = from + 1; at <= to && truth[from][field] != truth[to][field]; ++at)
        if (truth[at][field] != truth[at - 1][field]) expected[field] = at;
    const ChangeReport report = diff(from, to);
    for (const ObjectChange& object : report.objects())
      for (const FieldChange& field : object.fields()) found[field.field()] = field.by_size() == 1 ? field.by(0) : 0;
    ASSERT_EQ(found, expected) << from << " to " << to;
  }
}

TEST_F(SpecDiff, AnEntryHasTheAuthorsOfItsParts) {
  const std::uint64_t from = create("alice", "shop-id");
  container().add_mounts()->set_target("/data");
  const std::uint64_t added = update("bob");
  container().mutable_mounts(0)->set_source("/");
  const std::uint64_t changed = update("carol");
  EXPECT_THAT(diff(from, changed).objects(0).fields(0).by(), testing::ElementsAre(added, changed));
}

TEST_F(SpecDiff, ALimitedSearchBlamesNobodyAndSaysSo) {
  const std::uint64_t from = create("alice", "shop-id");
  container().add_cap_add("CAP_SYS_ADMIN");
  const std::uint64_t old = update("bob");
  for (std::uint64_t i = 0; i < kAuthorParts * kSpecPartRecords; ++i) world_.gateway->append(Record{});
  container().set_image("shop:2");
  const std::uint64_t to = update("carol");
  const ChangeReport quick = diff(from, to), complete = diff(from, to, true);
  EXPECT_TRUE(quick.search_limited());
  EXPECT_THAT(quick.objects(0).fields(0).by(), testing::ElementsAre(to));
  EXPECT_THAT(quick.objects(0).fields(1).by(), testing::IsEmpty());
  EXPECT_FALSE(complete.search_limited());
  EXPECT_THAT(complete.objects(0).fields(1).by(), testing::ElementsAre(old));
}

TEST_F(SpecDiff, TheStatusSaysWhetherSomethingDiffers) {
  const std::string from = std::to_string(create("alice", "shop-id"));
  EXPECT_EQ(skein({"diff", "--from", from}).code, 0);
  remove("bob");
  Ran ran = skein({"diff", "--from", from, "--service", "shop"});
  EXPECT_EQ(ran.code, 2);
  EXPECT_THAT(ran.out, HasSubstr("service shop: removed\n  by bob (uid 1000) at 2026-"));
  EXPECT_THAT(ran.out, HasSubstr(", command command2 (reason: ticket of bob)\n"));
  create("carol", "shop-again");
  ran = skein({"diff", "--from", from});
  EXPECT_EQ(ran.code, 0);
  EXPECT_THAT(ran.out, HasSubstr("service shop: recreated with the same spec\n  by carol"));
  EXPECT_EQ(skein({"diff", "--from", from, "--service", "web"}).code, 0);
  for (const char* scope : {"--service", "--stack"}) {
    ran = skein({"diff", "--from", from, scope, "shopp"});
    EXPECT_EQ(ran.code, 1);
    EXPECT_THAT(ran.err, HasSubstr("shopp did not exist at either moment"));
  }
  EXPECT_THAT(skein({"diff", "--from", from, "--to", "2"}).err, HasSubstr("is after the second"));
}

TEST_F(SpecDiff, AShortNameIsNotThePrefixOfAnId) {
  const std::string from = std::to_string(create("alice", "dbx7-id"));
  EXPECT_THAT(skein({"diff", "--from", from, "--service", "db"}).err, HasSubstr("db did not exist at either moment"));
  EXPECT_EQ(skein({"diff", "--from", from, "--service", "dbx7"}).code, 0);
}

TEST_F(SpecDiff, ValuesAreHiddenUnlessAskedForAndTextStaysText) {
  container().add_env("PASSWORD=s3cret-1");
  const std::string from = std::to_string(create("alice", "shop-id"));
  container().set_env(0, "PASSWORD=s3cret-2");
  container().add_env("TYPO: s3cret-3");
  container().add_labels()->set_key("a\n\x1b[2J");
  update("bob");
  for (const std::vector<std::string>& command : {std::vector<std::string>{"diff", "--from", from},
                                                  {"diff", "--from", from, "--format", "json"},
                                                  {"service", "history", "shop"},
                                                  {"service", "history", "shop", "--details"},
                                                  {"service", "history", "shop", "--format", "json"},
                                                  {"log", "tail", "--from", from}}) {
    const std::string out = skein(command).out;
    EXPECT_THAT(out, testing::AllOf(HasSubstr("env[PASSWORD]"), Not(HasSubstr("s3cret")), Not(HasSubstr("\x1b"))));
  }
  EXPECT_THAT(skein({"diff", "--from", from, "--show-values"}).out,
              HasSubstr("    env[PASSWORD]: s3cret-1 -> s3cret-2  (restarts tasks)\n"));
}

TEST_F(SpecDiff, AHistoryHasEachVersionAndHowItsRolloutEnded) {
  create("alice", "shop-id");
  container().set_image("shop:2");
  const std::string second = std::to_string(update("bob"));
  progress(UpdateStatus::COMPLETED);
  container().set_image("shop:broken");
  update("carol");
  progress(UpdateStatus::UPDATING);
  roll_back("skein", true);
  progress(UpdateStatus::ROLLBACK_COMPLETED);
  update("dave", true);
  remove("erin");
  create("frank", "shop-again");
  const std::string form = "{{.Who}}|{{.Rollout}}|{{.Changes}}";
  EXPECT_EQ(skein({"service", "history", "shop", "--format", form}).out,
            "alice|-|created, image shop:1\nbob|completed|image\ncarol|failed|image\n"
            "skein|completed|rolled back: image\ndave|-|none\nerin|-|removed\nfrank|-|created, image shop:2\n");
  EXPECT_THAT(
      skein({"service", "history", "shop-id", "--since", second, "--format", form}).out,
      testing::AllOf(testing::StartsWith("bob|completed|existing, image shop:2\ncarol"), Not(HasSubstr("frank"))));
  EXPECT_EQ(skein({"service", "history", "shop", "--since", "2001-01-01T00:00:00Z", "--format", form}).out,
            skein({"service", "history", "shop", "--format", form}).out);
  EXPECT_THAT(skein({"service", "history", "shopp"}).err, HasSubstr("service shopp not found in the log"));
}

TEST_F(SpecDiff, TheLineOfAnUpdateNamesItsFieldsAlsoIfAFilterLeavesOutTheUpdateBefore) {
  create("alice", "shop-id");
  container().set_image("shop:2");
  update("alice");
  container().add_cap_add("CAP_KILL");
  update("bob");
  container().set_user("nobody");
  update("alice");
  const std::string out = skein({"log", "tail", "--filter", "principal=alice (uid 1000)"}).out;
  EXPECT_THAT(out, testing::AllOf(HasSubstr("  (changed: image)\n"), testing::EndsWith("  (changed: user)\n")));
  columns_ = 80;
  EXPECT_THAT(skein({"log", "tail", "-n", "1"}).out,
              testing::AllOf(HasSubstr("ServiceUpdated shop by alice"), testing::EndsWith("  (changed: user)\n")));
}

TEST_F(SpecDiff, ARequestForTooManyOrUnknownRecordsIsRefused) {
  control::ChangedFieldsRequest request;
  request.add_index(1'000'000);
  EXPECT_EQ(client()->changed_fields(request).refusal().code, Errc::not_found);
  request.mutable_index()->Resize(kChangedRecordsMax + 1, 1);
  EXPECT_THAT(client()->changed_fields(request).refusal().text, HasSubstr("at most 10000 records"));
}

}  // namespace
}  // namespace skein::spec_diff_test
