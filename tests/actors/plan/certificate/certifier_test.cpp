#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "actors/plan/node/restore_rules.h"
#include "events/base/epoch.h"
#include "tests/actors/plan/certificate/certifier_world.h"

namespace skein::plan {
namespace {

using testing::HasSubstr;
using Call = AcmeCall::Kind;

constexpr const char* kShop = "shop.example.com";
constexpr std::int64_t kDay = kSimulatedDay_ns;

class CertifierTest : public testing::Test, public CertifierWorld {
 protected:
  void TearDown() override { EXPECT_EQ(lost_payloads(), 0U); }
  void name_authority() { set("acme.directory", "https://ca.test"); }
  CertificateFacts::Source source(const std::string& host = kShop) const { return certificate(host)->facts().source(); }
  std::string own_pem(int days) const {
    return std::string{kShop} + " " + std::to_string(now.ns + days * kDay) + " k k";
  }

  std::size_t most_orders_within(std::int64_t period_ns) const {
    std::size_t most = 0;
    for (std::size_t first = 0, last = 0; last < authority.orders.size(); ++last) {
      while (authority.orders[last].at_ns - authority.orders[first].at_ns >= period_ns) ++first;
      most = std::max(most, last - first + 1);
    }
    return most;
  }
};

TEST_F(CertifierTest, DoesNothingWithoutRoutes) {
  pass(100 * kDay);
  EXPECT_EQ(view.index().value(), 1U);
}

TEST_F(CertifierTest, TheClusterSignsInOneRecordAndKeepsItValidBeyondItsRoot) {
  route("web", kShop);
  const std::uint64_t before = view.index().value();
  pass(0);
  EXPECT_EQ(view.index().value(), before + 1);
  const std::string first_root = view.route_authority()->http_authority().root_key_payload();
  for (int days = 0; days < 1500; days += 10) {
    pass(10 * kDay);
    ASSERT_GE(certificate(kShop)->facts().not_after_ns(), now.ns + 30 * kDay);
    ASSERT_LE(certificate(kShop)->facts().not_after_ns(), view.route_authority()->http_authority().root_not_after_ns());
  }
  EXPECT_NE(view.route_authority()->http_authority().root_key_payload(), first_root);
  EXPECT_EQ(unused_payloads(), 0U);
  EXPECT_TRUE(authority.calls.empty());
}

TEST_F(CertifierTest, OrdersOnceAndRenewsAfterTwoThirds) {
  name_authority();
  route("web", kShop);
  route("api", std::string{kShop} + ",api.example.com");
  remove_service("api");
  pass(59 * kDay);
  EXPECT_EQ(source(), CertificateFacts::AUTHORITY);
  EXPECT_EQ(authority.orders.size(), 1U);
  EXPECT_EQ(certificate(kShop)->warning(), "");
  pass(2 * kDay);
  EXPECT_EQ(authority.orders.size(), 2U);
  set("acme.directory", "https://other.test");
  pass(kAcmeMinute_ns);
  EXPECT_EQ(certificate(kShop)->facts().origin(), "https://other.test");
  EXPECT_EQ(unused_payloads(), 0U);
}

// Returns whether the leader was lost as often as asked for.
bool order_with_lost_leaders(bool by_dns, int first, int second) {
  CertifierWorld world;
  int places = 0;
  world.crashes = [&] { return ++places == first || places == second; };
  world.set("acme.directory", "https://ca.test");
  if (by_dns) world.set("acme.dns", "program");
  world.route("web", kShop);
  world.pass(kAcmeMinute_ns);
  SCOPED_TRACE(testing::Message() << "dns " << by_dns << ", lost at " << first << " and " << second);
  EXPECT_EQ(world.certificate(kShop)->facts().source(), CertificateFacts::AUTHORITY);
  EXPECT_EQ(world.authority.orders.size(), 1U);
  EXPECT_EQ(world.unused_payloads() + world.lost_payloads(), 0U);
  EXPECT_TRUE(world.authority.records.empty());
  return places >= second;
}

TEST(Certifier, OneOrderWhereverOneOrTwoLeadersAreLost) {
  for (const bool by_dns : {false, true}) {
    int first = 1;
    for (; order_with_lost_leaders(by_dns, first, first); ++first)
      for (int second = first + 1; order_with_lost_leaders(by_dns, first, second);) ++second;
    EXPECT_GT(first, 25);
  }
}

TEST_F(CertifierTest, FailedValidationsStayWithinTheLimitsWhateverUsersAndLeadersDo) {
  authority.validates = false;
  name_authority();
  route("web", kShop);
  pass(kAcmeMinute_ns);
  EXPECT_THAT(certificate(kShop)->problem().text(), HasSubstr("open their port 80"));
  EXPECT_THAT(certificate(kShop)->warning(), HasSubstr("does not lead to an entry node"));
  SeededRng rng{3};
  for (int minute = 0; minute < 600; ++minute) {
    const std::uint64_t choice = rng.below(4);
    if (choice == 0) change_leader();
    if (choice == 1) (void)renew(kShop);
    if (choice == 2) set("acme.email", std::to_string(minute) + "@example.com");
    pass(kAcmeMinute_ns);
  }
  EXPECT_LE(most_orders_within(kAcmeHour_ns), 5U);
  EXPECT_GT(authority.orders.size(), 30U);
  pass(700 * kDay);
  EXPECT_LT(authority.orders.size(), 1152U);
  authority.validates = true;
  ASSERT_TRUE(renew(kShop));
  pass(kAcmeMinute_ns);
  EXPECT_EQ(source(), CertificateFacts::AUTHORITY);
  EXPECT_FALSE(certificate(kShop)->has_problem());
  EXPECT_EQ(unused_payloads(), 0U);
}

TEST_F(CertifierTest, TheLimitsOfOneAuthorityDoNotHoldAtAnother) {
  authority.validates = false;
  name_authority();
  route("web", kShop);
  pass(kAcmeMinute_ns);
  for (int round = 0; round < 5 && renew(kShop); ++round) pass(kAcmeMinute_ns);
  ASSERT_FALSE(renew(kShop));
  authority.validates = true;
  set("acme.directory", "https://staging.test");
  pass(kAcmeMinute_ns);
  ASSERT_EQ(source(), CertificateFacts::AUTHORITY);
  pass(kDay);
  for (int round = 0; round < 5 && renew(kShop); ++round) pass(kAcmeMinute_ns);
  ASSERT_FALSE(renew(kShop));
  set("acme.directory", "https://production.test");
  pass(kAcmeMinute_ns);
  EXPECT_EQ(certificate(kShop)->facts().origin(), "https://production.test");
  EXPECT_TRUE(renew(kShop));
}

TEST_F(CertifierTest, AThousandHostsArePacedAndOneChangeCostsOneKey) {
  name_authority();
  for (int i = 0; i < 1000; ++i) route("web" + std::to_string(i), "h" + std::to_string(i) + ".example.com");
  for (int hour = 0; hour < 12; ++hour) {
    pass(kAcmeHour_ns);
    change_leader();
  }
  EXPECT_EQ(authority.orders.size(), 1000U);
  EXPECT_LE(most_orders_within(3 * kAcmeHour_ns), 300U);
  set("acme.directory", "off");
  pass(0);
  const int keys = crypto.keys;
  const std::uint64_t index = view.index().value();
  route("web7", "new.example.com");
  pass(0);
  EXPECT_EQ(crypto.keys, keys + 1);
  EXPECT_EQ(view.index().value(), index + 2);
}

TEST_F(CertifierTest, RetryAfterOutlastsALeaderAndAUser) {
  authority.intercept = [&](const AcmeCall& call) -> std::optional<AcmeAnswer> {
    if (call.kind != Call::create_order) return std::nullopt;
    return AcmeAnswer{.error = AcmeError{"rateLimited", "too many", 429}, .retry_after_ns = 2 * kDay};
  };
  name_authority();
  route("web", kShop);
  pass(kAcmeHour_ns);
  authority.intercept = {};
  change_leader();
  set("acme.email", "ops@example.com");
  EXPECT_THAT(renew(kShop).refusal().text, HasSubstr("allow no order"));
  pass(46 * kAcmeHour_ns);
  EXPECT_TRUE(authority.orders.empty());
  pass(2 * kAcmeHour_ns);
  EXPECT_EQ(source(), CertificateFacts::AUTHORITY);
}

// As ZeroSSL and step-ca do it.
TEST_F(CertifierTest, AProofThatFailsWhileTheOrderStaysOpenIsShownAndCanBeRepeated) {
  authority.intercept = [](const AcmeCall& call) -> std::optional<AcmeAnswer> {
    if (call.kind == Call::start_challenge) return AcmeAnswer{};
    if (call.kind != Call::read_order && call.kind != Call::read_authorization) return std::nullopt;
    return AcmeAnswer{.retry_after_ns = kDay,
                      .cause = AcmeError{"connection", "port 80 is closed"},
                      .authorization_url = call.url,
                      .http = {call.url, true, ""}};
  };
  name_authority();
  route("web", kShop);
  pass(90 * kSecondNs);
  EXPECT_THAT(certificate(kShop)->problem().text(), HasSubstr("port 80 is closed"));
  authority.intercept = nullptr;
  ASSERT_TRUE(renew(kShop));
  pass(kAcmeMinute_ns);
  EXPECT_EQ(source(), CertificateFacts::AUTHORITY);
}

TEST_F(CertifierTest, TheProofWaitsUntilTheEntryNodesKnowOfTheOrder) {
  int silent = 3;
  authority.intercept = [&](const AcmeCall& call) -> std::optional<AcmeAnswer> {
    EXPECT_TRUE(call.kind != Call::start_challenge || silent < 0);
    if (call.kind != Call::probe_entries || !call.is_ordered || silent-- <= 0) return std::nullopt;
    return AcmeAnswer{.silent = {"10.0.0.1:80"}};
  };
  name_authority();
  route("web", kShop);
  pass(10 * kSecondNs);
  EXPECT_EQ(source(), CertificateFacts::AUTHORITY);
}

TEST_F(CertifierTest, HostsShareTheCertificateOfTheirWildcard) {
  name_authority();
  set("acme.dns", "hook");
  route("all", "*.example.com");
  for (int number = 0; number < 60; ++number)
    route("web" + std::to_string(number), std::to_string(number) + ".example.com");
  route("deep", "a.b.example.com");
  for (std::size_t orders = 2; orders <= 6; orders += 2) {
    pass(orders == 2 ? kDay : 60 * kDay);
    EXPECT_EQ(authority.orders.size(), orders);
    EXPECT_EQ(source("59.example.com"), CertificateFacts::AUTHORITY);
    EXPECT_EQ(certificate("59.example.com")->facts().not_after_ns(),
              certificate("*.example.com")->facts().not_after_ns());
  }
  remove_service("all");
  pass(60 * kDay);
  EXPECT_EQ(authority.orders.size(), 6U + 61U);
  EXPECT_EQ(unused_payloads(), 0U);
}

TEST_F(CertifierTest, AnOutageAtAnyCallKeepsTheOrder) {
  name_authority();
  for (const Call failing :
       {Call::create_order, Call::read_order, Call::start_challenge, Call::finalize, Call::download}) {
    const std::string host = "h" + std::to_string(static_cast<int>(failing)) + ".example.com";
    authority.intercept = [&](const AcmeCall& call) -> std::optional<AcmeAnswer> {
      if (call.kind != failing) return std::nullopt;
      return AcmeAnswer{.error = AcmeError{{}, "the authority cannot be reached", 0}};
    };
    route(host, host);
    pass(5 * kAcmeHour_ns);
    EXPECT_EQ(certificate(host)->problem().text(), "the authority cannot be reached");
    authority.intercept = {};
    pass(2 * kAcmeHour_ns);
    EXPECT_EQ(source(host), CertificateFacts::AUTHORITY);
  }
  EXPECT_EQ(authority.orders.size(), 5U);
}

TEST_F(CertifierTest, NothingIsOrderedWhileNoEntryNodeAnswers) {
  authority.entries_answer = false;
  name_authority();
  route("web", kShop);
  pass(kDay);
  EXPECT_TRUE(authority.orders.empty());
  EXPECT_THAT(certificate(kShop)->problem().text(), HasSubstr("no entry node answers"));
}

TEST_F(CertifierTest, AForgottenAccountIsRegisteredAgain) {
  name_authority();
  route("web", kShop);
  authority.intercept = [&](const AcmeCall& call) -> std::optional<AcmeAnswer> {
    if (call.kind != Call::read_order || std::ranges::count(authority.calls, Call::register_account) > 1) return {};
    return AcmeAnswer{.error = AcmeError{"accountDoesNotExist", "unknown", 400}};
  };
  pass(kAcmeMinute_ns);
  EXPECT_EQ(source(), CertificateFacts::AUTHORITY);
}

TEST_F(CertifierTest, ASecretIsFollowedAndABadVersionLeavesTheOldOne) {
  name_authority();
  route("web", kShop, "tls");
  pass(kAcmeHour_ns);
  EXPECT_THAT(certificate(kShop)->secret_problem(), HasSubstr("does not exist"));
  EXPECT_EQ(source(), CertificateFacts::CLUSTER);
  put_secret("tls", own_pem(30));
  pass(0);
  const std::string good = certificate(kShop)->pem_payload();
  EXPECT_EQ(source(), CertificateFacts::SECRET);
  EXPECT_EQ(certificate(kShop)->secret_problem(), "");
  put_secret("tls", "nonsense");
  const std::uint64_t index = view.index().value();
  pass(kDay);
  EXPECT_EQ(view.index().value(), index + 1);
  EXPECT_EQ(certificate(kShop)->secret_problem(), "the secret tls is not used: it does not fit");
  EXPECT_EQ(certificate(kShop)->pem_payload(), good);
  put_secret("tls", own_pem(60));
  pass(0);
  EXPECT_EQ(certificate(kShop)->facts().not_after_ns(), now.ns + 60 * kDay);
  EXPECT_FALSE(renew(kShop));
  EXPECT_TRUE(authority.orders.empty());
  route("web", kShop);
  pass(0);
  EXPECT_EQ(source(), CertificateFacts::SECRET) << "until the authority's arrives";
  pass(kAcmeMinute_ns);
  EXPECT_EQ(source(), CertificateFacts::AUTHORITY);
}

TEST_F(CertifierTest, ACertificateOutlivesItsRouteForAWhile) {
  name_authority();
  route("web", kShop);
  pass(kAcmeMinute_ns);
  remove_service("web");
  pass(29 * kDay);
  route("again", kShop);
  pass(kAcmeMinute_ns);
  EXPECT_EQ(authority.orders.size(), 1U);
  remove_service("again");
  pass(31 * kDay);
  EXPECT_EQ(certificate(kShop), nullptr);
  EXPECT_EQ(unused_payloads(), 0U);
}

TEST_F(CertifierTest, AWildcardNeedsAProgramAndTakesTurnsWithItsName) {
  name_authority();
  route("web", "*.example.com");
  pass(kDay);
  EXPECT_THAT(certificate("*.example.com")->warning(), HasSubstr("acme.dns"));
  set("acme.dns", "program");
  set("acme.dns-zones", "example.org, example.com");
  route("apex", "example.com,notexample.com");
  pass(kAcmeMinute_ns);
  for (const char* host : {"*.example.com", "example.com", "notexample.com"})
    EXPECT_EQ(source(host), CertificateFacts::AUTHORITY) << host;
  EXPECT_EQ(std::ranges::count(authority.calls, Call::publish), 2);
  EXPECT_TRUE(authority.records.empty());
}

TEST_F(CertifierTest, TheAuthoritysWindowMovesTheRenewalButCausesNoLoop) {
  name_authority();
  route("web", kShop);
  const std::int64_t begin_ns = now.ns + 10 * kDay;
  authority.intercept = [&](const AcmeCall& call) -> std::optional<AcmeAnswer> {
    if (call.kind != Call::read_window) return std::nullopt;
    return AcmeAnswer{.window_begin_ns = begin_ns, .window_end_ns = begin_ns + kDay};
  };
  pass(10 * kDay);
  EXPECT_EQ(authority.orders.size(), 1U);
  pass(2 * kDay);
  EXPECT_THAT(authority.orders.size(), testing::AllOf(testing::Gt(1U), testing::Le(9U)));
}

TEST_F(CertifierTest, UsersRenewOnlyFourTimesAWeek) {
  name_authority();
  route("web", kShop);
  pass(kAcmeMinute_ns);
  for (int i = 0; i < 10; ++i) {
    (void)renew(kShop);
    pass(kAcmeMinute_ns);
  }
  EXPECT_EQ(authority.orders.size(), 4U);
}

TEST_F(CertifierTest, ARestoredBackupNeverCallsTheAuthority) {
  set("acme.dns", "program");
  name_authority();
  route("web", kShop);
  pass(0);
  ASSERT_TRUE(certificate(kShop)->order().has_dns());
  is_restored = true;
  change_leader();
  authority.calls.clear();
  set("acme.email", "ops@example.com");
  route("new", "new.example.com");
  pass(100 * kDay);
  EXPECT_FALSE(renew(kShop));
  EXPECT_TRUE(authority.calls.empty());
  EXPECT_THAT(certificate(kShop)->warning(), HasSubstr("restored backup"));

  const Term restored = term_after_restore(Term{5}, now);
  EXPECT_TRUE(is_term_of_restore(restored) && is_term_of_restore(next(restored)));
  EXPECT_FALSE(is_term_of_restore(Term{5}) || is_term_of_restore(next(next_epoch(restored))));
}

TEST_F(CertifierTest, ARateLimitAtTheDownloadKeepsTheOrder) {
  authority.intercept = [&](const AcmeCall& call) -> std::optional<AcmeAnswer> {
    if (call.kind != Call::download) return std::nullopt;
    return AcmeAnswer{.error = AcmeError{"rateLimited", "too many", 429}, .retry_after_ns = 2 * kAcmeMinute_ns};
  };
  name_authority();
  route("web", kShop);
  pass(kAcmeMinute_ns);
  authority.intercept = {};
  pass(5 * kAcmeMinute_ns);
  EXPECT_EQ(source(), CertificateFacts::AUTHORITY);
  EXPECT_EQ(authority.orders.size(), 1U);
}

}  // namespace
}  // namespace skein::plan
