// Names in the catalog: registrator's rules, one by one.
#include "actors/plan/catalog/registration.h"

#include <gtest/gtest.h>

namespace skein::plan {
namespace {

PortConfig made_port(std::uint32_t inner, std::uint32_t published, PortConfig::Protocol protocol = PortConfig::TCP) {
  PortConfig port;
  port.set_target_port(inner);
  port.set_published_port(published);
  port.set_protocol(protocol);
  return port;
}

std::vector<CatalogService> registered(const std::vector<std::string>& variables, std::vector<PortConfig> ports,
                                       const std::string& image = "registry:5000/team/redis:7") {
  RegistrationFacts facts;
  facts.image = image;
  for (const std::string& variable : variables) add_variable(variable, facts);
  facts.ports = std::move(ports);
  return services_of(facts);
}

std::vector<std::string> tags_of(const CatalogService& service) {
  return {service.tags().begin(), service.tags().end()};
}

using Texts = std::vector<std::string>;

TEST(Registration, AServiceIsCalledAsItsImageWithoutPathTagAndDigest) {
  EXPECT_EQ(name_of_image("redis"), "redis");
  EXPECT_EQ(name_of_image("registry:5000/team/redis:7"), "redis");
  EXPECT_EQ(name_of_image("redis@sha256:0123"), "redis");
  EXPECT_EQ(name_of_image("redis:7@sha256:0123"), "redis");
}

TEST(Registration, VariablesAreNoMetadata) {
  const auto services =
      registered({"SERVICE_DATABASE_URL=s3cret", "SERVICE_80_DSN=s3cret", "SERVICE_DB_NAME=s3cret",
                  "SERVICE_NAME_OLD=s3cret", "PASSWORD=s3cret", "SERVICE_=s3cret", "SERVICE_80_Tags=north"},
                 {made_port(80, 8080)});
  ASSERT_EQ(services.size(), 1U);
  EXPECT_EQ(services[0].DebugString().find("s3cret"), std::string::npos);
  EXPECT_NE(services[0].DebugString().find("north"), std::string::npos);
}

TEST(Registration, OnlyPublishedPortsCountAndNotThoseOfTheLoopback) {
  PortConfig local = made_port(81, 8081);
  local.set_host_ip("127.0.0.1");
  const auto services = registered({}, {made_port(80, 8080), made_port(82, 0), local});
  ASSERT_EQ(services.size(), 1U);
  EXPECT_EQ(services[0].name(), "redis");
  EXPECT_EQ(services[0].port(), 8080U);
  EXPECT_EQ(services[0].inner_port(), 80U);
  EXPECT_EQ(services[0].address(), "");
}

TEST(Registration, SeveralPortsAreToldApartByTheirNumbersUnlessOneHasItsOwnName) {
  const auto services =
      registered({"SERVICE_NAME=db", "SERVICE_81_NAME=admin"}, {made_port(81, 9001), made_port(80, 9000)});
  ASSERT_EQ(services.size(), 2U);
  EXPECT_EQ(services[0].name(), "db-80");
  EXPECT_EQ(services[1].name(), "admin");
}

TEST(Registration, APortForBothFamiliesIsOneService) {
  PortConfig six = made_port(80, 8080);
  six.set_host_ip("::");
  const auto services = registered({}, {made_port(80, 8080), six});
  ASSERT_EQ(services.size(), 1U);
  EXPECT_EQ(services[0].name(), "redis");
}

TEST(Registration, LabelsWinOverVariablesAndWhatIsSaidOfAPortOverTheRest) {
  RegistrationFacts facts;
  add_variable("SERVICE_NAME=by-variable", facts);
  add_variable("SERVICE_80_ID=one", facts);
  facts.settings.emplace_back("SERVICE_NAME", "by-label");
  facts.settings.emplace_back("SERVICE_ID", "two");
  facts.ports = {made_port(80, 8080)};
  const auto services = services_of(facts);
  ASSERT_EQ(services.size(), 1U);
  EXPECT_EQ(services[0].name(), "by-label");
  EXPECT_EQ(services[0].id(), "one");
}

TEST(Registration, TagsPassThroughWhole) {
  const std::string rule = "traefik.http.routers.web.rule=Host(`a.example`)";
  const auto services = registered({"SERVICE_TAGS=v1,,with\\,comma," + rule}, {made_port(53, 53, PortConfig::UDP)});
  ASSERT_EQ(services.size(), 1U);
  EXPECT_EQ(tags_of(services[0]), (Texts{"v1", "with,comma", rule, "udp"}));
}

TEST(Registration, AnyTextIgnoresAlsoFalse) {
  EXPECT_TRUE(registered({"SERVICE_IGNORE=false"}, {made_port(80, 8080)}).empty());
  EXPECT_EQ(registered({"SERVICE_IGNORE="}, {made_port(80, 8080)}).size(), 1U);
  const auto services = registered({"SERVICE_80_IGNORE=1"}, {made_port(80, 8080), made_port(81, 8081)});
  ASSERT_EQ(services.size(), 1U);
  EXPECT_EQ(services[0].inner_port(), 81U);
}

TEST(Registration, OtherLabelsWithThePrefixAreMetadata) {
  RegistrationFacts facts;
  facts.settings = {{"SERVICE_Region", "north"}, {"SERVICE_80_CHECK_HTTP", "/"}, {"password", "secret"}};
  facts.ports = {made_port(80, 8080)};
  const auto services = services_of(facts);
  ASSERT_EQ(services.size(), 1U);
  ASSERT_EQ(services[0].meta_size(), 2);
  EXPECT_EQ(services[0].meta(0).key() + "=" + services[0].meta(0).value(), "check_http=/");
  EXPECT_EQ(services[0].meta(1).key() + "=" + services[0].meta(1).value(), "region=north");
  EXPECT_EQ(services[0].SerializeAsString().find("secret"), std::string::npos);
}

}  // namespace
}  // namespace skein::plan
