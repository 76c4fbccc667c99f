// Limits on labels, variables and replicas: what is within them passes, what is beyond is refused by name and value.
#include "events/domain/spec/object_limits.h"

#include <gtest/gtest.h>

#include <functional>

#include "events/domain/cluster.h"
#include "events/domain/network.h"
#include "events/domain/node.h"
#include "events/domain/secret.h"
#include "events/domain/spec/service_spec.h"

namespace skein {
namespace {

constexpr const char* kTooManyLabels = "too many labels: 10001; an object has at most 10000";

LabelList labels(std::size_t count, std::size_t value_bytes = 1) {
  LabelList list;
  for (std::size_t i = 0; i < count; ++i) {
    Label& label = *list.Add();
    label.set_key("key" + std::to_string(i));
    label.set_value(std::string(value_bytes, 'v'));
  }
  return list;
}

ServiceSpec spec_with(const std::function<void(ServiceSpec&)>& change) {
  ServiceSpec spec;
  spec.set_name("web");
  spec.mutable_task()->mutable_container()->set_image("bb:1");
  change(spec);
  return spec;
}

std::string refusal_of(const std::function<void(ServiceSpec&)>& change) {
  const auto valid = service::validate(spec_with(change));
  return valid ? "" : valid.refusal().text;
}

TEST(ObjectLimits, LabelsAreCountedAndMeasured) {
  EXPECT_TRUE(check_labels(labels(kLabelsMax)));
  EXPECT_EQ(check_labels(labels(kLabelsMax + 1)).refusal().text, kTooManyLabels);
  EXPECT_EQ(check_labels(labels(2, 600'000)).refusal().text,
            "labels too large: 1200008 bytes; the limit is 1048576 bytes");
}

TEST(ObjectLimits, VariablesAreMeasuredAsLinuxTakesThem) {
  TextList variables;
  variables.Add("A=" + std::string(kVariableBytesMax - 2, 'x'));
  EXPECT_TRUE(check_environment(variables));
  variables.Add("LONG=" + std::string(kVariableBytesMax, 'x'));
  EXPECT_EQ(check_environment(variables).refusal().text,
            "environment variable LONG too large: 131076 bytes; the limit is 131071 bytes");
}

TEST(ObjectLimits, HoldForEveryPartOfAService) {
  EXPECT_EQ(refusal_of([](ServiceSpec&) {}), "");
  EXPECT_EQ(refusal_of([](ServiceSpec& spec) { *spec.mutable_labels() = labels(kLabelsMax + 1); }), kTooManyLabels);
  EXPECT_EQ(refusal_of([](ServiceSpec& spec) {
              *spec.mutable_task()->mutable_container()->mutable_labels() = labels(kLabelsMax + 1);
            }),
            kTooManyLabels);
  EXPECT_EQ(refusal_of([](ServiceSpec& spec) {
              for (std::size_t i = 0; i <= kVariablesMax; ++i)
                spec.mutable_task()->mutable_container()->add_env("V" + std::to_string(i) + "=1");
            }),
            "too many environment variables: 10001; a container has at most 10000");
  EXPECT_EQ(refusal_of([](ServiceSpec& spec) {
              spec.mutable_task()->mutable_container()->add_args(std::string(kServiceSpecBytesMax, 'x'));
            }),
            "service spec too large: 4194330 bytes; the limit is 4194304 bytes");
}

TEST(ObjectLimits, AServiceHasBoundedArgumentsAndPreferences) {
  const auto with_arguments = [](int count) {
    return refusal_of([count](ServiceSpec& spec) {
      for (int i = 0; i < count; ++i) spec.mutable_task()->mutable_container()->add_args("");
    });
  };
  EXPECT_EQ(with_arguments(100'000), "");
  EXPECT_EQ(with_arguments(100'001), "too many arguments: 100001; a service has at most 100000");
  const auto with_preferences = [](int count) {
    return refusal_of([count](ServiceSpec& spec) {
      for (int i = 0; i < count; ++i) spec.mutable_task()->mutable_placement()->add_spread("node.labels.zone");
    });
  };
  EXPECT_EQ(with_preferences(100), "");
  EXPECT_EQ(with_preferences(101), "too many placement preferences: 101; a service has at most 100");
}

TEST(ObjectLimits, AServiceHasBoundedReplicas) {
  EXPECT_EQ(refusal_of([](ServiceSpec& spec) { spec.mutable_replicated()->set_replicas(kReplicasMax); }), "");
  EXPECT_EQ(refusal_of([](ServiceSpec& spec) { spec.mutable_replicated()->set_replicas(500'000); }),
            "too many replicas: 500000; a service has at most 100000");
  EXPECT_EQ(refusal_of([](ServiceSpec& spec) { spec.mutable_replicated_job()->set_total_completions(100'001); }),
            "too many replicas: 100001; a service has at most 100000");
}

TEST(ObjectLimits, HoldForEveryOtherObject) {
  SeededRng rng{1};
  const DecideContext context{{}, rng};
  CreateNetwork network;
  network.mutable_spec()->set_name("net");
  *network.mutable_spec()->mutable_labels() = labels(kLabelsMax + 1);
  EXPECT_EQ(network::decide(Network{}, network, {}, context).refusal().text, kTooManyLabels);
  CreateSecret secret;
  secret.mutable_spec()->set_name("key");
  secret.set_data("x");
  *secret.mutable_spec()->mutable_labels() = labels(kLabelsMax + 1);
  EXPECT_EQ(secret::decide(File{}, secret, context).refusal().text, kTooManyLabels);
  ClusterSpec cluster = cluster::default_spec();
  *cluster.mutable_labels() = labels(kLabelsMax + 1);
  EXPECT_EQ(cluster::validate(cluster).refusal().text, kTooManyLabels);
  Node known;
  known.set_revision(1);
  UpdateNode update;
  *update.mutable_spec()->mutable_labels() = labels(kLabelsMax + 1);
  EXPECT_EQ(node::decide(known, update, {}, context).refusal().text, kTooManyLabels);
}

}  // namespace
}  // namespace skein
