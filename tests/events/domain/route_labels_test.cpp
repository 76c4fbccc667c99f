// What the labels of routes mean, and which values are refused.
#include "events/domain/spec/route_labels.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

namespace skein::route {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

ServiceSpec spec_with_route(std::map<std::string, std::string> labels) {
  labels.emplace("host", "a.test");
  labels.emplace("port", "80");
  ServiceSpec spec;
  for (const auto& [key, value] : labels) {
    Label& label = *spec.add_labels();
    label.set_key("skein.http." + key);
    label.set_value(value);
  }
  return spec;
}

std::string refusal_of_route(const std::map<std::string, std::string>& labels) {
  const auto routes = parse_routes(spec_with_route(labels));
  return routes ? "accepted" : routes.refusal().text;
}

TEST(RouteLabels, ValuesGetACanonicalForm) {
  const ServiceSpec spec = spec_with_route({{"host", " Shop.Example.COM., *.b.test\n shop.example.com"},
                                            {"path", "/API/,/"},
                                            {"allow", "10.1.2.3/8, 2001:DB8:0::1, 192.0.2.1"},
                                            {"sticky", "True"},
                                            {"admin.host", "c.test"},
                                            {"admin.port", "81"}});
  EXPECT_THAT(host_paths_of(spec),
              ElementsAre("shop.example.com/api", "shop.example.com", "*.b.test/api", "*.b.test", "c.test"));
  const RouteSpec first = routes_of(spec).at(0);
  EXPECT_THAT(first.allowed(), ElementsAre("10.0.0.0/8", "2001:db8::1/128", "192.0.2.1/32"));
  EXPECT_EQ(first.sticky_cookie(), kCookieDefault);
  EXPECT_EQ(first.https(), RouteSpec::REDIRECT);
}

TEST(RouteLabels, APathHasAtMost200Bytes) {
  EXPECT_EQ(refusal_of_route({{"path", "/" + std::string(199, 'a')}}), "accepted");
  EXPECT_THAT(refusal_of_route({{"path", "/" + std::string(200, 'a')}}), testing::HasSubstr("at most 200 bytes"));
}

TEST(RouteLabels, AMalformedValueIsRefusedWithItsLabel) {
  const std::multimap<std::string, std::string> wrong{{"host", "https://a.test"},
                                                      {"host", "a.test:80"},
                                                      {"host", "a..test"},
                                                      {"host", "*"},
                                                      {"host", "a.*.test"},
                                                      {"host", "-a.test"},
                                                      {"host", "bücher.test"},
                                                      {"host", ""},
                                                      {"host", std::string(64, 'a')},
                                                      {"path", "api"},
                                                      {"path", "/a/../b"},
                                                      {"path", "/a//b"},
                                                      {"path", "/api/*"},
                                                      {"path", "/%61"},
                                                      {"port", "0"},
                                                      {"port", "65536"},
                                                      {"port", "80/tcp"},
                                                      {"https", "true"},
                                                      {"allow", "10.0.0.0/33"},
                                                      {"allow", "example.com"},
                                                      {"allow", ""},
                                                      {"allow", std::string{"10.0.0.1\0x", 10}},
                                                      {"timeout", "30"},
                                                      {"timeout", "0s"},
                                                      {"idle-timeout", "8d"},
                                                      {"sticky", "a;b"},
                                                      {"protocol", "h3"},
                                                      {"redirect", "*.b.test"},
                                                      {"redirect", "ftp://b.test"},
                                                      {"redirect", "b.test/a?b"},
                                                      {"redirect", "b.test:0"},
                                                      {"redirect", "b.test/%[src]"},
                                                      {"rate-limit", "10"},
                                                      {"rate-limit", "0/s"},
                                                      {"rate-limit", "5/ms"},
                                                      {"request-header", "a"},
                                                      {"request-header.a b", "a"},
                                                      {"request-header.-m", "a"},
                                                      {"response-header.Content-Length", "1"},
                                                      {"response-header.a", "b\r\nc: d"},
                                                      {"api.response-header.a", std::string(8192, 'b')},
                                                      {"maintenance", "yes"},
                                                      {"Admin.host", "a.test"},
                                                      {"a.b.host", "a.test"}};
  for (const auto& [key, value] : wrong)
    EXPECT_THAT(refusal_of_route({{key, value}}), HasSubstr("label skein.http." + key + ": ")) << value;
}

TEST(RouteLabels, IncompleteAndOverlappingRoutesAreRefused) {
  EXPECT_THAT(refusal_of_route({{"api.host", "b.test"}}), HasSubstr("skein.http.api.port is missing"));
  EXPECT_THAT(refusal_of_route({{"api.passwords", "users"}}), HasSubstr("skein.http.api.host is missing"));
  EXPECT_THAT(refusal_of_route({{"api.host", "A.test"}, {"api.port", "1"}}), HasSubstr("another route"));
  ServiceSpec job = spec_with_route({});
  job.mutable_global_job();
  EXPECT_FALSE(parse_routes(job));
}

TEST(RouteLabels, ARedirectNeedsNoPortAndMustLeadElsewhere) {
  const ServiceSpec spec = spec_with_route({{"www.host", "www.a.test"}, {"www.redirect", "A.test/Shop/"}});
  EXPECT_EQ(routes_of(spec).at(1).redirect(), "https://a.test/Shop");
  EXPECT_THAT(refusal_of_route({{"redirect", "a.test/b"}}), HasSubstr("leads to this route again"));
  EXPECT_EQ(refusal_of_route({{"redirect", "a.test/new"}, {"path", "/old"}}), "accepted");
}

TEST(RouteLabels, WhatThePreviousReleaseRefusesIsKnown) {
  EXPECT_FALSE(has_newer_labels(spec_with_route({{"protocol", "grpc"}})));
  for (const auto& [key, value] : std::map<std::string, std::string>{{"host", "a_b.test"},
                                                                     {"protocol", "https"},
                                                                     {"log", "off"},
                                                                     {"redirect", "b.test"},
                                                                     {"rate-limit", "1/s"},
                                                                     {"request-header.a", ""},
                                                                     {"response-header.a", "b"}})
    EXPECT_TRUE(has_newer_labels(spec_with_route({{key, value}}))) << key;
}

TEST(RouteLabels, APasswordInPlaceOfANameIsNotRepeated) {
  EXPECT_THAT(refusal_of_route({{"passwords", "ann:hunter2"}}), Not(HasSubstr("hunter2")));
}

}  // namespace
}  // namespace skein::route
