// The console's data, and who gets it.
#include "runtime/console/console.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <set>

#include "events/proof/checkpoint.h"
#include "events/proof/claim.h"
#include "events/proof/signed_note.h"
#include "runtime/console/local_console.h"
#include "runtime/console/timeline.h"
#include "runtime/query/service_uses.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

using nlohmann::json;
using testing::HasSubstr;

Request get(const std::string& target) {
  Request request;
  request.method = "GET";
  request.target = *parse_target(target);
  request.peer = {"tcp client", false, false};
  request.headers = {{"Host", "127.0.0.1:8000"}};
  return request;
}

// The managers have signed the first `signed_records` records; a request to sign more fails the test.
class SignedLog final : public LogAudit {
 public:
  std::uint64_t signed_records = 0;

  Result<SignedLogHead> last_head() override {
    if (signed_records == 0) return Refusal{Errc::not_found, "the managers have not signed the log yet"};
    const NoteSigner signer{std::string(32, 'k')};
    const std::string text = Checkpoint{"skein/log", {signed_records, {}}}.text();
    const std::string name = cosigner_name("skein/log", kNode1);
    return SignedLogHead{
        text + "\n" + signer.cosign(name, text, 1), {signer.key(name, SignatureKind::cosignature).text()}, 1};
  }
  Result<Claim> prove_by_last_head(const std::vector<LogIndex>& records) override {
    Claim claim;
    claim.set_version(kClaimVersion);
    for (const LogIndex index : records) {
      if (index.value() > signed_records) return Refusal{Errc::not_found, "there is no such record in the log"};
      claim.add_records()->set_index(index.value());
    }
    return claim;
  }
  Result<SignedLogHead> sign_head() override { return changes(); }
  Result<VerifiedLog> verify(bool /*deep*/, const LogWatch& /*watch*/) override { return changes(); }
  Result<std::uint64_t> repair(const LogWatch& /*watch*/) override { return changes(); }
  Result<Claim> prove(const std::vector<LogIndex>& /*records*/, const std::vector<std::uint64_t>& /*older*/) override {
    return changes();
  }

 private:
  static Refusal changes() {
    ADD_FAILURE() << "a GET must not change anything";
    return {Errc::fault, ""};
  }
};

class ConsoleTest : public testing::Test {
 protected:
  ConsoleTest() { world_.found_swarm(); }
  Response ask(Request request) { return console_.answer()(request); }
  json data(const std::string& target) {
    const Response response = ask(get(target));
    EXPECT_EQ(response.status, 200) << target << response.body;
    return json::parse(response.body);
  }
  std::uint64_t scale_web(std::uint64_t replicas) {
    Event event = event_about(kWeb);
    ServiceSpec& spec = *event.mutable_service_updated()->mutable_spec();
    spec = simple_spec("web", "whoami:2");
    spec.mutable_replicated()->set_replicas(replicas);
    Record record;
    record.mutable_origin()->set_principal("alice");
    record.mutable_origin()->set_command_kind("UpdateService");
    *record.add_events() = std::move(event);
    return world_.gateway->append(record);
  }

  ApiWorld world_;
  const std::shared_ptr<SignedLog> log_ = std::make_shared<SignedLog>();
  Console console_{
      {[this] { return world_.gateway; }, [this] { return log_; }, world_.api.answer(), world_.api.context()}};
};

json named(const json& list, const std::string& name) {
  for (const json& each : list)
    if (each["name"] == name) return each;
  return nullptr;
}

TEST_F(ConsoleTest, ShowsTheClusterAsItIsAndAsItWas) {
  const std::uint64_t before = data("/data/cluster")["index"];
  scale_web(7);
  EXPECT_EQ(named(data("/data/cluster")["services"], "web")["desired"], 7);
  const json then = data("/data/cluster?at=" + std::to_string(before));
  EXPECT_EQ(then["index"], before);
  EXPECT_EQ(named(then["services"], "web")["desired"], 3);
  EXPECT_EQ(then["nodes"].size(), 2U);
}

TEST_F(ConsoleTest, FindsTheHomesOfAVolumeWhoseNameIsATemplate) {
  Event event = event_about(kWeb);
  ServiceSpec& spec = *event.mutable_service_updated()->mutable_spec();
  spec = simple_spec("web", "whoami:2");
  Mount& mount = *spec.mutable_task()->mutable_container()->add_mounts();
  mount.set_type(Mount::VOLUME);
  mount.set_source("data-{{.Task.Slot}}");
  const auto service = std::make_shared<Service>();
  *service->mutable_spec() = spec;
  Storage storage;
  for (const std::string volume : {"data-2", "data-old"}) {
    VolumeHome& home = *storage.add_volumes();
    home.set_volume(volume);
    home.set_service("web");
    home.set_hostname("has-" + volume);
  }
  const VolumeUses uses = volume_uses({service}, {}, storage);
  ASSERT_EQ(uses.of_node_volumes.size(), 1U);
  EXPECT_EQ(uses.of_node_volumes[0].homes, std::set<std::string>{"has-data-2"});
  world_.gateway->append(event);
  EXPECT_EQ(named(data("/data/volumes")["mounts"], mount.source())["service"], kWeb);
}

TEST_F(ConsoleTest, SaysWhyTasksWait) {
  Event event = event_about("waitingwaitingwaitingwai");
  event.mutable_task_created()->set_service_id(kWeb);
  event.mutable_task_created()->set_slot(9);
  event.mutable_task_created()->set_spec_version(named(data("/data/cluster")["services"], "web")["version"]);
  world_.gateway->append(event);
  event = event_about("waitingwaitingwaitingwai");
  event.mutable_task_held_back()->set_reason("no suitable node");
  world_.gateway->append(event);
  const json waiting = data("/data/cluster")["waiting"];
  ASSERT_EQ(waiting.size(), 1U) << waiting;
  EXPECT_EQ(waiting[0]["service"], kWeb);
  EXPECT_EQ(waiting[0]["reason"], "no suitable node");
  EXPECT_EQ(data("/data/cluster?brief=1")["waiting"], waiting);
}

TEST_F(ConsoleTest, TheBriefStateLacksOnlyTheSlots) {
  const auto take_rows = [](json& state, std::size_t width) {
    std::multiset<json> rows;
    const json& numbers = state["tasks"];
    for (std::size_t i = 0; i < numbers.size(); i += width)
      rows.insert(json::array({numbers.at(i), numbers.at(i + 1), numbers.at(i + 2)}));
    state.erase("tasks");
    state.erase("now");
    return rows;
  };
  json whole = data("/data/cluster"), brief = data("/data/cluster?brief=1");
  ASSERT_FALSE(whole["tasks"].empty());
  EXPECT_EQ(take_rows(brief, 3), take_rows(whole, 4));
  EXPECT_EQ(brief, whole);
}

TEST_F(ConsoleTest, TellsEventsBackwardsWithoutGapOrRepeat) {
  std::vector<std::uint64_t> indexes;
  for (std::uint64_t next = 0;;) {
    const json page = data("/data/events?count=3&before=" + std::to_string(next));
    for (const json& record : page["records"]) indexes.push_back(record["index"]);
    next = page["next"];
    if (next == 0) break;
    ASSERT_LE(indexes.size(), 100U);
  }
  ASSERT_EQ(indexes.size(), data("/data/cluster")["index"].get<std::size_t>());
  for (std::size_t i = 0; i < indexes.size(); ++i) EXPECT_EQ(indexes[i], indexes.size() - i);
}

TEST_F(ConsoleTest, FiltersEventsAsTheCommandLineDoes) {
  scale_web(7);
  const json page = data("/data/events?filter=service=web&filter=type=ServiceUpdated");
  ASSERT_EQ(page["records"].size(), 1U);
  EXPECT_EQ(page["records"][0]["principal"], "alice");
  EXPECT_EQ(page["records"][0]["events"][0]["name"], "web");
  EXPECT_EQ(ask(get("/data/events?filter=nonsense")).status, 400);
}

TEST_F(ConsoleTest, ExplainsATask) {
  const json why = data(std::string{"/data/why/task/"} + kTask1);
  EXPECT_THAT(why["name"].get<std::string>(), HasSubstr("web.1"));
  EXPECT_FALSE(why["steps"].empty());
}

TEST_F(ConsoleTest, ProvesRecordsByTheLastSignedHead) {
  EXPECT_EQ(data("/data/head")["records"], 0);
  EXPECT_EQ(ask(get("/data/claim/record/1")).status, 404);
  log_->signed_records = data("/data/cluster")["index"];
  const json head = data("/data/head");
  EXPECT_EQ(head["records"], log_->signed_records);
  EXPECT_EQ(head["voters"], 1);
  EXPECT_EQ(head["signers"][0]["name"], "node1");
  EXPECT_EQ(head["signers"][0]["key"].get<std::string>().size(), 8U);
  const json claim = data("/data/claim/record/2");
  EXPECT_EQ(claim["about"], "2");
  EXPECT_EQ(claim["records"][0]["index"], "2");
  EXPECT_EQ(data(std::string{"/data/claim/task/"} + kTask1)["records"].size(),
            data(std::string{"/data/why/task/"} + kTask1)["steps"].size());
  EXPECT_EQ(ask(get("/data/claim/record/2x")).status, 400);
  EXPECT_EQ(ask(get("/data/claim/galaxy/2")).status, 400);
}

TEST_F(ConsoleTest, TimelineCountsAllRecordsOnce) {
  const Result<Timeline> line = timeline(*world_.gateway, {}, {}, 10);
  ASSERT_TRUE(line);
  ASSERT_EQ(line->starts.size(), 11U);
  EXPECT_EQ(line->starts.front(), 1U);
  EXPECT_TRUE(std::is_sorted(line->starts.begin(), line->starts.end()));
  EXPECT_LE(line->starts.back(), data("/data/cluster")["index"].get<std::uint64_t>() + 1);
}

TEST_F(ConsoleTest, TimelineAfterTheNewestRecordIsEmpty) {
  const Result<Timeline> whole = timeline(*world_.gateway, {}, {}, 10);
  ASSERT_TRUE(whole);
  const Result<Timeline> line = timeline(*world_.gateway, WallTime{whole->end.ns + 5'000'000'000}, {}, 10);
  ASSERT_TRUE(line);
  EXPECT_EQ(line->begin, line->end);
  EXPECT_EQ(line->starts.front(), line->starts.back());
}

TEST_F(ConsoleTest, ServesThePageCompressedAndNothingThatChanges) {
  const Response page = ask(get("/"));
  EXPECT_EQ(page.content_type, "text/html; charset=utf-8");
  EXPECT_EQ(page.body.substr(0, 2), "\x1f\x8b");
  EXPECT_EQ(ask(get("/app.js")).status, 200);
  EXPECT_EQ(ask(get("/nothing.js")).status, 404);
  Request post = get("/services/create");
  post.method = "POST";
  EXPECT_EQ(ask(post).status, 404);
  EXPECT_EQ(ask(get("/containers/json")).status, 404);
}

TEST(LocalConsoleTest, AnswersOnlyWhoHasTheKey) {
  const Answer answer = with_key([](Request&) { return plain_response(200, "data"); }, "secret", "skein_console_1");
  Request without = get("/data/cluster");
  EXPECT_EQ(answer(without).status, 403);
  Request first = get("/?key=secret");
  const Response led = answer(first);
  EXPECT_EQ(led.status, 303);
  EXPECT_THAT(led.headers[1].second, HasSubstr("HttpOnly"));
  Request later = get("/data/cluster");
  later.headers["Cookie"] = "other=1; skein_console_1=secret";
  EXPECT_EQ(answer(later).status, 200);
  later.headers["Cookie"] = "skein_console_1=secre";
  EXPECT_EQ(answer(later).status, 403);
}

}  // namespace
}  // namespace skein
