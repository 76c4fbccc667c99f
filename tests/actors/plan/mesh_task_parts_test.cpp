// The joined parts of random tasks are the bytes that protobuf makes of the whole MeshTask.
#include "actors/plan/network/mesh_task_parts.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "events/base/rng.h"
#include "events/base/text_encoding.h"
#include "events/proto/mesh.pb.h"

namespace skein::plan {
namespace {

class MeshTaskPartsTest : public testing::Test {
 protected:
  // Also longer than a length of one byte can say, and with the separators of an own part.
  std::string text() {
    std::string out(1 + rng.below(rng.below(4) == 0 ? 300 : 30), 'x');
    for (char& c : out) c = std::string_view{"ab9 ,.\0", 7}[rng.below(7)];
    return out;
  }

  void add_networks(google::protobuf::RepeatedPtrField<TaskNetwork>& networks, MeshTask& expected) {
    for (std::uint64_t n = rng.below(4); n > 0; --n) {
      TaskNetwork& network = *networks.Add();
      network.set_network_id(text());
      if (rng.below(4) > 0) network.add_addresses(fmt::format("10.255.{}.{}/16", rng.below(256), rng.below(256)));
      if (rng.below(3) == 0) network.add_addresses(fmt::format("fd00:1:2:3::{:x}/64", rng.below(65536)));
      for (std::uint64_t aliases = rng.below(3); aliases > 0; --aliases) network.add_aliases(text());
      if (!network.addresses().empty()) *expected.add_networks() = network;
    }
  }

  MeshTask start() {
    MeshTask expected;
    expected.set_id(text());
    expected.set_node_id(text());
    expected.set_serving(rng.below(2) == 0);
    return expected;
  }

  static void expect_joined(const MeshTask& expected, const CommonTaskPart& common, const OwnTaskPart& own) {
    NetworkChanges whole;
    *whole.add_tasks() = expected;
    EXPECT_EQ(encoded_task({expected.id(), expected.node_id(), common, own, expected.serving()}),
              whole.SerializeAsString());
  }

  SeededRng rng{1};
};

TEST_F(MeshTaskPartsTest, OfATask) {
  for (int round = 0; round < 2000 && !HasFailure(); ++round) {
    MeshTask expected = start();
    Task task;
    ServiceSpec spec;
    spec.set_name(text());
    task.set_service_id(text());
    expected.set_service_id(task.service_id());
    if (rng.below(2) == 0) {
      spec.mutable_global();
    } else {
      spec.mutable_replicated();
      task.set_slot(rng.below(2'000'000));
    }
    const std::string place = spec.has_global() ? expected.node_id() : std::to_string(task.slot());
    expected.set_name(fmt::format("{}.{}.{}", spec.name(), place, expected.id()));
    if (rng.below(2) == 0) {
      expected.add_names(text().substr(0, 253));
      spec.mutable_task()->mutable_container()->set_hostname(expected.names(0));
    }
    std::string container(32, '\0');
    for (char& byte : container) byte = static_cast<char>(rng.below(256));
    if (rng.below(2) == 0) {
      task.mutable_status()->set_container_id(hex(container));
      expected.add_names(hex(container));
      expected.add_names(hex(container).substr(0, 12));
    } else {
      task.mutable_status()->set_container_id(rng.below(2) == 0 ? text() : hex(container).replace(63, 1, "G"));
    }
    add_networks(*task.mutable_networks(), expected);
    expect_joined(expected, common_part(task, spec, ""), own_part(task, spec));
  }
}

TEST(MeshTaskParts, AHostNameThatCannotBeKnownOrResolvedIsLeftOut) {
  const auto names_for = [](const std::string& hostname) {
    ServiceSpec spec;
    spec.mutable_task()->mutable_container()->set_hostname(hostname);
    return common_part(Task{}, spec, std::string(200, 'n')).names;
  };
  EXPECT_EQ(names_for("a-{{- .Node.Hostname -}}"), std::vector{"a-" + std::string(200, 'n')});
  EXPECT_TRUE(names_for("{{.Node.Hostname}}{{.Node.Hostname}}").empty());
  EXPECT_TRUE(names_for("a-{{index .Service.Labels \"b\"}}").empty());
}

TEST_F(MeshTaskPartsTest, OfAContainerOfOneNode) {
  for (int round = 0; round < 2000 && !HasFailure(); ++round) {
    MeshTask expected = start();
    AttachedContainer container;
    container.set_name(text());
    expected.set_name(container.name());
    add_networks(*container.mutable_networks(), expected);
    for (const TaskNetwork& network : container.networks()) expected.mutable_names()->MergeFrom(network.aliases());
    expect_joined(expected, common_part(container), own_part(container));
  }
}

}  // namespace
}  // namespace skein::plan
