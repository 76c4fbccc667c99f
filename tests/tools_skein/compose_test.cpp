// What a service of a compose file becomes.
#include <gmock/gmock.h>

#include <sstream>

#include "tools/skein/compose/compose_file.h"
#include "tools/skein/compose/compose_service.h"
#include "tools/skein/compose/compose_variables.h"

namespace skein::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::optional<std::string> only_tag(const std::string& name) {
  return name == "TAG" ? std::optional<std::string>{"7"} : std::nullopt;
}

class ComposeTest : public ::testing::Test {
 protected:
  // `body`: of the service web, on one line.
  Result<ServiceSpec> service(const std::string& body, const std::string& rest = "") {
    std::istringstream in{"services: {web: {" + body + "}}\n" + rest};
    auto file = load_compose({{"-"}, in, only_tag});
    if (!file) return file.refusal();
    document_ = std::move(file->document);
    return service_of({"demo", document_}, "web");
  }
  std::string refusal(const std::string& body, const std::string& rest = "") {
    const auto spec = service(body, rest);
    return spec ? "none" : spec.refusal().text;
  }
  YamlValue document_;
};

TEST_F(ComposeTest, VariablesArePutIn) {
  EXPECT_EQ(*interpolated("bb:$TAG ${TAG} ${NO:-x${TAG}} $$a ${NO}", only_tag), "bb:7 7 x7 $a ");
  EXPECT_EQ(interpolated("${NO:?tell me}", only_tag).refusal().text,
            "\"required variable NO is missing a value: tell me\"");
  EXPECT_FALSE(interpolated("${TAG", only_tag));
  EXPECT_FALSE(interpolated("a$", only_tag));
}

TEST_F(ComposeTest, ADefaultKeepsItsDollarsExceptForVariables) {
  EXPECT_EQ(*interpolated("${NO:-$2y$05$abc} ${NO-a$} ${NO:-$$TAG} ${NO:-a{b}", only_tag), "$2y$05$abc a$ $$TAG a{b");
  EXPECT_EQ(*interpolated("${NO:-$TAG-x} ${NO:-${NO:-$1}} ${TAG:-{{.Name}}}", only_tag), "7-x $1 7");
  EXPECT_FALSE(interpolated("${NO:-${NO:?tell me}}", only_tag));
}

TEST_F(ComposeTest, AServiceBecomesItsSpec) {
  const auto spec = service(
      "image: 'bb:$TAG', command: httpd -f -p 80, environment: [A=b, 'C=d e'],"
      "ports: ['18070:80', {target: 81, published: 18071, protocol: udp, mode: host}],"
      "volumes: ['data:/data:ro', '/here:/there'], healthcheck: {test: [CMD, 'true'], interval: 3s},"
      "secrets: [{source: key, mode: 256}], cap_add: [net_admin],"
      "logging: {driver: gelf, options: {gelf-address: 'udp://1.2.3.4:1'}},"
      "deploy: {replicas: 5, resources: {limits: {cpus: '0.25', memory: 32M}}, labels: {tier: back},"
      "restart_policy: {condition: on-failure}, placement: {constraints: [node.role==manager]}}",
      "volumes: {data: {labels: {a: b}}}\nsecrets: {key: {file: /k}}\n");
  ASSERT_TRUE(spec) << spec.refusal().text;
  EXPECT_EQ(spec->name(), "demo_web");
  EXPECT_EQ(spec->replicated().replicas(), 5U);
  const ContainerSpec& container = spec->task().container();
  EXPECT_EQ(container.image(), "bb:7");
  EXPECT_THAT(container.args(), ElementsAre("httpd", "-f", "-p", "80"));
  EXPECT_THAT(container.env(), ElementsAre("A=b", "C=d e"));
  EXPECT_THAT(container.healthcheck().test(), ElementsAre("CMD", "true"));
  EXPECT_THAT(container.cap_add(), ElementsAre("CAP_NET_ADMIN"));
  ASSERT_EQ(container.mounts_size(), 2);
  EXPECT_EQ(container.mounts(0).source(), "demo_data");
  EXPECT_TRUE(container.mounts(0).read_only());
  EXPECT_EQ(container.mounts(0).volume_labels_size(), 2);
  EXPECT_EQ(container.mounts(1).source(), "/here");
  ASSERT_EQ(container.secrets_size(), 1);
  EXPECT_EQ(container.secrets(0).name(), "demo_key");
  EXPECT_EQ(container.secrets(0).mode(), 0400U);
  ASSERT_EQ(spec->endpoint().ports_size(), 2);
  EXPECT_EQ(spec->endpoint().ports(1).publish_mode(), PortConfig::HOST);
  EXPECT_EQ(spec->task().resources().limits().nano_cpus(), 250'000'000);
  EXPECT_FALSE(spec->task().restart().has_delay_ns());
  EXPECT_EQ(spec->task().log_driver().name(), "gelf");
  EXPECT_EQ(spec->task().networks(0).target(), "demo_default");
  EXPECT_THAT(spec->task().networks(0).aliases(), ElementsAre("web"));
  EXPECT_EQ(spec->labels(0).key(), kStackImageLabel);
}

TEST_F(ComposeTest, WhatIsNotDeclaredIsNamed) {
  EXPECT_EQ(refusal("user: a"), "invalid image reference for service web: no image specified");
  EXPECT_EQ(refusal("image: x, volumes: ['data:/d']"), "service web: undefined volume \"data\"");
  EXPECT_EQ(refusal("image: x, networks: [front]"), "service web: undefined network \"front\"");
  EXPECT_EQ(refusal("image: x, secrets: [key]"), "service web: undefined secret \"key\"");
  EXPECT_EQ(refusal("image: x, configs: [site]"), "service web: undefined config \"site\"");
  EXPECT_THAT(refusal("image: x, volumes: [{type: odd, source: a, target: /d}]"), HasSubstr("odd"));
  EXPECT_EQ(refusal("image: x, deploy: {mode: global, replicas: 2}"),
            "service web: replicas can only be used with replicated or replicated-job mode");
}

}  // namespace
}  // namespace skein::cli
