// Lists that find tasks by their specs also find those of a spec that their service does not have any more.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "events/base/text_encoding.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

// The task "old" runs on the network "back" with the label "tier". Its service has had two specs without either since.
class OlderSpecsTest : public ::testing::Test {
 protected:
  OlderSpecsTest() {
    world.found_swarm();
    for (const char* name : {"back", "idle"}) {
      Event network = event_about(std::string{"id-of-"} + name);
      network.mutable_network_created()->mutable_spec()->set_name(name);
      network.mutable_network_created()->mutable_spec()->set_driver("overlay");
      world.gateway->append(network);
    }
    ServiceSpec spec = simple_spec("web", "bb:2");
    spec.add_labels()->set_key("tier");
    spec.mutable_task()->add_networks()->set_target("id-of-back");
    start_task(update(spec));
    update(simple_spec("web", "bb:3"));
    update(simple_spec("web", "bb:4"));
  }
  std::uint64_t update(const ServiceSpec& spec) {
    Event event = event_about(kWeb);
    *event.mutable_service_updated()->mutable_spec() = spec;
    return world.gateway->append(event);
  }
  void start_task(std::uint64_t version) {
    Event event = event_about("old");
    event.mutable_task_created()->set_service_id(kWeb);
    event.mutable_task_created()->set_spec_version(version);
    event.mutable_task_created()->set_desired(TASK_RUNNING);
    world.gateway->append(event);
    event.mutable_task_assigned()->set_node_id(kNode1);
    TaskNetwork& attached = *event.mutable_task_assigned()->add_networks();
    attached.set_network_id("id-of-back");
    attached.add_addresses("10.0.1.5/24");
    world.gateway->append(event);
    observe(TASK_RUNNING);
  }
  void observe(TaskState state) {
    Event event = event_about("old");
    event.mutable_task_observed()->mutable_status()->set_state(state);
    world.gateway->append(event);
  }
  std::string listed(const std::string& path, const std::string& filters, const char* key) {
    std::string words;
    for (const auto& each : world.ask("GET", path + "?filters=" + percent_encode(filters)).json())
      words += (words.empty() ? "" : " ") + each.at(key).get<std::string>();
    return words;
  }

  ApiWorld world;
};

TEST_F(OlderSpecsTest, TheLabelFindsTheTaskEvenWhenItsServiceIsRemoved) {
  EXPECT_EQ(listed("/tasks", R"({"label":["tier"]})", "ID"), "old");
  EXPECT_EQ(listed("/tasks", R"({"label":["other"]})", "ID"), "");
  Event removed = event_about(kWeb);
  removed.mutable_service_removed();
  world.gateway->append(removed);
  EXPECT_EQ(listed("/tasks", R"({"label":["tier"]})", "ID"), "old");
}

TEST_F(OlderSpecsTest, TheNetworkIsInUseUntilTheTaskHasEnded) {
  const auto users = [&] { return world.ask("GET", "/networks/back?verbose=true").json().at("Services"); };
  EXPECT_EQ(users().at("/web/Tasks/0/EndpointIP"_json_pointer), "10.0.1.5");
  EXPECT_EQ(listed("/networks", R"({"dangling":["true"]})", "Name"), "idle");
  observe(TASK_SHUTDOWN);
  EXPECT_TRUE(users().empty());
  EXPECT_EQ(listed("/networks", R"({"dangling":["true"]})", "Name"), "back idle");
}

}  // namespace
}  // namespace skein
