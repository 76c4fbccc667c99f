// What is noted of calls of the engine API, and what is not let through.
#include "runtime/access/access_guard.h"

#include <gtest/gtest.h>

#include <array>
#include <functional>

#include "events/domain/status_query.h"
#include "events/proto/control.pb.h"
#include "runtime/api/control_operations.h"
#include "runtime/event_stream/stream_api.h"
#include "tests/runtime/access/leader_end.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

class AccessGuardTest : public ::testing::Test {
 protected:
  AccessGuardTest() {
    world.found_swarm();
    world.containers.containers.push_back(container_of("t9", 9, 1));
    container = world.containers.containers.back().id;
    for (const std::vector<Operation>& table : {EngineApi::operations(), StreamApi::operations()})
      for (const Operation& operation : table)
        router.add(operation, [this](const Request&) -> Result<Response> {
          if (while_handled) while_handled();
          return status < 400 ? plain_response(status) : error_response(status, "no such thing");
        });
    router.guard_with(guard.for_routes(world.api.context()));
  }
  void set_rules(const char* json) {
    constexpr std::array<std::string_view, 3> kWords{"container exec", "container logs", "service rm"};
    guard.set_rules(*AccessRules::parse(json, kWords));
  }
  // The status of the answer.
  int ask(const std::string& method, const std::string& path, Peer peer = {"alice (uid 1000)", true}) {
    Request request;
    request.method = method;
    request.target = *parse_target(path);
    request.peer = std::move(peer);
    request.headers = {{"User-Agent", "docker/28 (linux)"}, {"Skein-Reason", "T-7"}};
    return router.answer(request).status;
  }

  ApiWorld world;
  AccessLog log{world.clock};
  LeaderEnd leader{log};
  AccessGuard guard{log};
  Router router;  // the real operations, with a handler that answers `status`
  std::string container;
  int status = 200;
  std::function<void()> while_handled;
};

TEST_F(AccessGuardTest, ExecIsNotedWithItsProgramAndWithoutItsArguments) {
  const auto exec = world.live.make_exec(container, {.argv = {"mysql", "-psecret"}, .env = {"KEY=secret"}});
  ASSERT_TRUE(exec);
  ask("POST", "/v1.44/containers/" + container + "/exec");
  ask("POST", "/v1.44/exec/" + *exec + "/start");
  ask("POST", "/v1.44/exec/" + *exec + "/resize?h=1&w=1");
  ask("GET", "/v1.44/containers/json");
  ask("POST", "/v1.44/containers/" + container + "/pause");
  const auto accesses = leader.accesses(2);
  ASSERT_EQ(accesses.size(), 2U);
  EXPECT_EQ(accesses[0].action(), "container exec");
  EXPECT_EQ(accesses[0].program(), "mysql");
  EXPECT_EQ(accesses[0].DebugString().find("secret"), std::string::npos);
  EXPECT_EQ(accesses[1].action(), "container pause");
  const auto reports = leader.reports(1);
  EXPECT_EQ(reports[0].principal(), "alice (uid 1000)");
  EXPECT_EQ(reports[0].via(), "docker/28");
  EXPECT_EQ(reports[0].reason(), "T-7");
  EXPECT_EQ(reports[0].what().accesses(0).id(), "t9") << "so that `why` finds it";
}

TEST_F(AccessGuardTest, WhoEndsATasksContainerIsNotedBeforeItEnds) {
  std::size_t logged_before = 0;
  while_handled = [&] { logged_before = leader.accesses(1).size(); };
  ask("POST", "/containers/" + container + "/kill");
  EXPECT_EQ(logged_before, 1U);
  EXPECT_EQ(leader.accesses(1).size(), 1U) << "and only once";
}

TEST_F(AccessGuardTest, RefusalsAreNotedWithTheirReason) {
  status = 409;
  ask("DELETE", "/v1.44/networks/back");
  ask("POST", "/v1.44/services/create");
  const auto accesses = leader.accesses(2);
  ASSERT_EQ(accesses.size(), 2U);
  EXPECT_EQ(accesses[0].action(), "network rm");
  EXPECT_EQ(accesses[0].name(), "back");
  EXPECT_EQ(accesses[0].refusal(), "no such thing");
  EXPECT_EQ(accesses[1].action(), "service create");
  status = 404;
  ask("POST", "/v1.44/containers/create");  // `docker run` pulls the image, then
  status = 201;
  ask("POST", "/v1.44/services/create");  // the log has the command
  ask("POST", "/v1.44/volumes/create");
  ASSERT_EQ(leader.accesses(3).size(), 3U);
  EXPECT_EQ(leader.accesses(3)[2].action(), "volume create");
}

TEST_F(AccessGuardTest, TheLevelSaysHowMuch) {
  log.set_level(AccessLevel::off);
  ask("POST", "/containers/" + container + "/pause");
  log.set_level(AccessLevel::all);
  ask("GET", "/containers/" + container + "/json");
  log.set_level(AccessLevel::changes);
  ask("GET", "/swarm/unlockkey");
  const auto accesses = leader.accesses(2);
  ASSERT_EQ(accesses.size(), 2U);
  EXPECT_EQ(accesses[0].action(), "container inspect");
  EXPECT_EQ(accesses[1].action(), "swarm unlock-key");
}

TEST_F(AccessGuardTest, AnAuditorReadsTheLogAndNothingElse) {
  const Peer auditor{"eve (TLS certificate)", false, true, {}, true, true};
  for (const char* path : {"/_ping", "/v1.44/skein/v2/log?from=1", "/skein/v2/log", "/skein/v2/log/schema"})
    EXPECT_EQ(ask("GET", path, auditor), 200) << path;
  for (const char* path : {"/swarm", "/containers/json", "/services", "/skein/v2/log/../../swarm", "/info"})
    EXPECT_EQ(ask("GET", path, auditor), 403) << path;
  EXPECT_EQ(ask("POST", "/skein/v2/log", auditor), 403);
  EXPECT_EQ(leader.accesses(6).size(), 6U) << "what was refused";
}

TEST_F(AccessGuardTest, RulesAreAskedBeforeAnythingIsDone) {
  world.containers.containers.back().task = [&] {
    auto task = std::make_shared<AssignedTask>(*world.containers.containers.back().task);
    Label& label = *task->add_service_labels();
    label.set_key("tier");
    label.set_value("prod");
    return task;
  }();
  set_rules(R"({"rules": [{"deny": ["container exec", "service rm"], "labels": ["tier"]}]})");
  EXPECT_EQ(ask("POST", "/containers/" + container + "/exec"), 403);
  EXPECT_EQ(ask("POST", "/containers/" + container + "/pause"), 200);
  Command command;
  command.mutable_remove_service()->set_service_id(kWeb);
  const auto may = [&] { return guard.checks().command({"alice (uid 1000)", ""}, command, *world.gateway); };
  EXPECT_TRUE(may()) << "the service has no such label";
  Event event = event_about(kWeb);
  *event.mutable_service_updated()->mutable_spec() = simple_spec("web", "bb:1");
  event.mutable_service_updated()->mutable_spec()->add_labels()->set_key("tier");
  world.gateway->append(event);
  ASSERT_FALSE(may());
  EXPECT_EQ(may().refusal().code, Errc::forbidden);
}

TEST_F(AccessGuardTest, TheRuleAppliesHoweverThePathIsWritten) {
  set_rules(R"({"rules": [{"deny": ["container logs"]}]})");
  for (const char* method : {"GET", "HEAD"})
    for (const char* path : {"/containers/x/logs", "/v1.24/containers/x/%6cogs", "/containers/x/logs?x=/_ping"})
      EXPECT_EQ(ask(method, path), 403) << method << " " << path;
}

TEST(ControlOperationsTest, EveryCallAndEveryCommandOfClientsHasARow) {
  const auto* file = google::protobuf::DescriptorPool::generated_pool()->FindFileByName("events/proto/control.proto");
  ASSERT_NE(file, nullptr);
  const auto* service = file->service(0);
  ASSERT_GT(service->method_count(), 10);
  for (int i = 0; i < service->method_count(); ++i)
    EXPECT_FALSE(control_operation(service->method(i)->name()).action.empty());
  const auto* bodies = Command::descriptor()->FindOneofByName("body");
  for (int i = 0; i < bodies->field_count(); ++i) {
    Command command;
    command.GetReflection()->MutableMessage(&command, bodies->field(i));
    const bool is_internal = command.has_found_cluster() || command.has_log_access() || command.has_begin_revert() ||
                             command.has_erase_values() || command.has_finish_erasure() || is_status_query(command);
    EXPECT_EQ(action_of(command).empty(), is_internal) << bodies->field(i)->name();
  }
}

}  // namespace
}  // namespace skein
