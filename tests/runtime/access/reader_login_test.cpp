// Who reads console and catalog from another machine.
#include "runtime/access/reader_login.h"

#include <gtest/gtest.h>

#include "events/domain/access.h"
#include "tests/runtime/access/leader_end.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

class ReaderLoginTest : public ::testing::Test {
 protected:
  ReaderLoginTest() {
    AccessToken token;
    token.set_name("bob");
    token.set_digest(access::token_digest("good"));
    AccessToken scoped;
    scoped.set_name("prometheus");
    scoped.set_digest(access::token_digest("of the catalog"));
    scoped.add_scopes(AccessToken::CATALOG);
    AccessToken earlier;  // as release 0.3 has stored the token "abc"
    earlier.set_name("old");
    earlier.set_digest(
        std::string{"\xba\x78\x16\xbf\x8f\x01\xcf\xea\x41\x41\x40\xde\x5d\xae\x22\x23"
                    "\xb0\x03\x61\xa3\x96\x17\x7a\x9c\xb4\x10\xff\x61\xf2\x00\x15\xad",
                    32});
    log.tokens_are({token, earlier, scoped});
  }
  Response ask(ReaderLogin& login, Headers headers, const std::string& path = "/data/cluster",
               Peer peer = {"tls client", false, true}) {
    Request request;
    request.method = "GET";
    request.target = *parse_target(path);
    request.headers = std::move(headers);
    request.peer = std::move(peer);
    return login.answer(
        [this](Request& asked) {
          last = asked.peer;
          return plain_response(200, asked.peer.principal);
        },
        request);
  }

  Peer last;
  FixedClock clock;
  AccessLog log{clock};
  LeaderEnd leader{log};
  ReaderLogin console{log, AccessToken::CONSOLE};
  ReaderLogin catalog{log, AccessToken::CATALOG};
};

TEST_F(ReaderLoginTest, ATokenComesInAnyOfThreeWaysAndNamesItsReader) {
  for (const Headers& headers : {Headers{{"X-Consul-Token", "good"}}, Headers{{"Authorization", "Bearer good"}},
                                 Headers{{"Cookie", "a=b; skein_token=good; c=d"}}}) {
    EXPECT_EQ(ask(catalog, headers).body, "bob (token)");
    EXPECT_EQ(ask(console, headers).status, 200);
  }
  const auto accesses = leader.accesses(2);
  ASSERT_EQ(accesses.size(), 2U) << "noted once each, not at every request";
  EXPECT_EQ(accesses[0].action(), "catalog");
  EXPECT_EQ(accesses[1].action(), "console");
}

TEST_F(ReaderLoginTest, OthersAreTurnedAway) {
  EXPECT_EQ(ask(catalog, {}).status, 403);
  EXPECT_EQ(ask(catalog, {{"X-Consul-Token", "bad"}}).status, 403);
  EXPECT_EQ(ask(catalog, {{"Authorization", "Basic good"}}).status, 403);
  EXPECT_EQ(ask(console, {}).status, 401);
  const Response page = ask(console, {{"Accept", "text/html,*/*"}}, "/");
  EXPECT_EQ(page.status, 401);
  EXPECT_NE(page.body.find("<form"), std::string::npos);
  EXPECT_EQ(ask(console, {}, "/style.css").status, 200);
  EXPECT_EQ(ask(console, {}, "/app.js").status, 401);
  EXPECT_EQ(leader.accesses(1).at(0).refusal(), "this token is not known, or was removed");
}

TEST_F(ReaderLoginTest, ATokenOpensOnlyItsScopes) {
  EXPECT_EQ(ask(catalog, {{"X-Consul-Token", "of the catalog"}}).status, 200);
  EXPECT_EQ(ask(console, {{"X-Consul-Token", "of the catalog"}}).status, 401);
}

TEST_F(ReaderLoginTest, ATokenOfAnEarlierReleaseReadsAllButOutput) {
  EXPECT_EQ(ask(catalog, {{"X-Consul-Token", "abc"}}).body, "old (token)");
  EXPECT_EQ(ask(console, {{"X-Consul-Token", "abc"}}).body, "old (token)");
  EXPECT_TRUE(last.lacks_output);
}

TEST_F(ReaderLoginTest, ACertificateIsEnough) {
  const Peer alice{"alice (TLS certificate)", false, true, {}, true};
  EXPECT_EQ(ask(console, {}, "/services/web/logs", alice).body, alice.principal);
}

TEST_F(ReaderLoginTest, WrongTokensAreLoggedOnceForEachAddressAndDisplaceNothing) {
  for (const char* address : {"192.0.2.1", "192.0.2.2"}) {
    Peer peer{"tls client", false, true};
    peer.address = address;
    for (int i = 0; i < 5000; ++i) ask(catalog, {{"X-Consul-Token", "bad"}}, "/v1/catalog/services", peer);
  }
  log.note({"alice (uid 1000)", "docker/28"}, access_called("container exec"));
  const auto accesses = leader.accesses(3);
  ASSERT_EQ(accesses.size(), 3U);
  EXPECT_EQ(accesses[2].action(), "container exec");
  const auto reports = leader.reports(3);
  EXPECT_EQ(reports.at(0).principal(), "client at 192.0.2.1");
  EXPECT_EQ(reports.at(1).principal(), "client at 192.0.2.2");
}

}  // namespace
}  // namespace skein
